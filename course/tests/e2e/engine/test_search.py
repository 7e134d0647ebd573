#!/usr/bin/python3
"""The search of `lab try`: complete small sizes, the ways in which programs measure time, and languages."""

import contextlib
import os
import re
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from node_solutions import try_once
from ordem import LIMIT, ROOT, Skip, program
from tap import main
from wrong_programs import mistakes_of_lists, wait

STYLES = Path(ROOT, "course/tests/exercises/other-styles")
SEEDS = range(1, int(os.environ.get("SEEDS", "1")) + 1)

# node1 sends each value to node2, which reports it. The checker forbids the order in forbidden.txt.
SETTINGS = """\
guarantee  order safety
guarantee  all progress
output     got value
check      check.py
nodes      2
client     4 at node1: tell value=$number
steps      12
work       10
"""

CHECKER = """\
from checker import serve

FORBIDDEN = open("forbidden.txt").read()

def check(run):
    got = "".join(str(body["value"]) for _, body in run.outputs("got"))
    if got == FORBIDDEN:
        yield "order", got
    if run.ended and len(got) < len(run.requests()):
        yield "all", "a value is missing"

serve(check)
"""

RELAY = """\
from ordem import Node

class Relay(Node):
    def on_request(self, body):
        self.send("node2", body)

    def on_message(self, sender, body):
        self.output({"type": "got", "value": body["value"]})
"""

RELAY_IN_JAVASCRIPT = """\
const { Node } = require("ordem");

module.exports = class Relay extends Node {
  onRequest(body) {
    this.send("node2", body);
  }

  onMessage(sender, body) {
    this.output({ type: "got", value: body.value });
  }
};
"""

RELAY_IN_JAVA = """\
import ordem.Node;

public class Relay extends Node {
    public void onRequest(Body request) {
        send("node2", request);
    }

    public void onMessage(String sender, Body message) {
        output(body("got", "value", message.get("value")));
    }
}
"""


class Desk:
    """A student's folder, with the exercise ./relay."""

    def __init__(self, folder):
        self.folder = Path(folder)
        self.write("relay/check.py", CHECKER)
        self.write("relay/exercise.txt", SETTINGS)
        self.write("relay/forbidden.txt", "none")

    def write(self, name, text):
        (self.folder / name).parent.mkdir(exist_ok=True)
        (self.folder / name).write_text(text, encoding="utf-8")
        return name

    def lab(self, *arguments):
        done = subprocess.run(
            [program("lab"), *map(str, arguments)],
            capture_output=True,
            text=True,
            timeout=10 * LIMIT,
            cwd=self.folder,
            env=os.environ | {"XDG_CACHE_HOME": str(self.folder / "cache")},
        )
        return done.returncode, done.stdout + done.stderr

    def result(self, *arguments):
        return try_once(self.folder, *arguments, XDG_CACHE_HOME=str(self.folder / "cache"))

    def failure(self, *arguments):
        result = self.result(*arguments)
        assert result["outcome"] == "violated", result
        return result["failure"]

    def assert_repeats(self, exercise, file):
        """The saved run and the saved scene fail as the search has found."""
        status, out = self.lab("try", exercise, file, "--again")
        assert status == 1, out
        (scene,) = self.folder.glob("runs/*/run.scene")
        status, out = self.lab("live", "--play", scene)
        assert status == 0 and "expect violated" in scene.read_text(encoding="utf-8"), out


@contextlib.contextmanager
def new_desk():
    with tempfile.TemporaryDirectory() as folder:
        yield Desk(folder)


def words(text):
    return " ".join(text.split())


# ---- what a level may add: distinct givens, drifting clocks and partitions ----

EXERCISES = Path(ROOT, "course/tests/exercises")

TELLER = """\
from ordem import Node

class Teller(Node):
    def on_start(self):
        self.output({"type": "got", "value": self.given["id"]})
"""


