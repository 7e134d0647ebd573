#!/usr/bin/python3
"""Scenes with a folder of rules. `lab try` of every release has saved such scenes, and they still play.

No sanitizer: a rule is linked with the ordinary build.
"""

import re
import shutil
import subprocess
import sys
from pathlib import Path

from ordem import ROOT, Skip, lab, scratch_folder
from rabbitmq import shared_broker
from released import saved
from tap import main

STEPS = {
    "parte1": "flow\nnode1 SET x 1\nexpect x = 1 at node2\n",
    "parte3": "flow\nnode1 SET x 1\nexpect x = 1 at node2\n",
    "parte4": "flow\nleader SET x 1\nexpect x = 1 at node2\nleader SET x 2\nexpect x = 2 at node2\n"
    "kill leader\nstart leader\nleader SET x 3\nexpect x = 3 at node3\n",
    "parte5": "ana login\nana create sala\nana pub sala oi\nexpect oi at server3\nexpect kept\n",
    "paxos": "flow\nproposer-1 SET x 1\nexpect x = 1 at learner-1\n",
}
FOLDERS = {
    "parte1": "parte1-multicast",
    "parte3": "parte3-sequencer",
    "parte4": "parte4-leader",
    "parte5": "parte5-chat/rules",
    "paxos": "paxos/rules",
}
HERE = '\nstatic void __attribute__((constructor)) mark(void) { fclose(fopen(MARK, "w")); }\n'


def git(*arguments):
    done = subprocess.run(["git", *arguments], cwd=ROOT, capture_output=True)
    if done.returncode != 0:
        raise Skip("this copy lacks the history of the releases")
    return done.stdout


def copy_rules(commit, part, folder):
    """Returns a folder with the part's rules, as `lab try` of that commit has copied them."""
    rules = Path(folder, "Ana's rules")
    rules.mkdir()
    archive = git("archive", f"{commit}:{FOLDERS[part]}")
    flat = "--transform=s,^recovery/,,"  # a scene's folder has no subfolders
    subprocess.run(["tar", "-x", flat, "--wildcards", "*.[ch]"], input=archive, cwd=rules, check=True)
    return rules


def append(path, text):
    path.write_text(path.read_text(encoding="utf-8") + text, encoding="utf-8")


def play(rules, part, head="", **environment):
    scene = rules / "a.scene"
    scene.write_text(f"title t\npart {part}\n{head}rule .\nstep s\n{STEPS[part]}")
    return lab("live", "--play", "--unsafe", "--out", f"{rules.parent}/logs", str(scene), **environment)


def check_edited(commit, part, *names, **environment):
    """Each edited file creates a file of its own at the start, which proves that the scene has run it."""
    with scratch_folder() as folder:
        rules = copy_rules(commit, part, folder)
        for name in names:
            append(rules / name, "#include <stdio.h>" + HERE.replace("MARK", f'"{folder}/{name}"'))
        status, out, errors = play(rules, part, **environment)
        assert status == 0 and "warning" not in errors, (commit, out, errors)
        assert all(Path(folder, name).exists() for name in names), commit


def check_version_2_1(part, names, **environment):
    """Since that version, a scene has only the edited files."""
    with scratch_folder() as folder:
        rules = copy_rules("f46ca590", part, folder)
        for path in rules.glob("*.[ch]"):
            if path.name not in names:
                path.unlink()
        status, out, errors = play(rules, part, "version 2.1.0\n", **environment)
        assert status == 0 and "warning" not in errors, (names, out, errors)


def test_the_hashes_of_the_shipped_rules_are_current():
    header = subprocess.check_output([f"{ROOT}/tools/shipped-rules", "--print"], text=True)
    assert Path(ROOT, "lab/try/builder/shipped_rules.h").read_text() == header, "run tools/shipped-rules"


def test_an_old_scene_needs_consent_only_for_its_edited_files():
    with scratch_folder() as folder:
        rules = copy_rules("2821ba57", "parte1", folder)
        scene = rules / "a.scene"
        scene.write_text(f"title t\npart parte1\nrule .\nstep s\n{STEPS['parte1']}")
        command = "live", "--play", "--out", f"{folder}/logs", str(scene)
        status, _, errors = lab(*command)
        assert status == 0, errors

        append(rules / "order.c", "/* Ana's */")
        status, _, errors = lab(*command)
        assert status == 2 and "/order.c\n" in errors and "main.c" not in errors, errors


def test_a_released_file_needs_consent_wherever_the_lab_would_compile_it():
    for head, name in ("version 2.1.0\n", "order.c"), ("", "main.c"):
        with scratch_folder() as folder:
            Path(folder, name).write_bytes(git("show", "2821ba57:parte1-multicast/order.c"))
            scene = Path(folder, "a.scene")
            scene.write_text(f"title t\npart parte1\n{head}rule .\nstep s\n{STEPS['parte1']}")
            status, _, errors = lab("live", "--play", "--out", f"{folder}/logs", str(scene))
            assert status == 2 and f"/{name}\n" in errors and "--unsafe" in errors, errors


