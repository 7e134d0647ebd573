#!/usr/bin/python3
"""`docker compose up` in the six folders short/: the race, a student's edits, and a restart.

Prints TAP. `make test-docker` runs it. It is skipped without Docker and Compose v2.
FOLDERS=parte1,parte3 selects folders, and STARTS=10 repeats each race.
"""

import contextlib
import os
import re
import sys

from containers import check, comment, eventually, fresh_clone, main, other_user, run
from short_project import UP, ShortProject

ENGLISH, PORTUGUESE = "LANG=C.UTF-8", "LANG=pt_BR.UTF-8"
# What `up` must show in each folder: the sign of its verdict, and a pattern for the cause.
LESSONS = {
    "parte1-multicast": ("✗", r"\|   \w+ x = 1 +\w+ x = 2 .*\n.*\|   \w+ x = 2 +\w+ x = 1 "),
    "parte2-multipub": ("✗", r"\|   \w+ x = 1 +\w+ x = 2 .*\n.*\|   \w+ x = 2 +\w+ x = 1 "),
    "parte3-sequencer": ("✓", r"^guide-1 .* (hold|retém) +#2 x = "),
    "parte4-leader": ("✓", r"^follower1-1 +\| (Only the leader accepts|Só o líder aceita) SET"),
    "paxos": ("✓", r"^guide-1 +\|(  +\w+ #2 x = \d){3}"),
}
START = "    node_start(argc, argv, roles);\n"
COUNT_STARTS = """    FILE *starts = fopen("starts", "a");
    fputc('.', starts);
    printf("start number %ld\\n", ftell(starts));
    fclose(starts);
"""


@contextlib.contextmanager
def edited(group, old, new):
    """Edits short.c as some editors on Windows do: a new file with CRLF replaces the old one."""
    source = group.folder / "short.c"
    original = source.read_text()
    assert old in original
    saved = source.with_name("short.c.new")
    saved.write_text("#include <stdio.h>\n" + original.replace(old, new), newline="\r\n")
    saved.replace(source)
    yield
    source.write_text(original)


def check_screen(group, name, passed):
    wrapped = group.wrapped_lines()
    check(f"{group.part}: {name}", passed and not wrapped, "\n".join([group.up.text(), *wrapped]))


def shows_the_lesson(group):
    """A change of the language replaces the containers. A further race starts the same ones again."""
    sign, cause = LESSONS[group.part]
    repetitions = int(os.environ.get("STARTS", "2"))
    for group.settings in [PORTUGUESE] + [ENGLISH] * repetitions:
        has_sign = group.race() == sign
        has_cause = re.search(cause, group.up.text(), re.M)
        is_whole = re.match(r"(node1|leader)  .*\n(.*\n)+[✓✗] .*(\n.*)?\Z", group.last_table())
        check_screen(group, f"{group.settings}: {sign}, and its cause", has_sign and has_cause and is_whole)
        comment(group.up.text())

    status, output = group.run("run --rm compare")
    check("compare agrees with the guide", status == (1 if sign == "✗" else 0), output)
    heading = f"{group.part.split('-')[0]}, short.c, started at "
    check("compare names what it has judged", heading in output, output)


def shows_the_first_edit(group):
    with edited(group, "keyboard_open(submit)", "keyboard_open(sequence)"):
        for group.settings in PORTUGUESE, ENGLISH:
            differs = group.race() == "✗" and re.search(r"(discard|ignora) +#1 x = 2", group.last_table())
            check_screen(group, f"{group.settings}: the README's edit gets a ✗", differs)
            comment(group.up.text())


def runs_an_edit_beside_the_running_up(group):
    """The first program has no sequencer, so its two writes stay in the broker's queue."""
    with edited(group, "broker_consume(INBOX, sequence);", "(void)sequence;"):
        group.start()
        group.sees(r"^node2-1 +\| \S+ node2 send ")
    broker = group.run("ps --quiet rabbitmq")[1].strip()
    started = run("docker", "inspect", "--format={{.State.StartedAt}}", broker)

    sign = group.race_again()
    has_new_writes = "#2" in group.last_table() and "#3" not in group.up.output()
    check_screen(group, "`up -d` shows the new race, without the old writes", sign == "✓" and has_new_writes)
    with edited(group, "keyboard_open(submit)", "keyboard_open(sequence)"):
        check_screen(group, "a second edit gets its own verdict", group.race_again() == "✗")
    still = run("docker", "inspect", "--format={{.State.StartedAt}}", broker)
    check("RabbitMQ has not restarted", started[0] == 0 and still == started, still)


