#!/usr/bin/python3
"""Tests what the failing run of a short program shows, and the levels that are files."""

# No sanitizer: the simulation is a plain build

import json
import re
import shlex
import sys

from clone import file_clone, try_in_clone
from files import read, write
from ordem import scratch_folder
from tap import main
from test_try_short import NUMBERING, edited

RULE = "/* ---- the rule ---- */"
SENDING = "multicast_send(command);"
JOINING = "multicast_join(receive);"
DELIVERING = "node_deliver(command);"
FORWARDING = "broker_send(INBOX, command);"


def attempt(part, source, level, *options, runs=40):
    """`level` is a name, or the text of a file. The files are new, so no saved run helps."""
    with scratch_folder() as folder:
        word = write(folder, "my.level", level) if "\n" in level else level
        rule = write(folder, "mine.c", source)
        return try_in_clone(part, "--rule", rule, "--level", word, *options, TRY_RUNS=str(runs))


def result_of(part, source, level, runs=40):
    status, output, errors = attempt(part, source, level, "--json", runs=runs)
    assert status in (0, 1), output + errors
    (result,) = json.loads(output)["guarantees"].values()
    return result


# ---- the story ----

# No node delivers a command. Its sender repeats it each second, and each node acknowledges each copy.
NEVER_DELIVERS = (
    RULE,
    """static cJSON *pending;
    static void repeat(void) { multicast_send(pending); timer_set(1000, repeat); }
    static void ignore(cJSON *message) { (void)message; }""",
    SENDING,
    """command_set_number(command, "clock", 7);
    command_set_number(command, "process", 8);
    command_set_number(command, "timestamp", 9);
    command_replace(&pending, command);
    node_report_lead();
    repeat();""",
    DELIVERING,
    """cJSON *ack = control_new("ack");
    cJSON_AddStringToObject(ack, "of", command_string(command, "message_uuid"));
    multicast_send(ack);
    cJSON_Delete(ack);""",
    JOINING,
    JOINING + "control_listen(ignore);",
)


def test_a_story_has_the_students_fields_the_commands_behind_ids_the_time_and_the_repetitions():
    result = result_of("parte1", edited("parte1", *NEVER_DELIVERS), "fifo", runs=8)
    story, report = result["run"], read(file_clone(), result["picture"])

    for words in "clock=7 process=8 timestamp=9", "of=(SET x A)":
        assert words in story and words in report, (words, story)
    assert "begins to lead" in story and "(1.0 s later)" in story, story
    assert (
        re.search(r"runs its timer \(\d\d+ times in \d min\)", story) and story.count("runs its timer") == 1
    ), story
    assert re.search(r"gives up after \d+ min; the next timer of node. is due in \d", story), story


# ---- what counts as sent ----

# A SET travels inside a control message, or only its id does, and the command itself lies in a shared file.
WRAPS = """cJSON *parcel = control_new("parcel");
    cJSON_AddItemToObject(parcel, "inside", cJSON_Duplicate(command, true));
    multicast_send(parcel);"""
UNWRAPS = 'static void unwrap(cJSON *parcel) { node_deliver(cJSON_GetObjectItem(parcel, "inside")); }'
HIDES = """cJSON *parcel = control_new("parcel");
    char path[99];
    snprintf(path, sizeof path, "../%s", command_string(command, "message_uuid"));
    FILE *file = fopen64(path, "w"); /* the simulation does not replace this function */
    fputs(cJSON_PrintUnformatted(command), file);
    fclose(file);
    cJSON_AddStringToObject(parcel, "path", path);
    multicast_send(parcel);"""
FINDS = """static void unwrap(cJSON *parcel) {
    char json[4096];
    node_deliver(cJSON_Parse(fgets(json, sizeof json, fopen64(command_string(parcel, "path"), "r")))); }"""


def long_a_set_is_sent_if_any_message_carries_it():
    for sending, unwrapping, finding in (
        (WRAPS, UNWRAPS, "sent them in the other order"),
        (HIDES, FINDS, "has not sent in any message"),
    ):
        source = edited(
            "parte1", RULE, unwrapping, SENDING, sending, JOINING, JOINING + "control_listen(unwrap);"
        )
        assert finding in result_of("parte1", source, "fifo", runs=200)["story"]


def long_a_set_is_sent_also_as_lines_of_a_string():
    sending = r"""char lines[999];
        snprintf(lines, sizeof lines, "%s\n%s\n%s", command_string(command, "message_uuid"),
                 command_string(command, "key"), command_string(command, "value"));
        cJSON *parcel = control_new("parcel");
        cJSON_AddStringToObject(parcel, "lines", lines);
        multicast_send(parcel);"""
    unwrapping = r"""#include <string.h>
        static void unwrap(cJSON *parcel) {
        char *id = strtok(strdup(command_string(parcel, "lines")), "\n"), *key = strtok(NULL, "\n");
        cJSON *command = command_new(command_string(parcel, "sender_id"), key, strtok(NULL, "\n"));
        cJSON_ReplaceItemInObject(command, "message_uuid", cJSON_CreateString(id));
        node_deliver(command); }"""
    source = edited(
        "parte1", RULE, unwrapping, SENDING, sending, JOINING, JOINING + "control_listen(unwrap);"
    )
    assert "sent them in the other order" in result_of("parte1", source, "fifo", runs=200)["story"]


