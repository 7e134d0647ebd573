#!/usr/bin/python3
"""--algorithm NAME: a right solution passes its own algorithm, and fails the others of its exercise.

Among the known solutions, solutions-NAME.txt lists the programs of an algorithm, and mistakes-NAME.txt has
changes of them (see node_solutions.py). A head there ends with the points: "… at fifo breaks entry gets 85".
A program that gets no grade "gets none".
The programs in textbook/ are variants of the algorithms. Those in look-alikes/ solve the problem with similar
messages, but without the algorithm. A language model wrote both kinds.

Only the first right solution of a list gets a whole search, and the others the algorithm's gentle levels.
With SEEDS=N, all get a whole search with N seeds."""

import glob
import json
import os
import re
import shutil
import sys
import tempfile
from pathlib import Path

from node_solutions import EXERCISES, edited_solutions, folder_of, lab_in, listed, read, try_once
from ordem import ROOT
from tap import main

SEEDS = range(1, int(os.environ.get("SEEDS", "0")) + 1)
OTHER_ALGORITHM_POINTS_MAX = 20
MUTEX = folder_of("mutual-exclusion")

# It repeats the requests of Ricart and Agrawala, so mistakes-ricart-agrawala.txt has its points.
UNLISTED = "repeated_requests.py"

# Appended to a solution, it adds heartbeats, and announces each request to all other nodes.
EXTRA_MESSAGES = """
(Solution,) = Node.__subclasses__()
own = {name: getattr(Solution, name) for name in ("on_start", "on_request", "on_message", "on_timer")}

def tell_all(self, type):
    for other in self.others:
        self.send(other, {"type": type})

def on_start(self):
    own["on_start"](self)
    self.set_timer("extra", 2000)

def on_timer(self, name):
    if name != "extra":
        return own["on_timer"](self, name)
    tell_all(self, "extra-heartbeat")
    self.set_timer("extra", 2000)

def on_request(self, body):
    tell_all(self, "extra-news")
    own["on_request"](self, body)

def on_message(self, sender, body):
    if not body["type"].startswith("extra-"):
        own["on_message"](self, sender, body)

Solution.on_start, Solution.on_timer = on_start, on_timer
Solution.on_request, Solution.on_message = on_request, on_message
"""


def algorithms(exercise: str) -> list[str]:
    return sorted(Path(path).stem for path in glob.glob(f"{ROOT}/exercises/{exercise}/algorithms/*.txt"))


def own_keys(exercise: str, algorithm: str, pattern: str) -> list[str]:
    return re.findall(pattern, read("exercises", exercise, f"algorithms/{algorithm}.txt"), re.M)


def guarantees(exercise: str, algorithm: str) -> list[str]:
    return own_keys(exercise, algorithm, r"^guarantee +(\S+)")


def right_solutions(exercise: str, list_name: str) -> list[str]:
    return [path for _, (path,) in listed(exercise, "right", list_name)]