def goes_on_with_a_majority(group):
    group.run("kill node1")
    group.type_at("node2", "SET y 3")
    check_screen(
        group, "two nodes decide a write", group.sees(r'^node3-1 +\| \S+ node3 deliver #3 SET y="3"')
    )


def chat_survives_its_primary(group):
    for group.settings in PORTUGUESE, ENGLISH:
        group.start()
        check_screen(group, f"{group.settings}: the guide names a client", " attach ana" in group.up.text())
    primary = re.findall(r"(server\d) is the primary", group.run("logs")[1])[-1]
    check("ana posts", group.post("ana", "before"), group.up.text())
    group.run(f"kill {primary}")
    check("ana posts without the primary", group.post("ana", "after"), group.up.text())
    check(
        "bia has both posts", eventually(lambda: re.search('(?s)"before".*"after"', group.run("logs bia")[1]))
    )
    comment(group.up.text())


def ignores_the_full_program(group):
    rule = group.folder.parent / "order.c"
    original = rule.read_text()
    rule.write_text("a typo")
    check_screen(group, "a typo in order.c does not stop the short program", group.race() == "✗")
    rule.write_text(original)


def survives_a_restart(group):
    with edited(group, START, START + COUNT_STARTS):
        group.race()
        group.run("pause leader")  # as in task 7
        group.run("kill leader")
        group.run("start leader")
        lines = group.run("logs leader")[1]
        check("a killed program does not stop cleanly", "leader stop " not in lines, lines)
        check_screen(group, "attach works after a restart", group.type_at("leader", "SET y 3") == "null")
        discard = r"^follower2-1 +\| \S+ follower2 discard #1 SET y=\"3\""
        check_screen(group, "the leader types no second SET x 1", group.sees(discard))
        check("the file has survived the kill", "start number 2" in group.run("logs leader")[1])

        group.race()
        starts = re.findall(r"start number (\d)", group.up.output())
        check_screen(group, "a new race starts without files", starts == ["1"] * 3)


def explains_mistakes(group):
    delivery = "    node_deliver(command);\n"
    with edited(group, delivery, "    node_deliver(comand);\n"):
        group.start()
        has_message = re.search(r"short.c:\d+:\d+: error: .*comand", group.up.output())
        check("a compile error ends `up`", has_message and group.up.status(), group.up.output()[-3000:])

    with edited(group, delivery, "    *(volatile int *)0 = 1;\n"):
        group.start()
        report = r"\| node3 crashed .*\n(.*\n)*.*\|   docker compose run --rm core try parte1 --short"
        check_screen(group, "a crash names the node and the next command", group.sees(report))
        comment(group.up.text())

    with edited(group, "    multicast_send(command);\n", '    puts("not sent");\n'):
        group.start(f"{UP} | tee up.txt")
        saved = group.folder / "up.txt"
        check("a pipe gets what the program prints", eventually(lambda: "| not sent" in saved.read_text()))
        _, output = group.run("run --rm compare")
        check("compare suggests no demo", "?" in output and "demo" not in output, output)


def story():
    chosen = tuple(os.environ.get("FOLDERS", "").split(","))
    chapters = {
        "parte1-multicast": [shows_the_lesson, explains_mistakes],
        "parte2-multipub": [shows_the_lesson, ignores_the_full_program],
        "parte3-sequencer": [shows_the_lesson, shows_the_first_edit, runs_an_edit_beside_the_running_up],
        "parte4-leader": [shows_the_lesson, survives_a_restart],
        "paxos": [shows_the_lesson, goes_on_with_a_majority],
        "parte5-chat": [chat_survives_its_primary],
    }
    with fresh_clone(other_user()) as clone:
        for folder in chapters:
            if folder.startswith(chosen):
                with ShortProject(clone / folder) as group:
                    for chapter in chapters[folder]:
                        chapter(group)


if __name__ == "__main__":
    sys.exit(main(story))