def test_an_old_scene_of_paxos_or_the_chat_names_only_its_edited_file():
    for part, name in ("paxos", "acceptor.c"), ("parte5", "chat.c"):
        with scratch_folder() as folder:
            rules = copy_rules("2821ba57", part, folder)
            append(rules / name, "/* Ana's */")
            scene = rules / "a.scene"
            scene.write_text(f"title t\npart {part}\nrule .\nstep s\n{STEPS[part]}")
            status, _, errors = lab("live", "--play", "--out", f"{folder}/logs", str(scene))
            assert status == 2 and errors.count(str(rules)) == 1 and f"/{name}\n" in errors, errors


def test_only_a_scene_up_to_version_2_0_0_is_migrated():
    """Version 2.0.0 has removed the name log_id, so a later rule may use it for its own purposes."""
    with scratch_folder() as folder:
        rules = Path(folder, "rules")
        rules.mkdir()
        order = Path(ROOT, FOLDERS["parte1"], "order.c").read_text(encoding="utf-8")
        (rules / "order.c").write_text(order + "#define log_id 1\n#ifdef log_text\n#error\n#endif\n", "utf-8")
        for head, plays in ("", False), ("version 2.1.0\n", True), ("version 10.0.0\n", True):
            shutil.rmtree(f"{folder}/logs", ignore_errors=True)
            status, out, errors = play(rules, "parte1", head)
            assert (status == 0) == plays, (head, out, errors)


def test_a_scene_with_a_version_plays_even_a_file_that_a_release_shipped():
    """Without its migration, this file of version 1.5.0 does not compile."""
    with scratch_folder() as folder:
        rules = Path(folder, "rules")
        rules.mkdir()
        (rules / "main.c").write_bytes(git("show", "be6cc1bf:parte1-multicast/main.c"))
        status, _, errors = play(rules, "parte1", "version 2.1.0\n")
        assert status != 0 and errors.splitlines()[-1].endswith(": main.c"), errors


def test_the_scenes_that_the_last_release_saved_end_with_their_violation():
    with saved("scenes", "ca4bffcf") as folder:
        scenes = sorted(Path(folder).glob("*/*.scene"))
        assert len(scenes) == 3
        for scene in scenes:
            logs = f"{scene}.logs"
            status, out, errors = lab(
                "live", "--play", "--unsafe", "--out", logs, str(scene), AMQP_URL=shared_broker().url
            )
            assert status == 0 and "✗" in out, (scene, out, errors)


def test_an_edited_rule_of_parte1_of_version_1_5_plays():
    check_edited("be6cc1bf", "parte1", "order.c")


def long_edited_rules_of_the_chat_of_versions_1_2_to_1_16_play():
    check_edited("7847ec2f", "parte5", "reference.c")
    check_edited("2260d19a", "parte5", "replication.c", "replication_idle.c", "bully.c", "berkeley.c")
    for commit in "d8e3038c", "b4047cf2", "653eaea8":
        check_edited(commit, "parte5", "replication_primary.c", "berkeley.c")
    check_edited("ca4bffcf", "parte5", "replication_idle.c", "replication_sets.c", "chat.c")


def long_edited_rules_of_the_chat_of_version_2_0_play():
    files = [f"replication{part}.c" for part in ("", "_idle", "_primary", "_sets", "_takeover")]
    check_edited("2821ba57", "parte5", *files)
    with scratch_folder() as folder:
        rules = copy_rules("2821ba57", "parte5", folder)
        for header in "replication.h", "replication_parts.h":
            append(rules / header, "/* an edit */\n")
        status, out, errors = play(rules, "parte5")
        assert status == 0 and "warning" not in errors, (out, errors)


def long_edited_rules_of_the_chat_of_version_2_1_play():
    sources = [f"replication{part}.c" for part in ("", "_primary", "_sets", "_takeover")] + ["candidacy.c"]
    headers = ["replication.h", "replication_parts.h", "candidacy.h"]
    for names in sources, ["replication_recovery.c"], headers:
        check_version_2_1("parte5", names)


def long_edited_rules_of_paxos_of_versions_1_5_to_1_16_play():
    for commit in "be6cc1bf", "67692197", "0b03488a", "ca4bffcf":
        check_edited(commit, "paxos", "acceptor.c", "learner.c", "messages.c", "sessions.c")


def long_an_edited_file_that_has_moved_to_recovery_plays():
    check_edited("ca4bffcf", "parte3", "catch_up.c", "history.c", AMQP_URL=shared_broker().url)


def long_edited_processes_of_versions_1_10_and_1_12_play():
    check_edited("2260d19a", "parte3", "sequencer_main.c", AMQP_URL=shared_broker().url)
    check_edited("b4047cf2", "parte4", "catch_up.c", AMQP_URL=shared_broker().url)


def long_edited_files_of_parte4_of_version_1_16_play():
    for names in ["leader.c"], ["catch_up.c", "main.c"]:
        check_edited("ca4bffcf", "parte4", *names, AMQP_URL=shared_broker().url)