class Trials:
    def __init__(self, exercise: str, algorithm: str, folder: str) -> None:
        self.exercise, self.algorithm, self.folder = exercise, algorithm, folder
        self.list_name = f"solutions-{algorithm}.txt"
        self.broken: set[str] = set()  # by any program so far

    def run(self, path: str, *options: str) -> dict:
        result = try_once(self.folder, self.exercise, path, "--algorithm", self.algorithm, *options)
        for level in result["levels"].values():
            self.broken |= {key for key, each in level["guarantees"].items() if each["outcome"] == "violated"}
        return result

    def gets_little(self, result: dict) -> bool:
        """A program that lacks the outputs of a default algorithm gets no points at all."""
        if "points" not in result:
            return result["failure"]["guarantee"] == "reported"
        return result["points"]["earned"] <= OTHER_ALGORITHM_POINTS_MAX

    def expect_pass(self, path: str, *options: str) -> None:
        result = self.run(path, *options)
        assert result["outcome"] == "holds", (self.algorithm, path, options, result.get("failure"))

    def expect_own_gentle_levels(self, path: str) -> None:
        for level in own_keys(self.exercise, self.algorithm, r"^level +(\S+) gentle"):
            self.expect_pass(path, "--level", level)

    def check_extra_messages(self) -> None:
        """They cost at most the last level: of the others with points, only these look at messages."""
        path = Path(self.folder, "extras.py")
        path.write_text(read(right_solutions(self.exercise, self.list_name)[0]) + EXTRA_MESSAGES, "utf-8")
        self.expect_own_gentle_levels(str(path))

    def check_own_solutions(self) -> None:
        first, *others = right_solutions(self.exercise, self.list_name)
        assert len(others) >= 2, self.algorithm
        self.expect_pass(first)
        for path in others:
            self.expect_own_gentle_levels(path)
        for seed in SEEDS:
            for path in first, *others:
                self.expect_pass(path, "--seed", str(seed))

    def check_other_solutions(self) -> None:
        lists = ["solutions.txt"] + [f"solutions-{each}.txt" for each in algorithms(self.exercise)]
        paths = {path for name in lists for path in right_solutions(self.exercise, name)}
        for path in sorted(paths - set(right_solutions(self.exercise, self.list_name))):
            if path.endswith(UNLISTED) and self.algorithm == "ricart-agrawala":
                continue
            result = self.run(path)
            assert self.gets_little(result), (self.algorithm, path)
            assert result["failure"]["guarantee"] != "no-error", (self.algorithm, path, result["failure"])

    def check_wrong_solutions(self) -> None:
        for kind in "wrong", "cheat":
            for claim, (path,) in listed(self.exercise, kind, self.list_name):
                result = self.run(path)
                assert claim == f"{kind} at {result['failure']['level']}", (path, result["failure"])
                assert self.gets_little(result), path
        for mistake in edited_solutions(self.exercise, f"mistakes-{self.algorithm}.txt"):
            level, guarantee, points = mistake.claim.split()[2::2]
            result = self.run(mistake.write(self.folder))
            outcome = result["levels"][level]["guarantees"][guarantee]["outcome"]
            found = result.get("failure", {}).get("level"), outcome, result.get("points", {}).get("earned")
            assert found == (level, "violated", None if points == "none" else int(points)), (
                self.algorithm,
                mistake.name,
                found,
            )


def check_algorithms(exercise: str) -> None:
    for algorithm in algorithms(exercise):
        with tempfile.TemporaryDirectory() as folder:
            trials = Trials(exercise, algorithm, folder)
            trials.check_other_solutions()
            trials.check_wrong_solutions()
            trials.check_extra_messages()
            trials.check_own_solutions()
            assert trials.broken >= set(guarantees(exercise, algorithm)), (algorithm, trials.broken)


def long_algorithms_of_clock_sync():
    check_algorithms("clock-sync")


def long_algorithms_of_consensus():
    check_algorithms("consensus")


def long_algorithms_of_election():
    check_algorithms("election")


def long_algorithms_of_mutual_exclusion():
    check_algorithms("mutual-exclusion")


def long_algorithms_of_raft():
    check_algorithms("raft")


def long_algorithms_of_total_order():
    check_algorithms("total-order")


def test_each_algorithm_has_its_test_and_a_section_with_its_guarantees_and_levels():
    for exercise in filter(algorithms, EXERCISES):
        assert f"long_algorithms_of_{exercise.replace('-', '_')}" in globals()
        for page in "README.md", "README.pt-BR.md":
            for algorithm in algorithms(exercise):
                text = read("exercises", exercise, page).split(f"### `--algorithm {algorithm}`")[1]
                keys = own_keys(exercise, algorithm, r"^(?:guarantee|level) +([\w-]+)")
                assert all(f"`{key}`" in text.split("\n##")[0] for key in keys), (page, algorithm)


