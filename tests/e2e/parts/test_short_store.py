#!/usr/bin/python3
"""Short programs whose commands change several keys, and what their logs and screens show."""

import json
import subprocess
import sys
from pathlib import Path

from ordem import LIMIT, lab, scratch_folder
from short_group import Group, compile_short
from tap import main

RULE = "/* ---- the rule ---- */"
START = "    node_start(argc, argv, roles);"

COMMANDS = r"""
#include "common/short/store.h"
#include <stdio.h>
#include <string.h>

/* SWAP a b exchanges two values. */
static const char *swap(const char *value, const char *argument)
{
    const char *other = store_get(argument);

    store_set(argument, value[0] != '\0' ? value : NULL);
    store_set(store_own_key(), "the result wins");
    return other[0] != '\0' ? other : NULL;
}

static const char *sign(const char *value, const char *argument)
{
    store_set(argument, node_name());
    return value;
}
"""


def with_commands(source):
    defines = 'command_define("SWAP", swap); command_define("SIGN", sign);'
    return source.replace(RULE, COMMANDS).replace(START, defines + START)


def test_each_changed_key_reaches_the_store_both_logs_and_the_judge():
    with Group("parte1") as group:
        built = compile_short("parte1", group.folder, with_commands)
        nodes = ana, bia = group.add("ana", [built]), group.add("bia", [built])
        for line in "SET a 1", "SET b 2", "SWAP a b", "SWAP c b", "SWAP a a", "SWAP d":
            ana.type(line)
        bia.wait_for_commands(6)
        assert [bia.get(key) for key in "abcd"] == ["2", None, "1", None]
        others = [line.get("also_stored") for line in bia.events("deliver")]
        assert others == [None, None, {"b": "1"}, {"b": None}, None, None], others
        assert "store_set has changed nothing: a key must have" in bia.screen()

        ana.type("SIGN a é")  # only the other key differs
        for node in nodes:
            node.wait_for_commands(7)
            node.stop()
        for logs in (ana.log, bia.log), (ana.screen_path, bia.screen_path):
            status, out, _ = lab("compare", *map(str, logs))
            assert status == 1 and 'é ends as "ana" at ana and as "bia" at bia' in out, out
            assert 'also_stored={"é":"bia"}' in out, out
            found = json.loads(lab("compare", "--json", *map(str, logs))[1])
            assert found["differences"] == {"é": {"ana": "ana", "bia": "bia"}}, found


def test_a_program_without_store_h_may_use_its_names():
    own = "int store_get(void) { return 3; } int store_set, store_own_key;"
    with scratch_folder() as folder:
        built = compile_short(
            "parte1",
            Path(folder),
            lambda source: source.replace(RULE, own).replace(START, "return store_get();"),
        )
        assert subprocess.run([built], timeout=LIMIT).returncode == 3


def test_control_messages_show_their_commands_once_and_themselves_at_debug():
    wrap = """
    static void send_wrapped(const cJSON *command)
    {
        cJSON *message = control_new("log");

        cJSON_AddItemToArray(cJSON_AddArrayToObject(message, "entries"), cJSON_Duplicate(command, true));
        multicast_send(message);
        multicast_send(message);
        cJSON_Delete(message);
    }
    """

    def edit(source):
        return source.replace("multicast_send(command);", "send_wrapped(command);").replace(RULE, wrap)

    with Group("parte1") as group:
        built = compile_short("parte1", group.folder, edit)
        for name, settings, lines in ("ana", {}, 1), ("bia", {"LOG_LEVEL": "debug"}, 4):
            node = group.add(name, [built], **settings)
            node.type("SET x 1")
            node.type("SET x 2")
            node.get("x")
            assert node.screen().count("control  log\n") == lines, node.screen()
            assert [line["value"] for line in node.events("send")] == ["1", "2"]


if __name__ == "__main__":
    main(sys.modules[__name__])
