#!/usr/bin/python3
"""Tests `lab live` with exercises: saved scenes, free play, and mistakes in a scene."""

import os
import re
import sys
import tempfile

from live import Live, bundled_scenes, order_in, texts, with_scene
from ordem import ROOT, lab
from tap import main
from test_live import play_saved_scene, read

SCENES = os.path.join(ROOT, "course", "scenes")


# No sanitizer: a rule is linked with the ordinary build.
def long_saved_scenes_show_the_violations_of_the_skeleton_of_an_acceptor():
    skeleton = read("exercises/paxos-acceptor/rule/acceptor.c")
    for guarantee in ("promises_kept", "values_kept", "agreement"):
        with tempfile.TemporaryDirectory() as folder:
            play_saved_scene(
                folder,
                "paxos-acceptor",
                "mine.c",
                skeleton,
                lambda answer: answer["guarantees"][guarantee],
                "--rule",
            )


# No sanitizer: a rule is linked with the ordinary build.
def test_a_saved_scene_of_an_exercise_carries_the_program():
    program_of = {
        name: read(f"course/scenes/programs/{name}.py") for name in ("ricart_agrawala", "raft_election")
    }
    for task, code, line in (
        ("mutual-exclusion", program_of["ricart_agrawala"].replace(" or is_first", ""), "node1 acquire"),
        ("mutual-exclusion", program_of["ricart_agrawala"].replace(" < (body", " != (body"), "calm"),
        (
            "raft",
            program_of["raft_election"].replace("self.votes = {self.id}", "self.votes = {1, 2}"),
            "time ",
        ),
    ):
        with tempfile.TemporaryDirectory() as folder:
            assert line in play_saved_scene(folder, task, "mine.py", code, lambda answer: answer["failure"])


def test_free_play_runs_a_students_program():
    with Live("raft", os.path.join(SCENES, "programs", "raft_election.py")) as live:
        state = live.do("time node1", "let ask to node2", "kill node2")
        assert texts(state, "values")[1] == ["term = 1", "voted = node1"]
        assert texts(state, "timers") == [["election"], [], ["election"]]
        state = live.do("start node2", "duplicate yes", "lose yes")
        assert "leader term=1" in texts(state, "delivered")[0]
        assert not state["offScript"] and not state["exercise"]["isBeyondLevel"]
        assert state["verdict"]["en"]["violated"] == []
        assert "one leader in a term" in state["verdict"]["en"]["kept"]

    with Live("snapshot", os.path.join(SCENES, "programs", "chandy_lamport.py")) as live:
        state = live.do("node1 transfer to=node2 amount=5", "node1 snapshot")
        assert [message["behind"] for message in state["cards"][1]["transit"]] == [False, True]
        assert live.do("lose coins")["exercise"]["isBeyondLevel"]


def test_mistakes_in_a_scene_of_an_exercise_are_named():
    head = "title t\nexercise two-phase-commit\n"
    files = {"a.py": read("course/scenes/programs/two_phase_commit.py"), "b.py": "def"}
    for text, reason in (
        ("step s", "program raft.py"),
        ("program a.py\nstep s\nflow", "unknown action"),
        ("program a.py\nlevel easy\nstep s", 'no level "easy"'),
        ("program a.py\ngiven node2 vote=maybe\nstep s", "gives no node"),
        ("program a.py\nstep s\ntime node1 alarm", "no such timer"),
        ("program a.py\nstep s\nkill node1\nnode1 begin", "node1 is down"),
        ("program a.py\nstep s\ncalm\nnode1 begin", "has ended"),
        ("program b.py\nstep s\nexpect kept", "b.py"),
        ("program missing.py\nstep s", "missing.py"),
    ):
        status, out, errors = with_scene(head + text, "--play", "--patience", "1", files=files)
        assert status != 0 and reason in out + errors, (text, out, errors)

    scene = head + "program a.py\ngiven node3 vote=no\nstep s\nnode1 begin\nlet all\nexpect abort at node2"
    assert with_scene(scene.replace("abort", "outcome=abort"), "--play", files=files)[0] == 0


def test_the_list_of_scenes_has_each_once_in_the_order_of_the_semester():
    order = order_in(SCENES)
    assert sorted(order) == sorted(path.name for path in bundled_scenes())
    taught = list(dict.fromkeys(re.findall(r"scenes/([\w-]+\.scene)", read("course/docs/semester.md"))))
    assert taught and taught == [name for name in order if name in taught]


def test_try_suggests_the_containers_command_for_lab_live():
    skeleton = f"{ROOT}/exercises/mutual-exclusion/skeleton/mutex.py"
    with tempfile.TemporaryDirectory() as folder:
        _, out, _ = lab("try", "mutual-exclusion", skeleton, cwd=folder, ORDEM_LAB_FOR_LIVE="published lab")
    assert re.search(r"published lab live runs/\S+scene", out), out


if __name__ == "__main__":
    main(sys.modules[__name__])