def long_a_message_that_is_named_like_a_value_does_not_send_a_refused_set():
    holding = "held[seq] = cJSON_Duplicate(command, true);"
    subscribing = "broker_subscribe(receive);"
    source = edited(
        "parte4",
        *(RULE, "static void ignore(cJSON *message) { (void)message; }"),
        *(holding, holding + 'broker_broadcast(control_new("A"));'),
        *(subscribing, subscribing + "control_listen(ignore);"),
    )
    result = result_of("parte4", source, "order", runs=200)
    assert result["outcome"] == "holds", result


# ---- levels that are files ----

RACE = """# The first section has no race.
node1 SET y "bom dia"
expect y="bom dia" x=
node1 SET x a
node2 SET x b
expect x=a or x=b
"""


# Tier: edit
def test_a_file_passes_a_program_that_has_its_values():
    status, output, errors = attempt("parte3", edited("parte3"), RACE.replace("\n", "\r\n"))
    assert status == 0 and re.search(r"✓ my.level .* held in 8 runs", output), output + errors


def test_a_failing_file_shows_only_its_last_section_and_its_command_repeats_it():
    with scratch_folder() as folder:
        level, rule = write(folder, "Ana's race.level", RACE), write(folder, "mine.c", edited("parte1"))
        status, output, errors = try_in_clone("parte1", "--rule", rule, "--level", level, TRY_RUNS="200")
        finding = re.search(r"✗ At line 6, node. has x=., but node. has x=.", output)

        assert status == 1 and finding and len(output.splitlines()) < 24, output + errors
        assert 'all went well up to line 3, with y="bom dia" x=' in output and "SET y" not in output, output
        assert re.search(r"node2 → .*: SET x b \(delivered\)", output), output
        advised = shlex.split(re.search("All steps: (.*)", output)[1])[2:]
        for arguments in advised, ["parte1", "--rule", rule, "--again"]:
            status, steps, errors = try_in_clone(*arguments)
            assert status == 1 and finding[0] in steps and "reads SET y bom dia" in steps, steps + errors


def test_a_slip_in_a_file_gets_no_verdict_and_an_undefined_command_fails():
    status, output, errors = attempt("parte3", edited("parte3"), "node1 SET x 1\nnode4 SET x 2\nexpect x=\n")
    assert status == 2 and output == "" and re.search(r"line\s2:\s\"node4\"", errors), output + errors
    story = result_of("parte3", edited("parte3"), "\nnode1 INCR n\nexpect n=\n")["story"]
    assert story == "Line 2 types INCR, but the program has no command_define for it"


def long_nodes_that_have_different_alternatives_fail_and_only_the_named_keys_count():
    race = "node1 SET x a\nnode2 SET x b\nnode3 SET y c\n"
    assert result_of("parte1", edited("parte1"), race + "expect x=z or y=c\n", runs=200)["outcome"] == "holds"
    assert (
        "but node" in result_of("parte1", edited("parte1"), race + "expect x=a or x=b\n", runs=200)["story"]
    )


def with_late_write(seconds, statement):
    """Parte 3, in which node1 keeps its command for some time, beside a timer that never rests."""
    timers = """static cJSON *kept;
        static int left;
        static void tick(void) { if (--left == 0) { broker_send(INBOX, kept); } timer_set(1000, tick); }"""
    keeping = f"""if (strcmp(node_name(), "node1") != 0) {{ {FORWARDING} return; }}
        {statement}
        command_replace(&kept, command);
        left = {seconds};
        tick();"""
    return edited("parte3", FORWARDING, keeping, RULE, timers)


def long_a_slow_write_does_not_cross_an_expect():
    level = "node1 SET x 1\nexpect x= or x=1\nnode2 SET x 2\nexpect x=2\nnode1 SET y 3\nexpect x=2 y=3\n"
    for seconds in 20, 600:
        assert result_of("parte3", with_late_write(seconds, ""), level)["outcome"] == "holds", seconds


def long_values_that_are_right_only_for_a_while_fail():
    changing = FORWARDING + 'command = command_new("node1", "x", "late");'
    result = result_of("parte3", with_late_write(30, changing), "node1 SET x 1\nexpect x=1\n", runs=400)
    assert result["story"] == "All nodes have x=late, but line 2 expects x=1", result


def long_a_kill_may_fall_within_a_step():
    # The sequencer stores its number only after it has sent the command.
    counting = """FILE *file = fopen("count", "a");
        last_seq = (int)ftell(file);
        """
    storing = "fputc(1, file); fclose(file);"
    source = edited(
        "parte3", NUMBERING, counting + NUMBERING + "broker_broadcast(command);" + storing + "return;"
    )
    level = "node1 SET x 1\nrestart sequencer\nexpect x= or x=1\nnode2 SET x 2\nexpect x=2\n"
    assert (
        "sequencer is killed just after it has sent" in result_of("parte3", source, level, runs=2000)["run"]
    )


if __name__ == "__main__":
    main(sys.modules[__name__])
