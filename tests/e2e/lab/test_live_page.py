#!/usr/bin/python3
"""Tests the page of `lab live` in a browser, during a lesson and as a saved file."""

import base64
import os
import re
import sys
import tempfile
from pathlib import Path

from browser import visit
from live import (
    ENTER,
    FIRST,
    PAGE_DOWN,
    PAGE_UP,
    Live,
    bundled_scenes,
    chat_scene,
    see,
    text_of,
    texts,
    with_scene,
)
from ordem import ROOT, lab, scratch_folder, wait_until
from rabbitmq import shared_broker
from tap import main

# ---- during a lesson ----


def long_each_scene_has_its_own_key_in_the_menu():
    with Live() as live:
        browser = visit(live.address)
        see(browser, "#title", "1/6")
        browser.keys("s")
        keys = text_of(browser, "#menu .entry:not(:last-child) kbd").split("|")
        assert len(set(keys) - {""}) == len(bundled_scenes()), keys

        browser.keys(keys[-1].lower())
        live.until(lambda state: state["scene"] == len(keys) - 1)


# Tier: submission
def long_a_teacher_needs_only_the_keyboard():
    with Live() as live:
        browser = visit(live.address)
        see(browser, "#title", "1/6")
        assert live.key not in browser.run("return location.href")

        browser.keys("    ")
        see(browser, "#title", "5/6")
        see(browser, ".hold", "held")
        see(browser, "#verdict", "Violated: total order")
        see(browser, ".value.differs b", "x = 2|x = 2|x = 1")

        # A reload keeps the state, and the teacher can go back one step.
        cards = text_of(browser, "#cards")
        browser.send("refresh")
        see(browser, "#cards", cards)
        browser.keys(PAGE_UP)
        see(browser, "#title", "4/6")

        # The teacher improvises: kills and restarts node2, cuts node3 off, and writes a value.
        browser.keys(PAGE_DOWN + "k2")
        see(browser, ".killed", "node2")
        see(browser, "#sentence", "has left its script")

        browser.keys("k" + PAGE_DOWN + ".x3")  # the keys of a presentation remote
        see(browser, ".card.up", "node2")
        see(browser, ".cut", "node3")
        browser.keys("/node1 SET x <img src=x>" + ENTER)
        see(browser, ".blocked", "x = <img src=x>")
        see(browser, ".card:first-child button.row", "<img")
        see(browser, ".card:nth-child(2) button.row", "<img")
        browser.keys("a")
        see(browser, ".value b", "x = <img src=x>|x = <img src=x>|x = 1")

        # The teacher heals the network, releases one message, and switches to Portuguese.
        browser.keys("x3")
        see(browser, ".card:last-child button.row", "<img")
        browser.keys(text_of(browser, ".row kbd") + "l")
        see(browser, ".card:last-child .value b", "<img")
        see(browser, "#verdict", "ordem total")

        browser.keys("v")
        see(browser, "#diagram", "<img src=x>")
        see(browser, "#diagram", "fica isolado")
        browser.keys("v0")
        see(browser, "#title", "1/6")

        browser.keys("s2")
        see(browser, "#title", "Um datagrama perdido1/3")
        assert browser.errors() == []


def long_a_student_votes_once_on_a_phone():
    with Live(FIRST) as live:
        live.do("ask x at node3")
        browser = visit(live.class_address, 390, 844)
        see(browser, "#asked", "What will x be at node3")
        assert text_of(browser, "#tools, #cards button") == text_of(browser, "#notice") == ""
        assert browser.run("return document.documentElement.scrollWidth") <= 390

        browser.click(".answer")
        see(browser, ".mine", "x = 1")
        browser.send("refresh")
        see(browser, ".mine", "x = 1")

        browser.click(".answer:last-child")
        see(browser, ".mine", "x = 2")
        assert live.do("next")["question"]["counts"] == [0, 1]


def long_a_phone_catches_up_and_sends_its_vote_after_an_outage():
    with Live(FIRST) as live:
        live.do("ask x at node3")
        browser = visit(live.class_address, 390, 844)
        see(browser, "#asked", "What will x be at node3")

        # From now on, requests get no answer and no error, as on a connection that was dropped silently.
        browser.run("""window.realFetch = fetch;
               window.fetch = (path, {signal}) => new Promise((_, fail) => {
                 window.hanging = (window.hanging ?? []).concat(path);
                 signal.addEventListener('abort', fail);
               })""")
        browser.click(".answer:last-child")
        see(browser, ".mine", "sending")

        live.do("let to node1")
        wait_until(lambda: "state" in str(browser.run("return window.hanging")), "a poll hangs")
        browser.run("window.fetch = window.realFetch")
        live.until(lambda state: state["question"]["voted"] == 1)
        see(browser, ".mine", "your answer")
        live.do("next")
        see(browser, "#voted", "closed")