def test_each_node_gets_another_of_the_distinct_values():
    with new_desk() as desk:
        desk.write("relay/exercise.txt", SETTINGS + "nodes 3\ndistinct id 1 2 3\nskip all\nwork 1\n")
        desk.write("teller.py", TELLER + "\n    def on_request(self, body):\n        pass\n")
        desk.write("relay/forbidden.txt", "112")
        assert desk.result("./relay", "teller.py")["outcome"] == "holds"
        desk.write("relay/forbidden.txt", "312")
        assert desk.failure("./relay", "teller.py")["why"] == "312"
        desk.assert_repeats("./relay", "teller.py")


def test_a_run_with_a_drifting_clock_is_told_and_repeated():
    program = EXERCISES / "clock-sync/once.py"
    with new_desk() as desk:
        failure = desk.failure("clock-sync", program, "--level", "drift")
        assert re.search(r"The clock of node2 (gains|loses) \d+ ms in 1000 s", str(failure["story"])), failure
        desk.assert_repeats("clock-sync", program)


def test_runs_begin_at_different_times_and_are_repeated():
    cheat = EXERCISES / "clock-sync/cheats/knows_the_start.py"
    with new_desk() as desk:
        assert desk.failure("clock-sync", cheat, "--level", "offset")["guarantee"] == "close"
        desk.assert_repeats("clock-sync", cheat)


def long_a_partition_heals_only_after_both_sides_have_answered():
    """The program gives up on a silent peer. Each side converges, so only the healing refutes it."""
    source = (EXERCISES / "eventual-store/gossip.py").read_text(encoding="utf-8")
    forgetful = source.replace(
        "        for other in self.others:\n",
        "        self.missed = {n: getattr(self, 'missed', {}).get(n, 0) + 1 for n in self.others}\n"
        "        for other in [n for n in self.others if self.missed[n] < 4]:\n",
    ).replace("sender, body):\n", "sender, body):\n        getattr(self, 'missed', {})[sender] = 0\n")
    with new_desk() as desk:
        shutil.copytree(Path(ROOT, "exercises/eventual-store"), desk.folder / "store")
        settings = (desk.folder / "store/exercise.txt").read_text(encoding="utf-8").partition("level ")[0]
        settings = re.sub(r"(?m)^client.*\n", "", settings) + "work 2\nsteps 4\npartition heals\n"
        desk.write("store/exercise.txt", settings + "client exactly 1 at node1: write id=w key=x value=w\n")
        failure = desk.failure("./store", desk.write("forgetful.py", forgetful))
        assert failure["guarantee"] == "converges" and "RECONNECTED" in str(failure["story"]), failure
        desk.assert_repeats("./store", "forgetful.py")

        failure = desk.failure("./store", EXERCISES / "quorum-store/abd.py")
        assert failure["guarantee"] == "available" and "RECONNECTED" not in str(failure["story"]), failure


# ---- complete sizes ----


def test_a_pass_names_the_sizes_that_were_complete():
    with new_desk() as desk:
        status, out = desk.lab("try", "./relay", desk.write("relay.py", RELAY))
        assert status == 0 and "Complete at main: every run with 2 nodes and 4 requests." in words(out), out
        desk.write("relay/exercise.txt", SETTINGS + "network duplicates\n")
        (size,) = desk.result("./relay", "relay.py")["levels"]["main"]["complete"]
        assert size["faults"] == 1, size


def test_a_complete_size_includes_every_order_and_fault():
    """The failing run is the only one that counts, so no random run came before it."""
    with new_desk() as desk:
        desk.write("relay.py", RELAY)
        for network, order in (
            ("reorders", "4321"),
            ("reorders", "2413"),
            ("duplicates", "212"),
            ("loses", "-"),
        ):
            desk.write("relay/exercise.txt", f"{SETTINGS}network {network}\n")
            desk.write("relay/forbidden.txt", order)
            result = desk.result("./relay", "relay.py")
            assert result["outcome"] == "violated" and result["runs"] == 1, result


def test_no_size_is_complete_for_a_program_that_depends_on_chance():
    source = RELAY.replace('self.send("node2", body)', 'self.send("node2", body | {"id": self.random()})')
    with new_desk() as desk:
        result = desk.result("./relay", desk.write("relay.py", source))
        assert result["outcome"] == "holds" and result["levels"]["main"]["complete"] == [], result