def long_edited_recovery_files_of_version_2_0_play():
    for names in ["leader.c"], ["catch_up.c", "group.c", "main.c"]:
        check_edited("2821ba57", "parte4", *names, AMQP_URL=shared_broker().url)


def long_edited_recovery_files_of_version_2_1_play():
    url = shared_broker().url
    for names in ["sequencer_main.c"], ["catch_up.c", "group.c", "main.c"], ["sequencer_recovery.c"]:
        check_version_2_1("parte3", names, AMQP_URL=url)
    check_version_2_1("parte3", ["node.h", "group.h", "sequencer_recovery.h"], AMQP_URL=url)
    check_version_2_1("parte4", ["catch_up.c"], AMQP_URL=url)


def long_edited_files_of_version_2_0_that_use_uuids_as_keys_play():
    check_edited("2821ba57", "parte3", "sequencer_main.c", AMQP_URL=shared_broker().url)
    check_edited("2821ba57", "parte4", "audit.c", "update_log.c", AMQP_URL=shared_broker().url)


def long_an_edited_log_of_version_1_16_is_copied_into_the_leaders_folder():
    """This log stores only the first update, so a follower's state replaces it after the restart."""
    with scratch_folder() as folder:
        rules = copy_rules("ca4bffcf", "parte4", folder)
        source = rules / "update_log.c"
        source.write_text(source.read_text().replace("NULL && write_", "NULL && update->seq == 1 && write_"))
        status, out, errors = play(rules, "parte4", AMQP_URL=shared_broker().url)
        assert status == 0, (out, errors)
        log = Path(folder, "logs/node1.jsonl").read_text()
        assert re.search(rf"a copy is in {folder}/\S+/kept-", log), log


def long_the_rules_of_version_1_16_play_with_all_headers_edited():
    for part, source in (
        ("parte3", "catch_up.c"),
        ("parte4", "update_log.c"),
        ("parte5", "replication.c"),
        ("paxos", "acceptor.c"),
    ):
        with scratch_folder() as folder:
            rules = copy_rules("ca4bffcf", part, folder)
            for header in rules.glob("*.h"):
                append(header, "#define EDITED_HEADER\n")
            append(rules / source, "#ifndef EDITED_HEADER\n#error\n#endif\n")
            status, out, errors = play(rules, part, AMQP_URL=shared_broker().url)
            assert status == 0 and "warning" not in errors, (part, out, errors)


def long_an_edited_order_h_of_version_1_5_plays():
    for part in "parte3", "parte4":
        with scratch_folder() as folder:
            rules = copy_rules("be6cc1bf", part, folder)
            append(rules / "order.h", "/* an edit */\n")
            status, out, errors = play(rules, part, AMQP_URL=shared_broker().url)
            assert status == 0, (part, out, errors)


def test_all_sources_get_an_edited_header():
    with scratch_folder() as folder:
        rules = copy_rules("HEAD", "parte1", folder)
        for name, pattern, addition in (
            ("order.h", r"struct order \{\n", "long delivered[4096];\n"),
            ("order.c", r"void order_receive\(.*\n\{\n", "order->delivered[4095]++;\n"),
        ):
            text, count = re.subn(pattern, rf"\g<0>{addition}", (rules / name).read_text(encoding="utf-8"))
            assert count == 1, name
            (rules / name).write_text(text, encoding="utf-8")
        status, out, errors = play(rules, "parte1")
        assert status == 0, (out, errors)


def test_a_header_of_the_users_own_causes_no_message():
    with scratch_folder() as folder:
        rules = copy_rules("HEAD", "parte1", folder)
        (rules / "mine.h").write_text("/* more than a pipe holds */\n" * 5000)
        append(rules / "order.c", '#include "mine.h"\n')
        status, out, errors = play(rules, "parte1")
        assert status == 0 and "sed:" not in errors, (out, errors)


def test_the_lab_names_only_the_edited_file_if_the_rules_do_not_compile():
    with scratch_folder() as folder:
        rules = copy_rules("0b03488a", "paxos", folder)
        for path in rules.iterdir():  # as an editor on Windows saves them
            path.write_bytes(b"\xef\xbb\xbf" + path.read_bytes().replace(b"\n", b"\r\n"))
        append(rules / "learner.c", "int mine(void) { return gone(); }\n")
        status, _, errors = play(rules, "paxos")
        assert status != 0 and f"{rules}/learner.c:" in errors, errors
        assert errors.splitlines()[-1].endswith(": learner.c"), errors

        errors = lab("live", "--play", "--out", f"{folder}/logs", str(rules / "a.scene"))[2]
        assert re.findall(r"^  .*/(.*)", errors, re.M) == ["learner.c"], "the review names other files"


def test_an_edited_file_that_no_longer_exists_is_not_ignored():
    with scratch_folder() as folder:
        rules = copy_rules("0b03488a", "parte3", folder)
        append(rules / "sequence.c", "/* an edit */\n")
        status, _, errors = play(rules, "parte3", AMQP_URL=shared_broker().url)
        assert status != 0 and errors.splitlines()[-1].endswith(": sequence.c"), errors


if __name__ == "__main__":
    main(sys.modules[__name__])
