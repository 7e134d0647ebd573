"""The exercises in Chromium: the first screen and verdict, moves, mistakes, a pass, and memory.

The targets apply to the time that a student waits. The notes give the processor time of all of Chromium's
processes, which depends less on the machine's load."""

import contextlib
import os
import sys
import time

from exercises import try_solution
from harness import ROOT, Failure, Lab, Row, median, say

sys.path += [
    f"{ROOT}/{wing}/e2e/{name}" for wing in ("tests", "course/tests") for name in ("support", "page")
]
from browser import Browser  # noqa: E402
from node_solutions import EXERCISES, folder_of, mistakes, read  # noqa: E402
from ordem import Skip  # noqa: E402
from student_page import Page, built_page, process_tree, processor_seconds  # noqa: E402

PASSES = [("mutual-exclusion", "ricart_agrawala.py"), ("raft", "raft.py"), ("raft", "javascript/raft.js")]
RUNS = 100  # before the memory is measured


def timed(page, action):
    """Returns the seconds of waiting, and those of the processor."""
    began, used = time.monotonic(), processor_seconds(page.browser)
    action()
    return time.monotonic() - began, processor_seconds(page.browser) - used


def time_verdict(page, exercise, files):
    """As after an edit, the page first repeats the last failing run of the exercise."""
    page.set("exercise", exercise)
    page.open_files(files)
    return timed(page, page.run)


def memory_mib(page):
    """A shared page counts in equal parts for its users."""
    kib = 0
    for pid in process_tree(page.browser.process.pid)[1:]:  # the first is chromedriver
        with contextlib.suppress(OSError), open(f"/proc/{pid}/smaps_rollup") as file:
            kib += sum(int(line.split()[1]) for line in file if line.startswith("Pss:"))
    return kib / 1024


def measure_first_screen(page):
    page.browser.send("url", url=page.url)
    script = """return new Promise((resolve) => {
        const observer = new PerformanceObserver((found) => resolve(found.getEntries().at(-1).startTime));
        observer.observe({ type: "largest-contentful-paint", buffered: true }) })"""
    waited = page.browser.run(script) / 1000
    notes = [f"the file has {os.path.getsize(built_page()) / 1e6:.1f} MB"]
    return Row("page", "first screen", f"{waited:.2f} s", figure=waited, at_most=1, unit=" s", notes=notes)


def measure_moves(page):
    waits = page.play_figure_8()
    notes = [f"the median of {len(waits)} moves; the longest took {max(waits):.0f} ms"]
    usual = median(waits)
    return Row(
        "page",
        "a move in Raft's figure 8",
        f"{usual:.0f} ms",
        figure=usual,
        at_most=100,
        unit=" ms",
        notes=notes,
    )


def measure_opening(page):
    waited, used = timed(page, lambda: page.open().run())
    notes = [f"{used:.1f} s of the processor"]
    what = "from opening to the skeleton's verdict"
    return Row("page", what, f"{waited:.1f} s", figure=waited, at_most=5, unit=" s", notes=notes)


def known_mistakes():
    pairs = [(exercise, mistake) for exercise in EXERCISES for mistake in mistakes(exercise)]
    return [(exercise, mistake) for exercise, mistake in pairs if mistake.file.endswith((".py", ".js"))]


def measure_mistakes(page):
    """Goes round them until there are enough runs. A mistake that only a challenge shows does not count."""
    pairs, times = known_mistakes(), []
    for index in range(max(RUNS, len(pairs))):
        exercise, mistake = pairs[index % len(pairs)]
        waited, used = time_verdict(page, exercise, {mistake.file: mistake.source})
        say(f"  {exercise} {mistake.name}: {waited:.2f} s, {used:.2f} s of the processor")
        if index < len(pairs) and page.text("#verdict h2").startswith("✗"):
            times.append((waited, used))
    waits, uses = zip(*times)
    quick, mib = sum(waited <= 3 for waited in waits), memory_mib(page)
    notes = [
        f"median {median(waits):.2f} s, longest {max(waits):.2f} s",
        f"{sum(used <= 3 for used in uses)} within 3 s of the processor, median {median(uses):.2f} s",
    ]
    found, share = f"{quick} of {len(waits)}", 100 * quick / len(waits)
    return [
        Row("page", "mistakes shown within 3 s", found, figure=share, at_least=90, unit=" %", notes=notes),
        Row(
            "page", f"memory after {index + 1} runs", f"{mib:.0f} MiB", figure=mib, at_most=953, unit=" MiB"
        ),  # 1 GB
    ]


def measure_pass(page, folder, exercise, name):
    path = os.path.join(folder_of(exercise), name)
    began = time.monotonic()
    _, native_used, _ = try_solution(folder, exercise, path)
    native = time.monotonic() - began
    page.set("exercise", exercise)
    page.set("algorithm", "")  # any, as in the native run
    waited, used = time_verdict(page, exercise, {os.path.basename(name): read(path)})
    if not page.text("#verdict h2").startswith("✓"):
        raise Failure(f"{name} does not pass in the page: {page.text('#verdict')}")
    notes = [f"of the processor: {used:.1f} s, native {native_used:.1f} s"]
    times = f"{waited:.1f} s", f"{native:.1f} s"
    return Row(
        "page",
        f"time to pass {name}, against native",
        *times,
        figure=waited / native,
        at_most=2,
        unit=" times",
        notes=notes,
    )


def measure_page(_rounds):
    try:
        built_page()
        browser = Browser()
    except (Skip, AssertionError) as reason:
        raise Failure(str(reason)) from None
    with Lab() as lab, contextlib.closing(browser):
        page = Page(browser=browser)
        rows = [
            measure_first_screen(page),
            measure_opening(page),
            measure_moves(page),
            *measure_mistakes(page),
        ]
        return rows + [measure_pass(page, lab.folder, exercise, name) for exercise, name in PASSES]


SECTIONS = {"page": measure_page}
