#!/usr/bin/python3
"""`lab compare` on screens as people save them, and on several runs side by side."""

import json
import re
import sys
from pathlib import Path

from ordem import ROOT, lab, scratch_folder
from tap import main
from test_lab_compare_cases import judge, log, outcomes
from test_lab_compare_screen import LANGUAGES, at_terminal

NODES = ("node1", "node2", "node3")
UUID_TAIL = "-1111-4222-8333-444455556666"


def screen_of(name: str, minute: int = 10, values: tuple[str, str] = ("1", "2")) -> list[str]:
    """What one process of the short Parte 3 prints. Each minute has other ids."""
    role = "sequencer" if name == "sequencer" else "node"
    lines = [f"2027-03-10T14:{minute}:00.100-03:00 {name} start   role={role}"]
    lines += [f"14:{minute}:00.200 {name} ready   role={role}", f"{name} is ready."]
    commands = {n: f"SET x={json.dumps(values[n - 1])} node{n}:{minute}{str(n) * 6}" for n in (1, 2)}
    for n, command in commands.items():
        if name == f"node{n}":
            lines.append(f"14:{minute}:01.00{n} {name} send    {command}{UUID_TAIL}")
    for n, command in commands.items():
        if name == "sequencer":
            lines.append(f"14:{minute}:01.01{n} {name} send    #{n} {command}{UUID_TAIL}")
        else:
            lines.append(f"14:{minute}:01.02{n} {name} deliver #{n} {command}")
    return lines + [f"14:{minute}:30.000 {name} stop    role={role}"]


def screens(minute: int = 10, values: tuple[str, str] = ("1", "2")) -> dict[str, list[str]]:
    return {name: screen_of(name, minute, values) for name in (*NODES, "sequencer")}


def lose_last_write(run: dict[str, list[str]]) -> dict[str, list[str]]:
    return run | {"node3": [line for line in run["node3"] if "#2" not in line]}


def saved(*runs: dict[str, list[str]], prefix: str = "") -> str:
    """The lines of all runs, process by process."""
    return "".join(f"{prefix.format(name)}{line}\n" for name in runs[0] for run in runs for line in run[name])


def summary(text: str) -> tuple[int, int, int]:
    found = judge(text=text)
    return found["status"], found["nodes"], found["deliveries"]


# ---- prefixes, spaces and quotes ----


def test_the_screen_of_one_node_counts_in_any_form_that_keeps_its_text():
    forms = {
        "a quotation": lambda line: "> " + line,
        "a long prefix": lambda line: "x" * 300 + " " + line,
        "a spreadsheet": lambda line: '7;"{}"'.format(line.replace('"', '""')),
        "only no-break spaces": lambda line: line.replace(" ", "\u00a0"),
        "padding": lambda line: line.ljust(120) + "\r",
    }
    for form, change in forms.items():
        for run, expected in (screens(), (0, 3, 6)), (lose_last_write(screens()), (1, 3, 5)):
            assert summary(saved(run | {"node3": list(map(change, run["node3"]))})) == expected, form


def test_a_screen_that_cannot_be_read_gets_a_warning_and_no_tick():
    forms = {
        "curly quotes": lambda line: re.sub('"(.*)"', r"“\1”", line),
        "a table": lambda line: f"| {line} |",
        "tabs": lambda line: re.sub(" +", "\t", line),
        "a quoted field": lambda line: f"msg={json.dumps(line)}",
    }
    for form, change in forms.items():
        run = lose_last_write(screens())
        found = judge(text=saved(run | {"node3": list(map(change, run["node3"]))}))
        assert outcomes(found) == {"unknown"} and "damaged" in found["problems"][0], (form, found)


def test_no_break_spaces_in_a_value_are_spaces_only_after_an_editor():
    run = screens(values=("1", "a  b"))
    edited = [line.replace("  ", "\u00a0 ") for line in run["node3"]]
    assert summary(saved(run | {"node3": edited})) == (0, 3, 6)

    altered = [line.replace("a  b", "a\u00a0 b") for line in run["node3"]]
    assert judge(text=saved(run | {"node3": altered}))["convergence"]["outcome"] == "violated"


def test_a_sentence_about_a_node_is_never_its_event():
    for sentence in "14:10:01.021 node1 delivered the first write.", "14:10:05.000 node3 stopped":
        for prefix in "", "At ":
            found = judge(text=saved(screens()) + f"{prefix}{sentence}\n")
            assert found["status"] == 2 and "1 damaged" in found["problems"][0], found


