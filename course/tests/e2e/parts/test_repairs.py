#!/usr/bin/python3
"""Tests the repairs and projects of the short programs: the models in course/repairs/, and tests/repairs/.

The name of a patch is PART.LEVEL, for a model, or PART.LEVEL.right-WHAT or PART.LEVEL.wrong-WHAT. A patch
whose first line begins with "After the model" applies to the result of that task's model. LEVEL is built in,
or the name of a file in examples/levels/."""

import json
import os
import re
import signal
import subprocess
import sys
from pathlib import Path

from browser import visit
from clone import file_clone, try_in_clone
from diagrams import check_diagrams
from files import write
from ordem import ROOT, lab, scratch_folder, wait_until
from rabbitmq import shared_broker
from short_group import Group, compile_short, head_of
from short_tasks import TASKS, Terminals
from tap import main

WITHOUT_LEVEL = [Path(ROOT, f"course/repairs/parte3.{name}.patch") for name in ("command", "node")]
MODELS = sorted(set(Path(ROOT, "course/repairs").glob("*.patch")) - set(WITHOUT_LEVEL))
OTHERS = sorted(Path(ROOT, "course/tests/repairs").glob("*.patch"))
FIRST_LEVEL = {"parte3": "order", "parte4": "order", "paxos": "order", "parte5": "crash"}

# The built-in levels of docs/projects.md.
PROJECTS = [
    ("parte1", "reliable"),
    ("parte1", "fifo"),
    ("parte1", "causal"),
    ("parte2", "causal"),
    ("parte2", "order"),
    ("parte4", "takeover"),
]
FILES = [("parte1", "counter"), ("parte2", "last-writer"), ("parte3", "bank")]


def task_of(patch):
    return tuple(patch.name.split(".")[:2])


def model_of(part, level):
    return Path(ROOT, f"course/repairs/{part}.{level}.patch")


def patched(patch):
    """Returns the text of the part's short.c after the patch."""
    part, level = task_of(patch)
    path = Path(head_of(part)[0]).relative_to(ROOT)
    original = Path(ROOT, path).read_text()
    patches = [model_of(part, level), patch] if patch.read_text().startswith("After the model") else [patch]
    with scratch_folder() as folder:
        copy = Path(folder, path)
        copy.parent.mkdir(parents=True)
        copy.write_text(original)
        for each in patches:
            done = subprocess.run(["git", "apply", each], cwd=folder, capture_output=True, text=True)
            assert done.returncode == 0, (each.name, done.stderr)
        assert copy.read_text() != original, patch.name
        return copy.read_text()


def compile_all(patches):
    for patch in patches:
        line = ["cc", "-Wall", "-Wextra", "-Werror", "-fsyntax-only", f"-I{ROOT}", "-xc", "-"]
        done = subprocess.run(line, input=patched(patch), capture_output=True, text=True)
        assert done.returncode == 0, (patch.name, done.stderr)


# No sanitizer: it runs only the compiler
def test_each_patch_applies_and_compiles_without_warnings():
    assert sorted(map(task_of, MODELS)) == sorted([*TASKS, *PROJECTS, *FILES])
    compile_all([*MODELS, *OTHERS, model_of("parte3", "command")])
    subprocess.run(["git", "apply", "--check", model_of("parte3", "node")], cwd=ROOT, check=True)


def test_each_task_has_another_right_repair_and_two_mistakes():
    for task in [*TASKS, *PROJECTS, *FILES]:
        kinds = [patch.name.split(".")[2].split("-")[0] for patch in OTHERS if task_of(patch) == task]
        assert kinds.count("right") >= 1 and kinds.count("wrong") >= 2, (task, kinds)