def long_quick_writes_differ_and_no_message_is_clipped():
    with Live("parte1") as live:
        browser = visit(live.address)
        see(browser, "#tools", "Write")
        browser.keys("w1w2" * 6)
        state = live.until(lambda state: all(len(card["transit"]) == 12 for card in state["cards"]))
        assert len({message["text"] for message in state["cards"][2]["transit"]}) == 12
        see(browser, ".card:last-child h3", "12")

        shown, more, is_clipped = browser.run(
            """const list = document.querySelector('.card:last-child .network .rows');
               return [list.querySelectorAll('.row:not(.spare)').length,
                       list.querySelector('.more').textContent,
                       list.scrollHeight > list.clientHeight + 1]"""
        )
        assert shown > 3 and more == f"and {12 - shown} more" and not is_clipped


def long_two_primaries_without_a_quorum_can_both_confirm():
    with scratch_folder() as folder, Live(chat_scene(folder, "none")) as live:
        browser = visit(live.address)
        live.until(lambda state: state["step"] == 1)
        live.do("cut server1")
        see(browser, "#verdict.doubt", "Two primaries")
        see(browser, "#verdict", "Each can confirm")
        browser.picture("live-no-quorum")


def long_a_post_without_a_majority_violates_nothing():
    with Live("parte5") as live:
        browser = visit(live.address)
        live.until(lambda state: state["step"] == 1)
        live.do("cut server1")
        see(browser, "#verdict.doubt", "Two primaries")
        see(browser, "#verdict", "Only the side with a majority can confirm")
        browser.picture("live-two-primaries")

        live.do("at server1 ana pub room alone", "at server2 bob pub room together")
        see(browser, "[data-name=server1] .row", "alone")
        see(browser, "[data-name=server3] .row", "together")
        live.until(lambda state: state["settled"])
        see(browser, "#verdict.open", "The replicas differ for now")
        browser.picture("live-minority")

        live.do("heal")
        see(browser, "#verdict.good", "only one primary at a time acknowledged posts")
        browser.picture("live-healed")

        live.until(lambda state: all(each["status"] != "waiting" for each in state["requests"]))
        live.do("kill server1", "kill server3", "bob pub room again")
        see(browser, "#verdict.doubt", "Writes that wait for a majority: 1")


def long_the_verdict_names_the_user_of_the_chat():
    with Live("5b-a-confirmed-post-is-lost") as live:
        browser = visit(live.address)
        while live.until()["step"] < 4:
            live.do("next")
        see(browser, "#verdict", "ana got OK")
        browser.picture("live-chat")


def long_a_late_vote_is_not_reported_over_the_next_question():
    with Live(FIRST) as live:
        live.do("ask x at node3")
        browser = visit(live.class_address, 390, 844)
        see(browser, "#asked", "x be at node3")
        browser.run("""const send = fetch;
               const gate = new Promise((open) => (window.openGate = open));
               window.fetch = async (path, options) => {
                 if (path.startsWith('vote')) await gate;
                 return send(path, options);
               }""")
        browser.click(".answer")
        live.do("next")
        browser.run("openGate()")
        see(browser, "#notice", "closed before your vote arrived")
        browser.picture("live-late-vote")

        live.do("ask x at node2")
        see(browser, "#asked", "x be at node2")
        assert text_of(browser, "#notice") == ""
        browser.picture("live-next-question")


# ---- a class leaves the script ----


def long_the_messages_that_die_with_a_node_are_lost():
    with Live(FIRST) as live:
        browser = visit(live.address)
        live.do("kill node3", "let all")
        see(browser, "#verdict", "Down, and not compared: node3.")
        live.do("start node3", "flow")
        see(browser, "#verdict.bad", "Violated: delivery, convergence")
        see(browser, "#verdict", "node3 was killed")
        assert text_of(browser, ".value b") == "x = 2|x = 2|x = –"
        browser.picture("live-restart")