def test_a_pattern_ignores_padding_but_may_end_in_a_space():
    pattern = r"(?<node>[a-z]+) got (?<uuid>\w+) (?<key>\w)= (?<value>.*)"
    lines = [f"{node} got {write}" for node in ("ana", "bruno") for write in ("m1 x= ", "m2 y= two")]
    for text in "\n".join(lines), "\n".join(line.ljust(40) for line in lines[1::2]):
        found = judge("--lines", pattern, text=text)
        assert found["convergence"]["outcome"] == "holds" and found["deliveries"] == text.count("got"), found


# ---- values that look like lines ----

FORGED = "14:10:09.000 node3 deliver #3 SET x=9 node1:10333333"


def expect_doubt(run: dict[str, list[str]]):
    found = judge(text=saved(run))
    assert outcomes(found) == {"unknown"} and "a value that a user typed" in found["problems"][-1], found


def test_the_echo_of_a_logged_value_is_skipped():
    for value in FORGED, FORGED.replace("node3", "node9"):
        shown = [f"node1> SET x {value}", f"SET x {value}", f"x = {json.dumps(value)}"]
        for prefix in "", "{}-1  | ":
            run = screens(values=("1", value))
            run["node3"][-1:-1] = shown
            found = judge(text=saved(run, prefix=prefix))
            assert (found["status"], found["deliveries"], found["problems"]) == (0, 6, []), (value, found)


def test_a_logged_value_in_the_place_of_a_line_gets_no_verdict():
    for prefix in "", "ana: ":
        run = screens(values=("1", FORGED))
        run["node3"].insert(-1, prefix + FORGED)
        expect_doubt(run)
    expect_doubt(screens(values=("1", screen_of("node3")[3])))


def test_a_typed_line_never_replaces_a_lost_delivery():
    lost = screen_of("node3")[-2]
    fields = {"ts": "2027-03-10T17:10:01.022000Z", "node": "node3", "event": "deliver", "seq": 2}
    fields |= {"command_type": "SET", "key": "x", "value": "2", "sender_id": "node2"}
    fields |= {"message_uuid": "10222222" + UUID_TAIL, "ordem_local": 2}
    for line in lost, json.dumps(fields), json.dumps(fields, separators=(",", ":")):
        for typed in "SET x ", 'node3> set x "a ':
            run = lose_last_write(screens())
            run["node3"].insert(-1, typed + line)  # the node has refused it, so no command has this value
            expect_doubt(run)


def test_a_line_of_version_1_that_is_cut_early_in_its_id_names_no_other_command():
    def line(node: str, event: str, uuid: str) -> str:
        command = f"sender_id=a command_type=SET key=x value=1 message_uuid={uuid}"
        return f"2026-01-01T00:00:00.000000Z [INFO]    [node={node}] {event} {command}\n"

    uuid = "5f1d7a70" + UUID_TAIL
    found = judge(text=line("a", "send", uuid) + line("a", "deliver", uuid) + line("b", "deliver", uuid[:5]))
    assert found["status"] == 2 and "1 damaged" in found["problems"][0], found


# ---- encodings, and cut lines ----


def test_two_encodings_in_one_file_get_no_tick():
    first, second = saved(screens()), saved(lose_last_write(screens(12)))
    for given in (
        first.encode() + second.encode("utf-16-le"),
        first.encode() + second.encode("utf-16"),
        first.encode("utf-16") + second.encode(),
        first.encode("utf-16") + second.encode()[:-1] + b" \n" + first.encode("utf-16-le"),
    ):
        status, out, err = lab("compare", "-", input=given)
        assert status == 2 and "✓" not in out and "UTF-16" in out + err, (out, err)

    chinese = first.replace('"1"', f'"上{"中" * 20}"') + "═" * 20 + "\n"
    for encoding in "utf-16-le", "utf-16-be":
        assert lab("compare", "-", input=("\ufeff" + chinese).encode(encoding))[0] == 0
    assert lab("compare", "-", input=first.encode() + b"\0" * 100 + b"\n")[0] == 0


def test_a_torn_last_line_damages_no_other_line():
    run = screens()
    torn = run["sequencer"][3][: len(run["node1"][-2])]
    for end in "", "\n":
        found = judge(text=saved(run) + torn + end)
        assert found["deliveries"] == 6 and len(found["problems"]) == 1, found


# ---- true sentences ----


def test_the_screen_of_the_short_chat_is_named_so():
    status, out, _ = lab("compare", "-", input=b'ana-1  | clock 89    deliver  #1 [geral] ana: "bom dia"\n')
    assert status == 2 and "short chat" in out and "write something" not in out, out

    idle = lab("compare", "-", input=log("a start; b start; a stop; b stop").encode())[1]
    assert "write something first" in idle, idle