def verdict_on(text, part, level, **environment):
    """Returns the lab's verdict on a program. Each gets a new path, so no saved run of another one helps."""
    option = Path(ROOT, f"examples/levels/{level}.level") if (part, level) in FILES else Path(level)
    with scratch_folder() as folder:
        source = Path(folder, "short.c")
        source.write_text(text)
        status, out, err = try_in_clone(
            part, "--rule", str(source), "--level", str(option), "--json", **environment
        )
    assert status in (0, 1), out + err
    verdict = json.loads(out)["guarantees"][option.name]
    assert verdict["outcome"] == ("holds", "violated")[status], out
    return verdict


def holds(patch, level, **environment):
    return verdict_on(patched(patch), task_of(patch)[0], level, **environment)["outcome"] == "holds"


def is_refuted(patch):
    """A short search makes the first runs of the usual one, and already finds most mistakes."""
    _, level = task_of(patch)
    return not holds(patch, level, TRY_RUNS="100") or not holds(patch, level)


def long_each_model_holds_at_its_level_and_at_the_first():
    for patch in MODELS:
        part, level = task_of(patch)
        assert holds(patch, level), patch.name
        assert (part, level) not in TASKS or holds(patch, FIRST_LEVEL[part]), patch.name


# No sanitizer: the simulation is a plain build
def test_the_model_of_each_project_holds_in_a_short_search():
    for part, level in PROJECTS:
        assert holds(model_of(part, level), level, TRY_RUNS="100"), (part, level)


# No sanitizer: the simulation is a plain build
def test_fifo_order_is_weaker_than_causal_order_and_a_takeover_needs_both_followers():
    assert not holds(model_of("parte1", "fifo"), "causal", TRY_RUNS="400")
    assert is_refuted(Path(ROOT, "course/tests/repairs/parte4.takeover.wrong-does-not-share.patch"))


# No sanitizer: the simulation is a plain build
def test_the_file_of_the_bank_tells_its_model_from_a_bank_that_creates_money():
    assert holds(model_of("parte3", "bank"), "bank", TRY_RUNS="20")
    assert is_refuted(Path(ROOT, "course/tests/repairs/parte3.bank.wrong-reads-both-first.patch"))


def test_the_page_for_teachers_shows_the_file_of_the_counter():
    lines = Path(ROOT, "examples/levels/counter.level").read_text().partition("\n")[2]
    for page in "docs/assignment.md", "docs/assignment.pt-BR.md":
        assert lines in Path(ROOT, page).read_text(), page


def long_the_commands_of_the_page_for_teachers_try_and_grade_the_counter():
    level = Path(ROOT, "examples/levels/counter.level").read_text()
    model = patched(model_of("parte1", "counter"))
    files = {
        "counter.level": level,
        "counter-secret.level": level.replace(" m", " other"),
        "right.c": model,
        "submissions/ana.c": model,
        "submissions/bia.c": Path(head_of("parte1")[0]).read_text(),
    }
    commands = re.findall(
        r"^build/lab ((?:try|grade) .*)", Path(ROOT, "docs/assignment.md").read_text(), re.M
    )
    with scratch_folder() as folder:
        for name, text in files.items():
            write(folder, name, text)
        for command in commands:
            status, out, err = lab(*command.split(), cwd=folder, TRY_RUNS="100")
            assert status == 0, (command, out + err)
    assert len(commands) == 2 and re.search(r"ana +2 ", out) and re.search(r"bia +0 ", out), out


def long_each_right_repair_in_other_habits_holds():
    refuted = [
        patch.name for patch in OTHERS if ".right-" in patch.name and not holds(patch, task_of(patch)[1])
    ]
    assert refuted == [], refuted


def long_each_mistake_is_found():
    missed = [patch.name for patch in OTHERS if ".wrong-" in patch.name and not is_refuted(patch)]
    assert missed == [], missed


def story_of_edit(part, level, old, new):
    """Returns the finding about a model with one edit."""
    model = patched(model_of(part, level))
    assert model.count(old) == 1
    verdict = verdict_on(model.replace(old, new), part, level)
    assert verdict["outcome"] == "violated", verdict
    return verdict["story"]


