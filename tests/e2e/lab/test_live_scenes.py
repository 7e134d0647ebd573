#!/usr/bin/python3
"""Every scene that comes with Ordem plays to its end, and ends the same after a long pause."""

import re
import sys
import tempfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from live import SCENES, bundled_scenes, order_in
from ordem import lab
from rabbitmq import shared_broker
from tap import main

PATHS = bundled_scenes()

# Longer than the time-outs that a hold could run into: a proposer's 10 s, a gRPC client's 20 s, and the 30 s
# after which the chat forgets a waiting write and HTTP closes an idle connection.
LONG_PAUSE_S = 32


def play(path, *options):
    """Plays a scene, and returns the output."""
    with tempfile.TemporaryDirectory() as folder:
        arguments = ["live", "--play", "--out", folder, *options, path]
        status, out, errors = lab(*arguments, AMQP_URL=shared_broker().url)
    assert status == 0, (out, errors)
    return out


def play_all(at_a_time, *options):
    shared_broker()
    with ThreadPoolExecutor(at_a_time) as pool:
        return list(pool.map(lambda path: play(path, *options), PATHS))


def ending_of(out):
    """Returns the items of each process after the last step, sorted, and the verdict."""
    lines = re.split(r"^ ?\d+\. .*\n", out, flags=re.M)[-1].splitlines()
    return [sorted(re.findall(r"\[[^]]*\]|\(down\)|✗.*", line)) for line in lines]


def long_every_scene_plays_to_its_end():
    for path, out in zip(PATHS, play_all(3)):
        with open(path, encoding="utf-8") as file:
            for step in (line[4:] for line in file if line.startswith("step")):
                english, portuguese = step.split("|")
                assert english.strip() in out and portuguese.strip(), (path, step)


# Tier: submission
def long_the_list_of_scenes_has_each_once():
    assert sorted(order_in(SCENES)) == [path.name for path in bundled_scenes() if path.parent == Path(SCENES)]


def test_no_break_spaces_separate_the_words_of_a_scene():
    with tempfile.TemporaryDirectory() as folder:
        for path in Path(SCENES).glob("*.scene"):
            pasted = path.read_text(encoding="utf-8").replace("\n ", "\n\u202f")
            pasted = re.sub(r"(?m)^\s*\w+ ", lambda line: line[0].replace(" ", "\u00a0"), pasted)
            Path(folder, path.name).write_text(pasted, encoding="utf-8")
            assert lab("live", "--check", path.name, cwd=folder)[0] == 0, path

        scene = Path(folder, "one.scene")
        lines = "title One\npart parte1\nstep Go\n"
        lines += " hold\n node1 SET x 1\n let x=1 to node2\n expect x=1 at node2\n"
        scene.write_text(lines.replace(" ", "\u00a0"), encoding="utf-8")
        play(scene)


def test_a_scene_of_the_chat_chooses_its_quorum_and_an_old_one_needs_no_majority():
    posts_alone = (
        "step Go\nana login\nana create sala\nkill server2\nkill server3\nana pub sala oi\nexpect answered\n"
    )
    with tempfile.TemporaryDirectory() as folder:
        scene = Path(folder, "one.scene")
        for line, settings in ("", {}), ("quorum none\n", {"QUORUM": "majority"}):
            scene.write_text(f"title One\npart parte5\n{line}{posts_alone}", encoding="utf-8")
            status, out, errors = lab(
                "live", "--play", "--out", f"{folder}/run{len(line)}", scene, **settings
            )
            assert status == 0, (line, out, errors)

        scene.write_text(f"title One\npart parte5\nquorum most\n{posts_alone}", encoding="utf-8")
        status, _, errors = lab("live", "--check", scene)
        assert status != 0 and ':3: this line must be "quorum majority"' in errors, errors


def long_every_scene_ends_the_same_after_a_long_pause():
    plain = play_all(3)
    paused = play_all(len(PATHS), "--pause", str(LONG_PAUSE_S))
    for path, first, second in zip(PATHS, plain, paused):
        assert ending_of(first) == ending_of(second), (path, first, second)


if __name__ == "__main__":
    main(sys.modules[__name__])