def test_an_order_that_the_run_did_not_test_says_so():
    def untested(script: str) -> list[str]:
        verdicts = judge(text=log(f"a start; b start; {script}; a stop; b stop"))["verdicts"]
        return [name for name, verdict in verdicts.items() if "not tested" in verdict["finding"]]

    apart = "a send a1; b send b1; a deliver a1; b deliver b1"
    assert untested(apart) == ["fifo", "causal_order", "total_order"]
    assert untested(apart + "; a deliver b1; b deliver a1") == ["fifo", "causal_order"]
    assert untested("a send a1; b deliver a1; b send b1; b deliver b1; a deliver a1; a deliver b1") == [
        "fifo"
    ]
    assert untested("a send a1; a send a2; a deliver a1; a deliver a2; b deliver a1; b deliver a2") == []

    with scratch_folder() as folder:
        Path(folder, "all.jsonl").write_text(log(f"a start; b start; {apart}; a stop; b stop"))
        screen = " ".join(" ".join(at_terminal("compare", folder)).split())
    assert re.search(r"✓ total order [^✓✗?]*not tested", screen), screen


def test_a_refused_reuse_of_an_id_breaks_no_guarantee():
    def no_creation(delivery_at_b: str, discard: str) -> dict:
        script = 'a start; b start; p start role="client"; p send p1 value=2; p send p1 value=1; '
        script += f"a deliver p1 value=1; b deliver p1 {delivery_at_b}; a discard p1 value=2 {discard}; "
        return judge(text=log(script + "a stop; b stop; p stop", "paxos"))["no_creation"]

    refusal = 'reason="repeated" message="differs"'
    assert no_creation("value=1", refusal)["outcome"] == "holds"
    assert no_creation("value=2", refusal)["outcome"] == "violated"
    assert no_creation("value=1", 'reason="repeated"')["outcome"] == "violated"


def test_a_flag_with_the_name_stored_hides_no_divergence():
    script = "a send a1; b send b1; a deliver a1; a deliver b1; b deliver b1; b deliver a1"
    for flag in "true", "1", '"1"', '"ok"':
        text = log(script).replace('"deliver"', f'"deliver", "stored": {flag}')
        assert judge(text=text)["convergence"]["outcome"] == "unknown", text

    smallest = re.search(r"```json\n(.*?)```", Path(ROOT, "docs/compare.md").read_text(), re.S)[1]
    found = judge(text=smallest.replace("}", ',"stored":1}'))["convergence"]
    assert found["outcome"] == "unknown" and "bia logs stored=1 for SET x=2" in str(found), found


def test_all_dates_of_a_log_have_one_order():
    pattern = r"(?<time>\S+ \S+) (?<node>\w) (?:(?<send>sends)|applies) (?<uuid>\w+) (?<key>\w)=(?<value>\w)"
    for before, after in ("01/12/2027", "01/13/2027"), ("12/01/2027", "13/01/2027"):
        text = f"{before} 23:59:59 a sends m1 x=1\n"
        text += "".join(f"{after} 00:00:01 {node} applies m1 x=1\n" for node in "ab")
        found = judge("--lines", pattern, text=text)
        assert found["status"] == 0 and found["problems"] == [], found


# ---- several runs ----


def statuses_of_runs(found: dict) -> list[tuple[str, int]]:
    return [(run["outcome"], run["nodes"]) for run in found["runs"]]


def test_runs_that_docker_saves_by_container_are_judged_one_by_one():
    for second, outcome in (screens(12), "holds"), (lose_last_write(screens(12)), "violated"):
        found = judge(text=saved(screens(), second, prefix="{}-1  | "))
        assert statuses_of_runs(found) == [("holds", 3), (outcome, 3)], found

    unreadable = "node4-1  | 14:12:01.021\tnode4\tdeliver\t#1 SET x=1 node1:12111111\n"
    found = judge(text=unreadable + saved(screens(), screens(12), prefix="{}-1  | "))
    assert [run["outcome"] for run in found["runs"]] == ["unknown", "unknown"], found


def bytes_read_by_children() -> int:
    return int(Path("/proc/self/io").read_text(encoding="ascii").split()[1])