def long_each_language_gets_the_same_search():
    if not shutil.which("node") or not shutil.which("javac"):
        raise Skip("Node.js or Java is not installed")
    sources = {"relay.py": RELAY, "relay.js": RELAY_IN_JAVASCRIPT, "Relay.java": RELAY_IN_JAVA}
    with new_desk() as desk:
        desk.write("relay/exercise.txt", SETTINGS.replace("work       10", "work 2") + "network duplicates\n")
        results = [desk.result("./relay", desk.write(name, source)) for name, source in sources.items()]
        searches = [(result["runs"], result["steps"], result["levels"]) for result in results]
        assert searches[0][0] > 100 and searches.count(searches[0]) == len(sources), searches


# ---- time ----


def long_ticks_hide_no_mistake_and_share_a_line():
    with new_desk() as desk:
        for seed in SEEDS:
            failure = desk.failure("raft", STYLES / "raft-ticks-no-disk.py", "--seed", seed)
            assert re.search(r"timer tick: 1\d\d idle ticks", failure["story"]), failure
            assert failure["steps"] < 40 and "From here on" not in failure["story"], failure
        desk.assert_repeats("raft", STYLES / "raft-ticks-no-disk.py")


def long_heartbeats_hide_no_mistake():
    with new_desk() as desk:
        for seed in SEEDS:
            failure = desk.failure("mutual-exclusion", STYLES / "mutex-drops-silent-peer.py", "--seed", seed)
            assert failure["guarantee"] == "exclusion", failure


def test_the_time_of_day_is_refuted_by_clocks_that_differ():
    with new_desk() as desk:
        failure = desk.failure("mutual-exclusion", STYLES / "mutex-time-of-day.py")
        assert re.search(r"The clock of node\d is \d+ ms fast", failure["story"]), failure
        assert "(clock 12:00:0" in words(failure["story"]), failure
        desk.assert_repeats("mutual-exclusion", STYLES / "mutex-time-of-day.py")


def test_a_story_has_no_clocks_if_they_do_not_matter():
    source = RELAY.replace('self.send("node2", body)', 'self.send("node2", body | {"at": self.now()})')
    with new_desk() as desk:
        desk.write("relay/forbidden.txt", "21")
        assert "clock" not in desk.failure("./relay", desk.write("relay.py", source))["story"]


def long_a_time_in_seconds_is_named():
    with new_desk() as desk:
        status, out = desk.lab("try", "raft", STYLES / "raft-in-seconds.py")
        assert status == 2 and re.search(r"raft-in-seconds.py:\d+: 0.5 was taken as milliseconds", out), out


def test_a_story_explains_a_time_out_in_a_network_that_loses_nothing():
    with new_desk() as desk:
        for seed in SEEDS:
            failure = desk.failure("two-phase-commit", STYLES / "commit-three-phases.py", "--seed", seed)
            assert (
                failure["level"] == "reliable" and "This time-out fires although" in failure["story"]
            ), failure


# ---- waiting ----

WAITING = EXERCISES / "waiting"
STORY_LINES_MAX = 100

# It is right, but node2 counts busy ticks before each output.
SLOW_RELAY = RELAY.replace(
    """        self.output({"type": "got", "value": body["value"]})
""",
    """        self.held, self.left = [*getattr(self, "held", []), body["value"]], TICKS
        self.set_timer("tick", 1)

    def on_timer(self, name):
        self.left -= 1
        self.save("left", self.left)
        if self.left > 0:
            return self.set_timer("tick", 1)
        for value in self.held:
            self.output({"type": "got", "value": value})
        self.held = []
""",
)


def long_no_program_outwaits_the_faults():
    lines = re.sub(r"#.*", "", (WAITING / "verdicts.txt").read_text(encoding="utf-8")).strip().splitlines()
    for exercise, name, level, guarantee in map(str.split, lines):
        for seed in SEEDS:
            with new_desk() as desk:
                arguments = exercise, WAITING / name, "--level", level, "--seed", seed
                failure = desk.failure(*arguments)
                if failure["guarantee"] != guarantee:  # the search ends at the first of several mistakes
                    failure = desk.failure(*arguments, "--guarantee", guarantee)
                assert failure["guarantee"] == guarantee, (name, seed, failure)
                assert failure["story"].count("\n") <= STORY_LINES_MAX, (name, seed, failure)
                desk.assert_repeats(exercise, WAITING / name)