def long_a_later_write_does_not_hide_the_messages_that_died_with_a_node():
    with Live(FIRST) as live:
        browser = visit(live.address)
        live.do("kill node3", "start node3", "let all", "node1 SET x 3", "let all")
        see(browser, ".value b", "x = 3|x = 3|x = 3")
        live.until(lambda state: state["settled"])
        see(browser, "#verdict.bad", "Violated: delivery")
        see(browser, "#verdict", "node3 never delivered")
        browser.picture("live-overwritten")

        # The guarantee binds only nodes that run, so the judge no longer blames node3.
        live.do("kill node3")
        see(browser, "#verdict.bad", "Violated earlier: delivery")
        browser.picture("live-earlier")


def long_each_instance_of_a_busy_paxos_is_decided():
    with Live("paxos") as live:
        browser = visit(live.address)
        state = live.do("flow", *(f"proposer-1 SET x {value}" for value in range(1, 25)))
        decided = sorted((item["number"], item["text"]) for item in state["decided"])
        assert decided == [(number, f"x = {number}") for number in range(1, 25)]
        see(browser, "h3.decided", "#21 is decided|#22 is decided|#23 is decided|#24 is decided")
        see(browser, "#verdict.good", "#24")
        assert clipped(browser, ".slot .text") == []
        browser.picture("live-instances")


def long_writes_wait_for_a_majority_and_a_repeated_one_is_named():
    with Live("paxos") as live:
        browser = visit(live.address)
        live.do("flow", "proposer-1 SET x 1", "proposer-1 SET x 1")
        see(browser, "#verdict.good", "#2")
        assert "again" not in text_of(browser, "#verdict"), "two equal writes are no repeat"

        live.do("kill acceptor-2", "kill acceptor-3", *(f"proposer-1 SET {key} 2" for key in "abcd"))
        see(browser, "#verdict.doubt", "Writes that wait for a majority: 4")
        see(browser, "#verdict", "can reach 1 of the 3 acceptors, and needs 2")
        browser.picture("live-no-majority")
        live.do("start acceptor-2", "start acceptor-3")
        see(browser, "#verdict.good", "Decided")


def long_a_write_that_is_decided_twice_takes_effect_once():
    with Live("paxos") as live:
        browser = visit(live.address)
        live.do("flow", "proposer-1 SET x 1")
        live.until(lambda state: state["requests"][-1]["status"] == "ok")
        (leader,) = (card["name"] for card in live.state()["cards"] if card["leads"])
        live.do("hold accepted", f"{leader} SET x 2")
        see(browser, "#verdict.good", "#2")
        live.do(f"kill {leader}", f"start {leader}", "flow")  # the client gets no answer, and retries
        see(browser, "#verdict.good", "a retry repeats x = 2 in #3")
        assert texts(live.state(), "delivered")[-1] == ["x = 1", "x = 2"]
        assert clipped(browser, "#verdict, #verdict p") == []
        browser.picture("live-repeat")


def long_a_restarted_learner_keeps_its_count_and_all_its_keys():
    with Live("paxos") as live:
        browser = visit(live.address)
        live.do("flow", *(f"proposer-1 SET {key} {value}" for value, key in enumerate("xxxabcd", 1)))
        wait_until(lambda: learner_is_saved(live), "the learner saves its state")
        live.do("proposer-1 SET d 8")
        see(browser, ".learner .row:last-child", "d = 88th")
        assert text_of(browser, ".learner .value b") == "a = 4|b = 5|c = 6|d = 8"
        see(browser, ".learner .state .more", "+1")
        browser.picture("live-learner")
        assert clipped(browser, ".learner .value b") == []

        browser.click(".learner .state .more")
        see(browser, "#menu", "a = 4, b = 5, c = 6, d = 8, x = 3")
        browser.picture("live-all-keys")


def learner_is_saved(live):
    """Restarts the learner. Returns true if it has found a state on its disk."""
    state = live.do("kill learner-1", "start learner-1")
    return any(item["kind"] == "recovered" for item in state["cards"][5]["delivered"])


