"""Measures the texts of diagrams and cards with collisions.js, on a projector and on a phone."""

from pathlib import Path

from browser import visit

PROJECTOR, PHONE = (1280, 720), (360, 740)
MEASURE = Path(__file__).with_name("collisions.js").read_text(encoding="utf-8")


def measure(browser, script, *arguments):
    return browser.run(MEASURE + script, *arguments)


def check_diagrams(pages):
    """`pages` has the HTML of each page, by name. Replacing the document is cheaper than a visit."""
    script = """
        return Object.entries(arguments[0]).flatMap(([name, html]) => {
          document.documentElement.innerHTML = html;
          return faultsOfDiagram(document.querySelector(".sequence")).map((fault) => `${name}: ${fault}`);
        })"""
    for size in (PROJECTOR, PHONE):
        faults = measure(visit("data:text/html,<!doctype html>", *size), script, pages)
        assert faults == [], (size, faults[:20])