def long_a_short_wait_before_each_request_hides_no_mistake():
    rows = {row.name: row for row in mistakes_of_lists()}
    for name, form, level in (
        ("does-not-write-back", "busy", "write-back"),
        ("does-not-write-back", "message", "write-back"),
        ("takes-the-number-from-its-own-copy", "message", "versions"),
        ("delete-is-not-saved", "busy", "tombstone"),
        ("delete-is-not-saved", "idle", "tombstone"),
        ("acknowledges-before-it-saves", "idle", "disk"),
    ):
        with new_desk() as desk:
            desk.write("store.py", wait(rows[f"quorum-store/{name}"], form, 20).source)
            failure = desk.failure("quorum-store", "store.py")
            assert (failure["level"], failure["guarantee"]) == (level, "linearizable"), (name, form, failure)
            desk.assert_repeats("quorum-store", "store.py")


def long_the_length_of_a_time_out_hides_no_mistake():
    source = (WAITING / "bully_stale_timer.py").read_text(encoding="utf-8")
    with new_desk() as desk:
        for ms in 250, 500, 6000:
            desk.write("bully.py", source.replace("WAIT = 1000", f"WAIT = {ms}"))
            for seed in SEEDS:
                failure = desk.failure("election", "bully.py", "--level", "steady", "--seed", seed)
                assert failure["guarantee"] == "no-takeover", (ms, seed, failure)


def test_a_scene_has_the_lull_of_its_run():
    with new_desk() as desk:
        desk.failure("remote-call", WAITING / "account_waits_once.py", "--level", "loss")
        (scene,) = desk.folder.glob("runs/*/run.scene")
        assert re.search(r"(?m)^  lull 1\d\d\d\b", scene.read_text(encoding="utf-8"))
        desk.assert_repeats("remote-call", WAITING / "account_waits_once.py")


def assert_keeps_guarantees(exercise, file, saved_run, decisive_steps):
    """`--again` skips impossible steps, so the story must show that the run still happens."""
    with new_desk() as desk:
        (desk.folder / "runs").mkdir()
        desk.write(f"runs/try-{exercise}-node/run", saved_run)
        status, out = desk.lab("try", exercise, file, "--again")
        assert status == 0 and "does not fail" in out, out
        assert re.search(decisive_steps, words(out)), out


def test_a_timer_from_a_lull_fires_at_the_time_that_its_node_reads():
    """The lull has chosen a moment in the interval of node2's timer, which fires after the lull."""
    saved_run = """\
close
offset 7 0 0 0;0 0 0 0 0 0
0 0 1 0 0 0 9 2 3c59efa330be3aef f5cbedc4d31fe0b1
11 1 0 0 0 0 24 0 0000000000000000 0000000000000000 10 12 0 0
0 1 0 0 0 0 25 24 7ee1bd06046c5536 7596a9ba6a0619da
1 1 0 0 0 0 26 0 946fcd88105add83 0000000000000000
0 0 1 0 0 0 34 26 3c59efa330be3aef a0963be7b7e8d080
0 1 0 0 0 0 37 34 7ee1bd06046c5536 bb0472fd8206adca
2 1 1 0 0 0 43 0 0000000000000000 0000000000000000
"""
    steps = r"while nothing fails .* 2451 ms node2 timer sync sends ask sent=\d+2451 .* ⇒ time ms=\d+2451"
    assert_keeps_guarantees("clock-sync", EXERCISES / "clock-sync/error_bounds.py", saved_run, steps)


def test_a_timer_that_runs_out_in_a_lull_is_a_reason_to_abort():
    """A lull keeps `begin` back until the participants' patience ends."""
    saved_run = """\
no-needless-abort
reliable 1 1 0 0 0;0 0 0 0 0
11 0 0 0 0 0 9 0 c88b891d30d98143 0000000000000000 0 0 0 0
"""
    steps = (
        r"nothing fails .* 5000 ms node1 is asked: begin .* node2 timer patience .* ⇒ decide outcome=abort"
    )
    assert_keeps_guarantees("two-phase-commit", STYLES / "commit-slow.py", saved_run, steps)