def test_the_suggested_command_repeats_the_failure_and_the_scene_names_the_algorithm():
    with tempfile.TemporaryDirectory() as folder:
        shutil.copy(f"{MUTEX}/coordinator.py", folder)
        options = "--algorithm", "ricart-agrawala"
        status, out, err = lab_in(folder, "try", "mutual-exclusion", "coordinator.py", *options)
        assert status == 1 and out.startswith("Mutual exclusion (Ricart and Agrawala)"), out + err
        again = re.search(r" (try .*--again)", out)[1].split()
        status, out, err = lab_in(folder, *again)
        assert status == 1 and re.search(r"node\d enters\s+without\s+a\s+reply", out), out + err
        assert "algorithm ricart-agrawala\n" in read(folder, "runs/try-mutual-exclusion-node/run.scene")


def test_a_ring_that_compares_names_is_told_to_compare_ranks():
    with tempfile.TemporaryDirectory() as folder:
        trials = Trials("election", "ring", folder)
        failure = trials.run(f"{folder_of('election')}/chang_roberts.py", "--level", "one")["failure"]
        assert "compare the pair (rank, name)" in json.dumps(failure), failure


def test_a_wrong_name_or_file_is_refused_with_its_cause():
    cases = {
        "keep nowhere to fifo": "own.txt:1: this line must look like: keep FIRST to LAST",
        "keep fifo to alone": "own.txt:1: this line must look like: keep FIRST to LAST",
        "keep alone to fifo\nnodes 5": "own.txt:2: a kept level cannot be changed",
        "keep alone\nskip entry\nnodes 5": "own.txt:3: a kept level cannot be changed",
        "keep alone\nkeep alone": "own.txt:2: alone is defined twice",
        "keep loss": "own.txt:1: challenges must come after",
        "title own": "an algorithm needs a level line or a keep line",
        "guarantee few safety: few\nkeep fifo": "the guarantee few needs a checker",
        "level first\npoints 90\nkeep alone to fifo": "add up to 175",
    }
    with tempfile.TemporaryDirectory() as folder:
        shutil.copytree(f"{ROOT}/exercises/mutual-exclusion", f"{folder}/mutex")

        def refusal(exercise: str, algorithm: str) -> str:
            status, _, err = lab_in(folder, "try", exercise, "none.py", "--algorithm", algorithm)
            assert status == 2, err
            return " ".join(err.split())

        assert "coordinator, lamport, ricart-agrawala, token-ring" in refusal("./mutex", "../exercise")
        assert "snapshot has no named algorithms" in refusal("snapshot", "bully")
        for settings, words in cases.items():
            Path(folder, "mutex/algorithms/own.txt").write_text(settings, encoding="utf-8")
            assert words in refusal("./mutex", "own"), settings


def test_a_level_without_a_client_is_an_error_unless_it_says_so():
    """The exercise has no default client, so a level of an algorithm easily lacks one."""
    with tempfile.TemporaryDirectory() as folder:
        shutil.copytree(f"{ROOT}/exercises/mutual-exclusion", f"{folder}/mutex")
        settings = Path(folder, "mutex/exercise.txt")
        settings.write_text(re.sub(r"client +10 at any.*", "", read(settings)), encoding="utf-8")
        for line, wanted in ("", 2), ("client none", 0):
            Path(folder, "mutex/algorithms/own.txt").write_text(f"level idle gentle\n{line}\nkeep alone")
            status, _, err = lab_in(folder, "try", "./mutex", f"{MUTEX}/coordinator.py", "--algorithm", "own")
            assert status == wanted and ("the level idle has no client" in err) == (wanted == 2), err


def long_a_real_run_judges_the_messages():
    with tempfile.TemporaryDirectory() as folder:
        for algorithm, wanted in ("coordinator", 0), ("ricart-agrawala", 1):
            options = "--algorithm", algorithm, "--ops", "6"
            status, out, err = lab_in(folder, "run", "mutual-exclusion", f"{MUTEX}/coordinator.py", *options)
            assert status == wanted and ("without a reply" in " ".join(out.split())) == wanted, out + err


# No sanitizer: most of the time goes into students' programs and checkers, which are built without one.
if __name__ == "__main__":
    main(sys.modules[__name__], shares=2)