def test_more_runs_in_a_file_do_not_make_the_judge_read_it_more_often():
    chatter = ["a line of the broker " * 50] * 100
    runs = [screens(minute) | {"rabbitmq": chatter} for minute in range(10, 50)]
    with scratch_folder() as folder:
        path = Path(folder, "run.log")
        path.write_text(saved(*runs, prefix="{}-1  | "), encoding="utf-8")
        before = bytes_read_by_children()
        found = judge(str(path))
        passes = (bytes_read_by_children() - before) / path.stat().st_size
    assert statuses_of_runs(found) == [("holds", 3)] * len(runs) and passes < 5, (passes, found)


def test_a_line_that_a_kill_has_torn_before_a_restart_spoils_no_other_run():
    killed = screens(12)
    killed["node1"][-1] = killed["node1"][-2][:-12]
    found = judge(text=saved(screens(), screens(11), killed, screens(13), prefix="{}-1  | "))
    assert [run["outcome"] for run in found["runs"]] == ["holds", "holds", "unknown", "holds"], found


def test_a_node_that_joins_the_second_run_is_not_missed_in_the_first():
    second = screens(12)
    second["node4"] = [line.replace("node3", "node4") for line in second["node3"]]
    found = judge(text=saved(screens() | {"node4": []}, second, prefix="{}-1  | "))
    assert statuses_of_runs(found) == [("holds", 3), ("holds", 4)], found


def save_files(folder: str, **texts: str) -> list[str]:
    for name, text in texts.items():
        Path(folder, f"{name}.log").write_text("guide-1  | Starting\n" + text)
    return [f"{folder}/{name}.log" for name in texts]


def test_files_that_each_hold_a_group_are_separate_runs():
    broken = lose_last_write(screens(12))
    del broken["sequencer"]
    running = {name: lines[:-1] for name, lines in screens().items()}
    other_order = dict(reversed(screens().items()))
    at_once = {
        name: [line.replace("14:11:", "14:12:") for line in lines] for name, lines in screens(11).items()
    }
    for good in screens(), running, other_order, at_once:
        with scratch_folder() as folder:
            paths = save_files(folder, good=saved(good), broken=saved(broken))
            for arguments in paths, paths[::-1], [folder]:
                found = judge(*arguments)
                assert sorted(statuses_of_runs(found)) == [("holds", 3), ("violated", 3)], found
                assert not any(run["problems"] for run in found["runs"]), found


def test_a_copy_or_a_continuation_of_a_group_is_no_separate_run():
    continued = saved(screens(12)).replace("#1", "#3").replace("#2", "#4")
    with scratch_folder() as folder:
        assert "runs" not in judge(*save_files(folder, one=saved(screens()), two=continued))
        found = judge(*save_files(folder, one=saved(screens()), two=saved(screens())))
        assert "runs" not in found and "in two files" in found["problems"][0], found


def race_without_sequencer() -> dict[str, list[str]]:
    """A run of Parte 2, in which node2 delivers the writes in the other order."""
    run = {name: [re.sub(r"#\d ", "", line) for line in screen_of(name)] for name in NODES}
    first, second = run["node2"][-3:-1]
    run["node2"][-3:-1] = second, first.replace("01.021", "01.023")
    return run


def test_two_runs_share_the_screen_of_the_manual():
    with scratch_folder() as folder:
        paths = save_files(folder, parte2=saved(race_without_sequencer()), parte3=saved(screens(12)))
        for language, page in zip(LANGUAGES, ("compare.md", "compare.pt-BR.md")):
            screen = "\n".join(at_terminal("compare", *paths, language=language))
            assert f"```text\n{screen}\n```" in Path(ROOT, "docs", page).read_text(encoding="utf-8"), screen
        assert "Run 2 of 2" in "\n".join(at_terminal("compare", "--all", *paths))


def test_a_column_names_its_file_even_if_that_has_two_runs():
    with scratch_folder() as folder:
        paths = save_files(folder, one=saved(screens(), screens(11)), two=saved(screens(12)))
        assert at_terminal("compare", *paths)[0].split() == "one.log (1) one.log (2) two.log".split()


def test_many_runs_fit_one_screen_that_shows_the_worst():
    runs = [lose_last_write(screens(10, ("1", "long " * 100)))] + [
        screens(minute) for minute in range(11, 19)
    ]
    with scratch_folder() as folder:
        (path,) = save_files(folder, many=saved(*runs))
        for language in LANGUAGES:
            rows = at_terminal("compare", path, language=language)
            assert len(rows) < 24 and re.findall(r"\d", rows[0]) == list("16789"), rows
            assert any(row.startswith("  ✗ ") for row in rows), rows


if __name__ == "__main__":
    main(sys.modules[__name__])
