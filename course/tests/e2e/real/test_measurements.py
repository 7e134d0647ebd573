#!/usr/bin/python3
"""`lab run EXERCISE --versus --repeat`: the figures, as a table, as charts and as CSV."""

import csv
import html
import math
import os
import re
import shutil
import statistics
import sys
import tempfile
from pathlib import Path

from real_runs import PATIENT, run, with_outcome

from node_solutions import folder_of, read
from ordem import ROOT, lab
from tap import main

MUTEX = folder_of("mutual-exclusion")
RICART, COORDINATOR = f"{MUTEX}/ricart_agrawala.py", f"{MUTEX}/coordinator.py"


def row_of(page, title):
    """The values and ranges of this row, in all tables."""
    rows = re.findall(rf'<th scope="row">{title}</th>(.*?)(?:<tr>|</table>)', page, re.S)
    return [cell for row in rows for cell in re.findall(r"<td>(.*?)<small>(.*?)</small>", row)]


def ends_in_ms(shown):
    """Reads a range such as "1.5–2.0 ms" or "900 ms–1.2 s"."""
    least, own_unit, most, unit = re.fullmatch(r"([\d.]+)(?: (m?s))?–([\d.]+) (m?s)", shown).groups()
    scales = {"ms": 1, "s": 1000}
    return float(least) * scales[own_unit or unit], float(most) * scales[unit]


def test_one_answer_has_no_median():
    result = run("mutual-exclusion", RICART, "--nodes", "2", "--ops", "1", "--seed", "7", *PATIENT)
    (line,) = result["table"]
    assert (line["median_wait_ms"], line["requests_per_second"]) == ("", "") and line["longest_wait_ms"], line
    assert row_of(result["page"], "median wait") == [("–", "")] and "<figure" not in result["page"]
    for fact in (RICART, "--nodes 2 --ops 1 --seed 7", ">7<", result["machine"], os.uname().release):
        assert fact in html.unescape(result["page"]), fact


def long_programs_are_compared_by_the_medians_of_repeated_runs():
    options = "--versus", COORDINATOR, "--nodes", "2,3", "--repeat", "3", "--ops", "6", *PATIENT
    with tempfile.TemporaryDirectory() as folder:
        status, out, err = lab("run", "mutual-exclusion", RICART, *options, "--out", folder)
        assert status == 0 and os.path.exists(f"{folder}/program-2/3-nodes/seed-44/events.jsonl"), out + err
        page, lines = read(folder, "report.html"), list(
            csv.DictReader(read(folder, "figures.csv").splitlines())
        )
    assert [(line["program"], line["nodes"], line["seed"]) for line in lines] == [
        (file, size, seed) for file in (RICART, COORDINATOR) for size in "23" for seed in ("42", "43", "44")
    ]
    costs = [[float(line["messages_per_request"]) for line in lines[at : at + 3]] for at in range(0, 12, 3)]
    assert costs[:2] == [[2] * 3, [4] * 3] and max(costs[3]) <= 3, costs
    assert row_of(page, "messages for each") == [
        (f"{statistics.median(each):.1f}", f"{min(each):.1f}–{max(each):.1f}" if len(set(each)) > 1 else "")
        for each in costs
    ], costs

    # The costs may be equal in all runs, but the waits are not.
    waits = [[float(line["longest_wait_ms"]) for line in lines[at : at + 3]] for at in range(0, 12, 3)]
    ranges = [(shown, each) for (_, shown), each in zip(row_of(page, "longest wait"), waits) if shown]
    assert ranges, "no range was tested"
    for shown, each in ranges:
        for end, exact in zip(ends_in_ms(shown), (min(each), max(each))):
            assert math.isclose(end, exact, rel_tol=0.05, abs_tol=0.06), (shown, each)

    charts = re.findall(r"<figure class=\"chart\">.*?</figure>", page, re.S)
    assert len(charts) == 3 and all(RICART in chart and COORDINATOR in chart for chart in charts)
    heights = re.search(r'class="curve"[^>]* d="M \S+ (\S+) \S+ (\S+)"', charts[0]).groups()
    grid = re.findall(r'class="grid" d="M\d+ ([\d.]+)H\d+"/><text[^>]*>(\d+)<', charts[0])
    assert [dict(grid)[height] for height in heights] == ["2", "4"], charts[0]
    assert "median of 3 runs" in out and all(len(line) <= 80 or "/" in line for line in out.splitlines()), out


def long_a_command_stays_text_and_a_wrong_rival_decides_the_status():
    start = f"python3 -S {folder_of('programs')}/udp_lock.py source"
    rival = 'echo "<b>a,b"'
    result = run("mutual-exclusion", "--program", start, "--versus", rival, "--ops", "6", *PATIENT)
    assert [(line["program"], line["outcome"]) for line in result["table"]] == [
        (start, "holds"),
        (rival, "unknown"),
    ]
    assert result["status"] == 2 and result["problems"][0].startswith(f"{rival}: "), result
    assert list(with_outcome(result, "not_applicable")) == ["exclusion", "asked"], result
    assert "<b>a,b" not in result["page"] and "&lt;b&gt;a,b" in result["page"]


LEADS_CHECKER = """
from checker import serve

def check(run):
    leads = [body["offset"] for _, body in run.of("clock")]
    if run.ended and [abs(lead) for lead in leads] != [5000] * 9:
        yield "leads", f"the leads are {leads}"

serve(check)
"""


def long_the_checker_of_an_algorithm_gets_the_clocks_of_more_nodes_than_a_simulation_has():
    with tempfile.TemporaryDirectory() as folder:
        exercise = Path(shutil.copytree(os.path.join(ROOT, "exercises/clock-sync"), f"{folder}/clocks"))
        settings = (
            "guarantee leads safety: leads\ncheck leads.py\nlevel main: main\nskip close forward prompt\n"
        )
        settings += "network within=100\nclocks offset=5000 drift=0\nclient 1 at any: read, await time\n"
        (exercise / "algorithms/leads.txt").write_text(settings)
        (exercise / "leads.py").write_text(LEADS_CHECKER)
        solution = f"{folder_of('clock-sync')}/textbook/berkeley.py"
        result = run(str(exercise), solution, "--algorithm", "leads", "--nodes", "9", *PATIENT)
    assert "leads" in with_outcome(result, "holds"), result["verdicts"]


if __name__ == "__main__":
    main(sys.modules[__name__])