def long_no_answer_is_marked_while_a_write_can_arrive():
    for name, actions, reason, last_writes in (
        ("sequencer", ["kill sequencer"], "sequencer is down.", ["x = 10", "x = 20"]),
        ("partition", ["flow", "cut node3", "node1 SET x 30"], "The network is partitioned.", ["x = 30"]),
    ):
        with Live("3-a-sequencer", AMQP_URL=shared_broker().url) as live:
            browser = visit(live.address)
            live.do(*actions, "ask x at node3")
            see(browser, "#asked", "x be at node3")
            browser.keys(" ")
            see(browser, "#voted", "x can still change")
            see(browser, "[data-name=node3] .obstacle", reason)
            assert text_of(browser, ".right") == ""
            browser.picture(f"live-question-{name}")

            live.do("flow")
            live.until(lambda state: state["settled"])
            see(browser, "[data-name=node3] .obstacle", reason)
            browser.click("[data-name=node3] .obstacle button")
            state = live.until(lambda state: "right" in state["question"])
            (final,) = texts(state, "values")[2]
            assert final in last_writes
            see(browser, ".right", f"✓ {final}")


def long_a_backup_without_a_post_is_not_shown_as_good():
    with Live("parte5") as live:
        browser = visit(live.address)
        state = live.do("flow", "ana login", "ana create sala")
        primary, backup = (
            next(c["name"] for c in state["cards"] if c["leads"] == leads) for leads in (True, False)
        )
        live.do(f"cut {backup}", f"at {primary} ana pub sala oi")
        see(browser, f"[data-name={primary}]", "1 post")
        assert text_of(browser, "#verdict.good") == ""
        browser.picture("live-backup")
        live.do("heal")
        see(browser, "#verdict.good", "Checked")


# Tier: submission
def long_a_restarted_node_says_what_it_waits_for():
    with Live("3-a-sequencer", AMQP_URL=shared_broker().url) as live:
        browser = visit(live.address)
        see(browser, "#title", "1/5")
        assert "sequencer" in text_of(browser, "#title")
        while live.until()["step"] < 3:
            live.do("next")
        # The sequencer answers a node's second request. It may have heard the first at the group's start.
        live.do("kill sequencer", "start sequencer")
        live.do("kill node3", "start node3")
        live.until(lambda state: texts(state, "transit")[2] == ["x = 20"])
        live.do("let all")
        see(browser, "#verdict.doubt", "A write has not reached node3 yet")
        see(browser, "[data-name=node3] .obstacle", "The hold has stopped its timer.")
        browser.picture("live-timer")

        browser.click(".obstacle button")
        see(browser, "#verdict.good", "Checked")
        assert text_of(browser, ".node .value b") == "x = 10|x = 10|x = 10"
        for _ in ("en", "pt"):
            assert clipped(browser, ".row .text") == []
            browser.keys("l")
        browser.picture("live-recovered")


def clipped(browser, selector):
    """Returns the texts of those elements that do not show all of theirs."""
    return browser.run(
        """return [...document.querySelectorAll(arguments[0])]
               .filter((each) => each.scrollWidth > each.clientWidth
                              || each.scrollHeight > each.clientHeight + 1)
               .map((each) => each.textContent)""",
        selector,
    )


def long_the_rows_of_a_take_over_fit_a_projector():
    with Live("paxos-take-over") as live:
        browser = visit(live.address)
        while live.until()["step"] < 4:
            live.do("next")
        see(browser, ".row .text", "(1.1)")
        for language in ("en", "pt"):
            browser.picture(f"live-take-over-{language}")
            assert clipped(browser, ".row .text") == []
            browser.keys("l")


def long_every_question_of_the_scenes_fits_a_projector():
    scenes = "".join(path.read_text(encoding="utf-8") for path in bundled_scenes())
    questions = re.findall(r"^ *ask .*\n(?: *answer .*\n)+", scenes, flags=re.M)
    assert any("metade da ida e volta" in question for question in questions)
    with scratch_folder() as folder:
        scene = Path(folder, "questions.scene")
        scene.write_text("title t\npart parte1\n" + "".join(f"step s\n{each}" for each in questions), "utf-8")
        with Live(str(scene)) as live:
            browser = visit(live.address)
            state = live.until(lambda state: "question" in state)
            while "question" in state:
                for language in ("en", "pt"):
                    see(browser, "#asked", state["question"]["text"][language])
                    assert clipped(browser, "#asked, .answer") == []
                    if "metade da ida e volta" in text_of(browser, "#asked") and state["next"] == "answer":
                        browser.picture("live-long-question")
                    browser.keys("l")
                state = live.do("next")
            assert state["step"] == len(questions)


# ---- the saved page ----

SHOWN = "#sentence, #cards .text, #cards .value, #verdict"