def long_a_wait_that_the_search_cannot_follow_is_named():
    with new_desk() as desk:
        desk.write("relay/exercise.txt", SETTINGS.replace("work       10", "work 1"))
        desk.write("relay.py", SLOW_RELAY.replace("TICKS", "50"))
        assert desk.result("./relay", "relay.py")["outcome"] == "holds"
        desk.write("relay.py", SLOW_RELAY.replace("TICKS", "900"))
        status, out = desk.lab("try", "./relay", "relay.py")
        assert status == 2 and re.search(r'the timer "tick" fires \d+ times', words(out)), out


# ---- levels ----


def test_a_run_with_a_minority_that_is_gone_can_be_repeated():
    for kind, line in ("down", "CRASHES, and stays down"), ("cut-off", "is CUT OFF"):
        with new_desk() as desk:
            desk.write("relay/exercise.txt", f"{SETTINGS}nodes 3\nminority {kind}\n")
            failure = desk.failure("./relay", desk.write("relay.py", RELAY))
            assert failure["guarantee"] == "all" and line in failure["story"], failure
            desk.assert_repeats("./relay", "relay.py")


def test_an_algorithm_for_fifo_channels_is_called_right_there():
    with new_desk() as desk:
        status, out = desk.lab("try", "mutual-exclusion", STYLES / "mutex-lamport.py")
        assert status == 1 and "mutex-lamport.py is right on FIFO channels" in words(out), out
        assert "(so far)" not in out, out


def test_the_order_of_messages_is_not_blamed_for_what_also_breaks_on_fifo_channels():
    right = (STYLES.parent / "mutual-exclusion/ricart_agrawala.py").read_text(encoding="utf-8")
    with_heartbeats = (
        right.replace("self.clock = 0", 'self.clock = 0; self.set_timer("beat", 1000)').replace(
            "else:\n            self.missing", 'elif body["type"] == "reply":\n            self.missing'
        )
        + "\n    def on_timer(self, name):\n"
        + '        self.send(self.others[0], {"type": "beat"})\n'
        + '        self.set_timer("beat", 1000)\n'
    )
    with new_desk() as desk:
        desk.write("beats.py", with_heartbeats)
        status, out = desk.lab("try", "mutual-exclusion", "beats.py", "--algorithm", "ricart-agrawala")
        assert status == 1 and 'also breaks "economy" when messages keep their order' in words(out), out
        assert "right on FIFO channels" not in words(out), out


def test_maekawa_without_the_correction_deadlocks_with_four_nodes():
    source = (
        (STYLES / "mutex-maekawa.py").read_text(encoding="utf-8").replace("SANDERS = True", "SANDERS = False")
    )
    with new_desk() as desk:
        for seed in SEEDS:
            failure = desk.failure("mutual-exclusion", desk.write("maekawa.py", source), "--seed", seed)
            assert (failure["guarantee"], failure["nodes"]) == ("entry", 4), failure


def long_a_deadlock_after_seven_requests_is_found():
    with new_desk() as desk:
        for seed in SEEDS:
            for name in "mutex-deep-deadlock.py", "Exclusao.java":
                failure = desk.failure("mutual-exclusion", STYLES / name, "--seed", seed)
                assert failure["guarantee"] == "entry", failure


def long_a_deadlock_of_a_token_that_overtakes_is_found_with_most_seeds():
    with new_desk() as desk:
        task = "mutual-exclusion", STYLES / "mutex-token-deadlock.py", "--level", "fifo"
        outcomes = [desk.result(*task, "--seed", seed)["outcome"] for seed in range(1, 11)]
    assert outcomes.count("violated") >= 8, outcomes


def long_an_uncapped_back_off_and_maekawa_pass():
    with new_desk() as desk:
        for seed in SEEDS:
            result = desk.result("consensus", STYLES / "paxos-uncapped-backoff.py", "--seed", seed)
            assert result["outcome"] == "holds", result
            result = desk.result(
                "mutual-exclusion", STYLES / "mutex-maekawa.py", "--seed", seed, "--level", "fifo"
            )
            assert result["outcome"] == "holds", result


if __name__ == "__main__":
    main(sys.modules[__name__])