def long_a_small_memory_of_a_reliable_node_is_found():
    remembering = "add_name(delivered, id);"
    forgetting = "if (cJSON_GetArraySize(delivered) > 100) { cJSON_DeleteItemFromArray(delivered, 0); }"
    assert "twice" in story_of_edit("parte1", "reliable", remembering, remembering + forgetting)

    keeping = 'cJSON_AddObjectToObject(item, "acks");'
    dropping = "if (cJSON_GetArraySize(unfinished) > 64) { cJSON_DeleteItemFromArray(unfinished, 0); }"
    assert "lacks" in story_of_edit("parte1", "reliable", keeping, keeping + dropping)


def long_a_clock_without_a_timer_meets_a_silence_and_never_the_time_zero():
    receiving = "static void receive(cJSON *command)\n{"
    skipping = """static uint64_t last_ms;
        uint64_t now_ms = uv_now(uv_default_loop());
        if (last_ms != 0 && now_ms - last_ms > 600000) {
            delivered[sender_of(command)] = cJSON_GetObjectItem(command, "count")->valueint - 1;
        }
        last_ms = now_ms;"""
    assert "other order" in story_of_edit("parte1", "fifo", receiving, receiving + skipping)


def long_a_set_is_typed_again_at_the_levels_at_which_no_set_follows():
    numbering = 'command_set_number(command, "seq", ++last_seq);'
    check = """static char seen[256];
        const char *value = command_string(command, "value");
        if (value[1] == '\\0' && seen[(unsigned char)value[0]]++ > 0) { return; }"""
    for level in "catch-up", "both":
        assert "the second SET" in story_of_edit("parte3", level, numbering, check + numbering)


def long_a_post_is_typed_again_before_a_restart():
    numbering = "last_seq = command_seq(record);"
    check = 'if (last_seq > 0 && !strcmp(posts[last_seq].text, command_string(record, "text"))) { continue; }'
    story = story_of_edit("parte5", "restart", numbering, check + "last_seq++;")
    assert "The second post A was acknowledged" in story, story


def long_the_pictures_of_two_usual_mistakes_fit_a_projector_with_all_their_fields():
    script = """return [[...document.querySelectorAll(".event")].at(-1).getBoundingClientRect().bottom,
                        [...document.querySelectorAll("summary")].map((label) => label.textContent)]"""
    for name, part, right, wrong in (
        ("forgets-ids", "parte5", 'command_string(record, "request_id")', '""'),
        ("repeats-a-ballot", "paxos", 'read_number(record, "own_ballot")', "0"),
    ):
        model = patched(model_of(part, "restart"))
        assert model.count(right) == 1, name
        with scratch_folder() as folder:
            source = Path(folder, "short.c")
            source.write_text(model.replace(right, wrong))
            options = ["--rule", str(source), "--level", "restart", "--json"]
            _, out, _ = try_in_clone(part, *options, LC_ALL="pt_BR.UTF-8")
        picture = Path(file_clone(), json.loads(out)["guarantees"]["restart"]["picture"])
        browser = visit(picture.as_uri(), 1280, 720)
        browser.picture(name, whole=False)
        bottom, shortened = browser.run(script)
        assert bottom <= 720 and not any("accept" in label for label in shortened), (name, bottom, shortened)
        check_diagrams({name: picture.read_text(encoding="utf-8")})


def long_each_model_survives_the_failure_that_the_page_causes_by_hand():
    for (part, level), cause_failure in TASKS.items():
        with scratch_folder() as folder:
            built = compile_short(part, Path(folder), lambda _: patched(model_of(part, level)))
            with Terminals(part, built) as group:
                observe, _, repaired = cause_failure(group)
                wait_until(lambda: observe() == repaired, f"{repaired} at {part} {level}")
                for member in group.members:
                    for accusation in ("another command has this number", "also called", "Restart"):
                        assert accusation not in member.screen(), (part, level, member.screen())