def long_the_saved_page_matches_the_projector():
    with Live(FIRST, "1b-a-lost-datagram") as live:
        question = live.do("next", "next")["question"]
        for voter, answer in enumerate((0, 1, 1)):
            reply = live.ask("POST", f"/vote?question={question['id']}&voter={voter}&answer={answer}")
            assert reply[0] == 200

        live.do("next", "next", "next")
        browser = visit(live.address)
        see(browser, "#verdict", "Violated")
        projected = text_of(browser, SHOWN)
        browser.keys("v")
        see(browser, "#diagram", "x = 2")

        diagram = text_of(browser, "#diagram")
        live.ask("POST", f"/do?key={live.key}", "scene 1")
        live.until(lambda state: state["scene"] == 1 and state["step"] == 1)
        live.stop()

        expected = ["1-two-writers", "1-two-writers.html", "1b-a-lost-datagram"]
        assert sorted(os.listdir(live.folder)) == expected
        assert lab("compare", f"{live.folder}/1-two-writers")[0] == 1

        with open(f"{live.folder}/1-two-writers.html", encoding="utf-8") as file:
            page = file.read()
        assert not any(secret in page for secret in (live.key, live.folder, ROOT, live.class_address[7:-1]))

        browser = visit("about:blank", 390, 844)
        browser.requests()
        browser.send("url", url=f"file://{live.folder}/1-two-writers.html")
        browser.keys("  ")
        see(browser, "#asked", "What will x be at node3")
        assert text_of(browser, ".count, .right") == ""
        assert browser.run("return document.documentElement.scrollWidth") <= 390

        browser.click(".answer:last-child")
        browser.keys("  ")
        see(browser, ".right", "✓ x = 1")
        assert (text_of(browser, ".count"), text_of(browser, ".mine span")) == ("1|2", "x = 2")

        browser.keys(" ")
        assert text_of(browser, SHOWN) == projected
        browser.keys("v")
        assert text_of(browser, "#diagram") == diagram

        browser.keys("l")
        see(browser, "#sentence", "Nenhuma mensagem se perdeu")
        browser.keys("l")
        assert browser.requests() == [] and browser.errors() == []


def long_a_rehearsal_saves_a_page_that_prints_one_step_on_a_sheet():
    with tempfile.TemporaryDirectory() as folder:
        assert lab("live", "--play", "--save", folder, "--out", f"{folder}/logs", "raft-election")[0] == 0
        browser = visit(f"file://{folder}/raft-election.html")
        paper = base64.b64decode(browser.devtools("Page.printToPDF")["data"])
        assert len(re.findall(rb"/Type /Page\b", paper)) == 9 + 1  # the steps, and the answers

        with open(f"{folder}/raft-election.html", encoding="utf-8") as file:
            assert "def on_message" not in file.read()

        text = "</script><img src=x>"
        scene = f"title {text}\npart parte1\nstep {text}\nnode1 SET x {text}"
        assert with_scene(scene, "--play", "--save", folder)[0] == 0

        browser = visit(f"file://{folder}/a.html")
        see(browser, "#sentence", text)
        assert browser.run("return document.images.length") == 0 and browser.errors() == []


def long_a_log_that_only_lacks_room_for_its_padding_shows_all_rows():
    """That happens in a narrow range of heights, which depends on the font."""
    with tempfile.TemporaryDirectory() as folder:
        assert lab("live", "--play", "--save", folder, "--out", f"{folder}/logs", "raft-figure-8")[0] == 0
        for height in range(664, 696, 4):
            browser = visit(f"file://{folder}/raft-figure-8.html", 1280, height)
            browser.keys(3 * PAGE_DOWN)
            see(browser, "#title", "4/")
            assert browser.errors() == [], height


def long_the_report_draws_the_protocol_messages():
    with tempfile.TemporaryDirectory() as folder:
        assert lab("live", "--play", "--out", f"{folder}/logs", "paxos-take-over")[0] == 0
        assert lab("report", f"{folder}/logs", "--out", f"{folder}/report.html")[0] == 0
        browser = visit(f"file://{folder}/report.html")
        for text in ("prepare 1.1", "promise 2.2 #1 x = 1 (1.1)", "accept 2.2 #2 x = 2", "is killed"):
            see(browser, "#sequence .picture", text)


# No sanitizer: other tests reach the same code in C.
if __name__ == "__main__":
    main(sys.modules[__name__], shares=2)