# The faults of each level, as options of `lab run`.
STORE = "--ops 90 --rate 30 --delay 0-20ms --reorder 0.2"
PAXOS = "--ops 12 --rate 2 --delay 0-20ms"
REAL_FAULTS = {
    ("parte3", "catch-up"): f"{STORE} --kill node2@500ms --restart-after 1s",
    ("parte3", "restart"): f"{STORE} --kill sequencer@400ms --restart-after 200ms",
    ("parte3", "both"): f"{STORE} --kill node2@500ms --kill sequencer@600ms --restart-after 1s",
    ("parte4", "catch-up"): f"{STORE} --kill node2@500ms --restart-after 1s",
    ("parte4", "restart"): f"{STORE} --kill leader@400ms --restart-after 200ms",
    ("parte4", "both"): f"{STORE} --kill node2@500ms --kill leader@600ms --restart-after 1s",
    ("paxos", "catch-up"): f"{PAXOS} --kill node3@700ms --restart-after 2s",
    (
        "paxos",
        "restart",
    ): f"{PAXOS} --kill node1@700ms --kill node2@700ms --kill node3@700ms --restart-after 300ms",
    ("paxos", "both"): f"{PAXOS} --kill node1@1700ms --kill node2@1700ms --restart-after 300ms",
}


def long_real_processes_of_a_model_survive_the_faults_of_its_level():
    """SEEDS is the number of runs of each model."""
    for (part, level), faults in REAL_FAULTS.items():
        with scratch_folder() as folder:
            run = ["run", part, "--short", "--out", f"{folder}/out", *faults.split()]
            status, out, err = lab(*run, AMQP_URL=shared_broker().url)
            assert status == 1, (part, level, out + err)

            Path(folder, "mine.c").write_text(patched(model_of(part, level)))
            for seed in range(int(os.environ.get("SEEDS", "1"))):
                options = ["--rule", f"{folder}/mine.c", "--seed", str(seed)]
                status, out, err = lab(*run, *options, AMQP_URL=shared_broker().url)
                assert status == 0, (part, level, seed, out + err)


def long_a_program_that_passes_a_project_passes_its_experiment_on_real_processes():
    for patch in MODELS + [patch for patch in OTHERS if ".right-" in patch.name]:
        part, level = task_of(patch)
        if (part, level) not in PROJECTS:
            continue
        with scratch_folder() as folder:
            Path(folder, "mine.c").write_text(patched(patch))
            run = ["run", part, "--level", level, "--rule", f"{folder}/mine.c", "--out", f"{folder}/out"]
            status, out, err = lab(*run, "--patience", "600", AMQP_URL=shared_broker().url)
        assert status == 0, (patch.name, out + err)


def long_the_model_of_the_takeover_survives_a_death_but_not_a_pause():
    names = "leader", "follower1", "follower2"
    for fault in signal.SIGKILL, signal.SIGSTOP:
        with scratch_folder() as folder, Group("parte4") as group:
            built = compile_short("parte4", Path(folder), lambda _: patched(model_of("parte4", "takeover")))
            settings = {"MEMBERS": ",".join(names), "LAG_MS": "50"}
            first, second = (group.add(name, [built], **settings) for name in names[1:])
            leader = group.add("leader", [built, "leader"], **settings)
            leader.type("SET x 0")
            first.wait_for_events("deliver")

            leader.process.send_signal(fault)
            first.wait_for_events("elect")
            first.type("SET x 1")
            second.wait_for_text('deliver #2 SET x="1"')
            if fault == signal.SIGSTOP:
                leader.type("SET x 2")
                leader.process.send_signal(signal.SIGCONT)
                leader.wait_for_text('deliver #2 SET x="2"')


if __name__ == "__main__":
    main(sys.modules[__name__])
