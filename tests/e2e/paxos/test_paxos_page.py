#!/usr/bin/python3
"""Tests the page of Paxos's client with a real cluster, in a real browser."""

import atexit
import functools
import re
import sys
import time

from browser import shared_browser
from ordem import LIMIT, wait_until
from paxos import Cluster
from tap import main

HOSTILE = '<script>window.hurt=1</script><img src=x onerror="window.hurt=1">'
WATCH_SECONDS = 20  # the client polls the members for this long after a page's last request


@functools.cache
def shared_cluster():
    """Five proposers and five acceptors, as in Docker Compose. Each test leaves all members up."""
    cluster = Cluster(proposers=5, acceptors=5, learners=2, stores=3, clients=2, USE_CLUSTER_STORE="true")
    atexit.register(cluster.__exit__)
    for client in cluster.clients:
        client.start("--timeout", str(LIMIT))  # an election may take this long
    cluster.start().leader()
    for client in cluster.clients:
        client.wait_healthy()
    return cluster


def open_page(client, width=1600, height=1000, scheme="light", language="en"):
    browser = shared_browser()
    browser.send("url", url="about:blank")
    browser.clear_logs()
    browser.resize(width, height)
    browser.scheme(scheme)
    browser.send("url", url=f"http://{client.address}/?lang={language}")
    wait_until(lambda: browser.run("return window.paxos?.ready === true"), "the page is drawn")
    return browser


def text(browser, selector):
    """Returns the visible text of an element, or "" if there is none."""
    return browser.run("return document.querySelector(arguments[0])?.innerText ?? ''", selector)


def tile(browser, name):
    """The classes and the text of a tile."""
    return browser.run(
        """const tile = document.querySelector(`.tile[data-name="${arguments[0]}"]`);
        return [[...tile.classList], tile.innerText];""",
        name,
    )


def leader_on_page(browser):
    return browser.run(
        "return [...document.querySelectorAll('.tile.leader')].map((tile) => tile.dataset.name)"
    )


def marked_leader(cluster, browser):
    """Waits until the page marks the current leader, and returns it. On a busy machine it may change."""

    def marked():
        leader = cluster.find_leader()
        return leader if leader is not None and leader_on_page(browser) == [leader.name] else None

    return wait_until(marked, lambda: f"the leader's mark: {leader_on_page(browser)}")


def fill(browser, **values):
    browser.run(
        "for (const [id, value] of Object.entries(arguments[0])) document.getElementById(id).value = value;",
        values,
    )


def answer(browser, *words):
    """Waits until the answer below the form contains all these words, and returns its text."""

    def complete():
        shown = text(browser, "#answer")
        return shown if all(word in shown for word in words) else None

    return wait_until(complete, lambda: f"{words} in {text(browser, '#answer')!r}")


def overflows(browser):
    """Returns true if the page is wider than the window."""
    return browser.run("return document.documentElement.scrollWidth > innerWidth")


def foreign_requests(browser, client):
    return [url for url in browser.requests() if not url.startswith(f"http://{client.address}/")]


def long_the_page_shows_all_members_and_the_leaders_ballot():
    cluster = shared_cluster()
    browser = open_page(cluster.clients[0])
    marked_leader(cluster, browser)
    names = browser.run("return [...document.querySelectorAll('.tile')].map((tile) => tile.dataset.name)")
    assert sorted(names) == sorted(member.name for member in cluster.all()), names

    def all_promised():
        cluster.write("x", 1)  # an acceptor that missed phase 1 promises when it accepts
        leader = marked_leader(cluster, browser)
        ballot = leader.status().get("ballot")
        shown = ballot and f"{ballot['proposalNumber']}.{ballot['proposerId']}"
        tiles = [tile(browser, acceptor.name) for acceptor in cluster.acceptors]
        return (
            shown
            and text(browser, "#leader") == f"{leader.name} leads with ballot {shown}"
            and all("promised" in classes and shown in label for classes, label in tiles)
            and browser.run("return document.querySelectorAll('.links path').length") == 5
        )

    wait_until(all_promised, "all acceptors have promised, and logged it")
    for store in cluster.stores:
        wait_until(lambda: "serves" in tile(browser, store.name)[0], "the stores serve")
    assert browser.errors() == [] and foreign_requests(browser, cluster.clients[0]) == []


def long_the_page_reports_no_failure_before_the_members_were_asked():
    browser = open_page(shared_cluster().clients[0])

    def paint(state):
        """The text and the colour of the summary, if all members are in this state."""
        return browser.run(
            """const cluster = new Cluster(() => {});
            const member = {name: "proposer-1", role: "proposer", state: arguments[0], status: null};
            cluster.update({name: "client-1", members: [member]});
            return [cluster.facts.textContent, cluster.headline.classList.contains("bad")];""",
            state,
        )

    assert paint("unknown") == ["", False]
    assert paint("down") == ["0 of 1 processes answer", True]


# Tier: submission
def long_a_value_written_on_one_page_is_read_on_another():
    cluster = shared_cluster()
    browser = open_page(cluster.clients[0])
    fill(browser, resource="greeting", value="olá")
    browser.click("#write")
    shown = answer(browser, "Decided in instance")
    instance = int(shown.split("instance ")[1].split(" ")[0].replace(",", ""))
    assert cluster.read("greeting")["value"] == "olá"
    wait_until(lambda: "SET greeting = olá" in text(browser, "#history"), "the entry in the history")

    browser = open_page(cluster.clients[1])
    fill(browser, resource="greeting")
    browser.click("#read")
    assert "Decided" not in answer(browser, "greeting = olá", "version", "The state after instance")
    assert browser.run("return document.activeElement.id") == "read"
    browser.click("#read_all")
    answer(browser, '"greeting": "olá"')
    fill(browser, resource="nothing here")
    browser.click("#read")
    answer(browser, "nothing here has no value")
    browser.click("#stale")
    fill(browser, resource="greeting")

    def reads_stale():  # a stale read may miss the write, so this is retried
        browser.click("#read")
        wait_until(
            lambda: browser.run("return document.querySelector('#answer .told') !== null"), "an answer"
        )
        shown = text(browser, "#answer")
        return "greeting = olá" in shown and "old" in shown

    wait_until(reads_stale, lambda: f"a stale read that shows the write: {text(browser, '#answer')!r}")

    def learner_shows():  # the page shows the learner only after polling it
        _, label, figures = tile(browser, "learner-1")[1].partition("delivered\n")
        return label and int(figures.split("\n")[0].replace(",", "")) >= instance

    wait_until(learner_shows, "the learner's tile is updated")
    assert browser.errors() == []


def long_hostile_names_and_values_are_text():
    cluster = shared_cluster()
    browser = open_page(cluster.clients[0])
    fill(browser, resource=HOSTILE, value=HOSTILE)
    browser.click("#write")
    answer(browser, "Decided in instance")
    browser.click("#read")
    answer(browser, f"{HOSTILE} = {HOSTILE}")
    browser.click("#read_all")
    answer(browser, "onerror")
    wait_until(lambda: HOSTILE in text(browser, "#history"), "the entry in the history")

    cluster.clients[0].post("/operation", {"operation": HOSTILE, "resource": HOSTILE})
    wait_until(lambda: f"{HOSTILE} {HOSTILE}" in text(browser, "#history"), "the refusal, too")
    assert browser.run("return window.hurt ?? null") is None
    assert browser.run("return document.querySelectorAll('main img, main script').length") == 0
    assert browser.errors() == []

    fill(browser, resource="x" * 5000, value="1")
    browser.click("#write")
    answer(browser, "Not done")
    assert not overflows(browser)
    cluster.write(HOSTILE, "gone")


def long_the_page_shows_a_dead_leader_and_its_successor():
    cluster = shared_cluster()
    browser = open_page(cluster.clients[0])
    old = marked_leader(cluster, browser)
    browser.run("""const change = document.getElementById("change");
        window.changes = [];
        new MutationObserver(() => window.changes.push(change.textContent)).observe(change,
            {childList: true, characterData: true, subtree: true});""")
    old.kill()
    wait_until(lambda: "down" in tile(browser, old.name)[0], "the old leader's tile to show down")
    assert "down" in tile(browser, old.name)[1]

    new = marked_leader(cluster, browser)
    assert new is not old
    wait_until(
        lambda: any(" leads since " in change for change in browser.run("return window.changes")),
        "the change is reported",
    )

    fill(browser, resource="after", value="the fall")
    browser.click("#write")
    answer(browser, "Decided in instance")
    browser.picture("paxos-leader-killed")
    old.start().wait_healthy()
    wait_until(lambda: "up" in tile(browser, old.name)[0], "the old leader's tile to show up")

    acceptors = cluster.acceptors[:3]
    for acceptor in acceptors:
        acceptor.kill()
    wait_until(lambda: all("down" in tile(browser, a.name)[0] for a in acceptors), "three acceptors are dead")
    wait_until(
        lambda: leader_on_page(browser) == []
        and "last leader" in text(browser, "#change")
        and text(browser, "#leader") == "No leader. Acceptors that answer: 2 of 5. A majority needs 3.",
        lambda: f"no proposer leads without a majority: {text(browser, '#leader')}",
    )

    browser.picture("paxos-no-majority")
    for acceptor in acceptors:
        acceptor.start().wait_healthy()
    wait_until(
        lambda: all("up" in tile(browser, a.name)[0] for a in acceptors), "the acceptors' tiles to show up"
    )
    cluster.leader()


def small_cluster(timeout_seconds):
    cluster = Cluster(proposers=1, acceptors=1, learners=1, clients=1)
    cluster.clients[0].start("--timeout", str(timeout_seconds))
    return cluster


def long_a_write_without_an_answer_has_an_unknown_outcome():
    with small_cluster(3) as cluster:
        cluster.start().leader()
        browser = open_page(cluster.clients[0])
        cluster.proposers[0].pause()  # the kernel still takes the request
        browser.click("#write")
        assert "not" not in answer(browser, "Outcome unknown", "may have taken effect")
        assert browser.run("return document.activeElement.id") == "write"
        wait_until(lambda: "Outcome unknown" in text(browser, "#history"), "the entry in the history")
        browser.picture("paxos-unknown")

        cluster.proposers[0].kill()
        browser.click("#write")
        answer(browser, "Not done", "nothing was written", "Cause: ")
        wait_until(
            lambda: text(browser, "#leader") == "No leader: no proposer answers",
            lambda: text(browser, "#leader"),
        )
        assert text(browser, "#change") == "The last leader that this page saw was proposer-1"
        browser.picture("paxos-no-proposer")

        cluster.start()
        wait_until(
            lambda: "proposer-1 leads again" in text(browser, "#change"), lambda: text(browser, "#change")
        )


def shown_changes(browser):
    """Returns a function that lists all texts that the headline and the line below it get from now on."""
    browser.run("""window.shown = new Set();
        const look = () => ["leader", "change"].map((id) => shown.add(document.getElementById(id).innerText));
        const lines = document.querySelector(".now");
        new MutationObserver(look).observe(lines, {childList: true, subtree: true});""")
    return lambda: browser.run("return [...shown]")


def long_a_page_that_returns_shows_no_old_leader_and_the_time_of_the_election():
    with Cluster(proposers=2, acceptors=1, learners=1, clients=1) as cluster:
        cluster.start().leader()
        client = cluster.clients[0].wait_healthy()
        browser = open_page(client)
        old = marked_leader(cluster, browser)
        browser.run("Object.defineProperty(document, 'hidden', {value: true, configurable: true})")
        time.sleep(WATCH_SECONDS + 2)  # any request for /cluster would prolong the client's polling
        old.kill()
        new = cluster.leader()
        time.sleep(2)  # so that the page returns in another second

        members = {member["name"]: member for member in client.get("/cluster")[1]["members"]}
        assert members[old.name]["state"] != "up"
        browser.run("delete document.hidden; document.dispatchEvent(new Event('visibilitychange'))")

        def shows_the_election():
            since = browser.run("return formatClock(arguments[0], false)", new.status()["leadsSince"])
            return text(browser, "#change") == f"{new.name} leads since {since}; earlier, {old.name} led"

        wait_until(shows_the_election, lambda: text(browser, "#change"))
        elections = [line for line in new.get("/logs/important")[1]["logs"] if line["event"] == "elect"]
        assert elections[-1]["ts"] <= new.status()["leadsSince"]


def long_a_restart_of_the_client_is_no_change_of_leader():
    with small_cluster(3) as cluster:
        leader = cluster.start().leader()
        client = cluster.clients[0]
        browser = open_page(client)
        marked_leader(cluster, browser)
        elections = leader.get("/stats")[1]["elections"]
        shown = shown_changes(browser)

        client.kill()
        client.start().wait_healthy()
        wait_until(lambda: "Asking the processes…" in shown(), shown)
        marked_leader(cluster, browser)
        if leader.get("/stats")[1]["elections"] == elections:  # a busy machine may cause another
            assert not any(re.search("again|last leader", each) for each in shown()), shown()


def long_a_repeated_write_is_not_shown_in_the_instance_of_its_repeat():
    with Cluster(proposers=1, acceptors=3, learners=1, clients=1) as cluster:
        cluster.clients[0].start("--timeout", str(LIMIT))
        leader = cluster.start().leader()
        browser = open_page(cluster.clients[0])
        browser.run(
            "window.setTimeout = () => null; AbortSignal.timeout = () => undefined"
        )  # for a busy machine

        def repeats_a_write():
            """The write must reach the leader before that steps down."""
            for acceptor in cluster.acceptors[1:]:
                acceptor.kill()
            browser.run("document.getElementById('write').click()")
            wait_until(lambda: leader.status()["state"] != "leading", "the leader steps down")
            for acceptor in cluster.acceptors[1:]:
                acceptor.start().wait_healthy()
            answer(browser, "Decided")
            return cluster.clients[0].get("/history")[1]["operations"]["items"][-1]["result"].get("repeated")

        wait_until(repeats_a_write, "a write that is decided twice")
        assert "instance" not in answer(browser, "Decided in an earlier attempt", "only once")
        browser.run("return paxos.watch.poll()")
        assert text(browser, "#history tr:first-child .number") == "–"


def long_the_cause_of_a_failure_is_that_of_the_proposer_that_runs():
    for dead in range(3):  # the client tries them in turn, and may end at any of them
        with Cluster(proposers=3, acceptors=3, learners=1, clients=1) as cluster:
            cluster.clients[0].start("--timeout", "3")
            cluster.start().leader()
            browser = open_page(cluster.clients[0])
            for member in cluster.proposers[dead], *cluster.acceptors[1:]:
                member.kill()
            for proposer in cluster.proposers[:dead] + cluster.proposers[dead + 1 :]:
                wait_until(lambda: "cannot lead without" in proposer.screen(), "it misses the acceptors")
            browser.click("#write")
            cause = (
                "Cause: (no answer from acceptor-2, acceptor-3|no leader is known)"  # as an election begins
            )
            assert re.search(cause, answer(browser, "Not done")), text(browser, "#answer")


def long_a_failure_is_explained_in_the_readers_language():
    with small_cluster(3) as cluster:
        client = cluster.clients[0]
        cluster.start().leader()
        browser = open_page(client, language="pt")
        fill(browser, resource="")
        browser.click("#write")
        assert "must" not in answer(browser, "Não foi feito", "Causa: resource", "deve ter")

        cluster.acceptors[0].kill()
        wait_until(lambda: leader_on_page(browser) == [], "the leader steps down")
        fill(browser, resource="x")
        browser.click("#write")
        assert "attempt" not in answer(browser, "Causa: sem resposta de acceptor-1")
        browser.picture("paxos-cause")

        client.kill()
        browser.click("#write")
        answer(browser, "Resultado desconhecido", "O cliente que serve esta página não responde.")
        browser.click("#load")
        wait_until(lambda: "não responde" in text(browser, ".note.bad"), lambda: text(browser, ".note.bad"))
        browser.picture("paxos-dead-client")


def long_a_double_click_starts_one_load():
    client = shared_cluster().clients[1]
    browser = open_page(client)
    wait_until(lambda: client.status()["inFlight"] == 0, "the end of an earlier load")
    event = "new MouseEvent('click', {detail: 2, cancelable: true})"
    second_click = f"document.getElementById('load').dispatchEvent({event})"
    browser.run(f"document.getElementById('load').click(); {second_click}")
    wait_until(lambda: text(browser, "#load") == "Stop", "the button Stop")
    browser.run(second_click)
    wait_until(
        lambda: browser.run("return document.getElementById('load').ariaDisabled") is None, "an answer"
    )
    assert client.status()["running"] and text(browser, ".note.bad") == "" and browser.errors() == []
    client.post("/stop", {})


def long_the_page_starts_and_stops_a_load():
    cluster = shared_cluster()
    client = cluster.clients[1]
    browser = open_page(client)
    fill(browser, rate="200", keys="5", read_share="25", size="40")
    browser.click("#load")
    wait_until(lambda: client.status()["running"] and client.status()["done"] > 100, "a running load")

    settings = client.status()
    found = (settings["rate"], settings["keys"], settings["readShare"], settings["size"])
    assert found == (200, 5, 0.25, 40), settings

    def figures():
        lines = text(browser, "#figures").split("\n")
        return dict(zip(lines[::2], lines[1::2]))

    wait_until(lambda: int(figures().get("done", "0").replace(",", "")) > 100, "the page updates its counter")
    assert figures()["failed"] == "0" and figures()["half within"] != "–", figures()
    wait_until(lambda: text(browser, "#load") == "Stop", "the button Stop")
    wait_until(lambda: "makes load" in tile(browser, client.name)[1], "the load on the client's tile")

    browser.click("#load")
    wait_until(
        lambda: not client.status()["running"] and text(browser, "#load") == "Start", "the end of the load"
    )

    fill(browser, rate="1000000")
    browser.click("#load")
    assert not client.status()["running"], "the form must refuse values out of range"


def long_the_page_merges_and_filters_the_logs_of_all_members():
    cluster = shared_cluster()
    browser = open_page(cluster.clients[0])

    def lines():
        return text(browser, "#lines").split("\n")

    members = {member.name for member in cluster.all()}

    def polled_members():  # the client keeps 512 lines, so a quiet member may have none among them
        lines = cluster.clients[0].get("/cluster")[1]["lines"]
        return members if lines["next"] <= 512 else {line["node"] for line in lines["items"]} & members

    def shown_members():
        return set(
            browser.run("return [...document.querySelectorAll('#lines b')].map((who) => who.textContent)")
        )

    def loaded_members():
        """Returns the members whose lines the page holds. It shows only the newest of these lines."""
        shown, newest, names = browser.run("""const names = window.paxos.logs.lines.map(({node}) => node);
               const shown = [...document.querySelectorAll('#lines b')].map((name) => name.textContent);
               return [shown, names.slice(0, LINES_SHOWN), names];""")
        assert shown == newest, (shown, newest)
        return set(names)

    wait_until(lambda: loaded_members() >= polled_members(), lambda: f"lines of {members - loaded_members()}")
    times = browser.run("return window.paxos.logs.lines.map(({ts}) => ts)")
    assert times == sorted(times, reverse=True) and len(times) > 20

    browser.run(
        "const who = document.getElementById('who'); who.value = 'acceptor'; "
        "who.dispatchEvent(new Event('change'))"
    )
    assert shown_members() == {member.name for member in cluster.acceptors}

    browser.run(
        "const who = document.getElementById('who'); who.value = ''; who.dispatchEvent(new Event('change'))"
    )
    browser.type("#filter", "elect")
    assert shown_members() and shown_members() <= {member.name for member in cluster.all()}, lines()
    assert all("elect" in line for line in lines()), lines()

    browser.type("#filter", "no such words")
    assert shown_members() == set() and "No line matches" in text(browser, ".logs")


def long_a_tile_opens_the_details_of_its_member():
    cluster = shared_cluster()
    browser = open_page(cluster.clients[0])

    def shows_details():
        """A slow member needs another click. The page shows the member's last 40 lines."""
        newest = cluster.proposers[0].get("/logs/important")[1]["logs"][-1]
        when = browser.run("return formatClock(arguments[0])", newest["ts"])
        if browser.run("return document.getElementById('detail').open"):
            browser.run("document.querySelector('#detail button').click()")

        browser.click('.tile[data-name="proposer-1"]')
        wait_until(
            lambda: browser.run("return document.querySelector('#detail :is(.all, .bad)') !== null"),
            "an answer",
        )

        shown = text(browser, "#detail")
        return all(
            word in shown for word in ("firstUndecided", "acceptor-5", "closed", when, newest["event"])
        )

    wait_until(shows_details, lambda: f"its status: {text(browser, '#detail')}")
    browser.picture("paxos-detail", whole=False)
    browser.run("document.querySelector('#detail button').click()")
    assert not browser.run("return document.getElementById('detail').open")


def long_the_page_says_when_its_client_does_not_answer():
    with Cluster(0, 0, clients=1, PROPOSERS="127.0.0.1:9") as cluster:
        client = cluster.start().clients[0]
        browser = open_page(client)
        assert text(browser, ".silence") == ""

        client.kill()
        wait_until(lambda: "client-1 does not answer" in text(browser, ".silence"), "the notification")
        client.start().wait_healthy()
        wait_until(
            lambda: browser.run("return document.querySelector('.silence').hidden"),
            "the notification to disappear",
        )


# For each language: a part of the answer to a write, the title, and the language tag.
TEXTS = {
    "en": ("Decided in instance", "Paxos, as client-1 sees it", "en"),
    "pt": ("Decidido na instância", "Paxos, como client-1 o vê", "pt-BR"),
}


def cut_labels(browser):
    return browser.run("""return [...document.querySelectorAll(".tile :is(.name, .state, dl div, dt)")]
          .filter((label) => label.scrollWidth > label.clientWidth).map((label) => label.innerText);""")


def is_dark(browser):
    return browser.run("return getComputedStyle(document.body).backgroundColor") == "rgb(16, 20, 26)"


def long_the_page_fits_each_screen_language_and_theme():
    """In English and Portuguese, light and dark, on a projector, a small screen and a telephone."""
    cluster = shared_cluster()
    client = cluster.clients[0]
    client.post("/start", {"rate": 10})
    for name, width, height, scheme, language in (
        ("projector-light", 1920, 1080, "light", "en"),
        ("small-projector-light", 1280, 720, "light", "en"),
        ("laptop-light", 1366, 768, "light", "pt"),
        ("laptop-dark", 1024, 768, "dark", "pt"),
        ("telephone-light", 390, 844, "light", "pt"),
    ):
        browser = open_page(client, width, height, scheme, language)
        wait_until(lambda: len(leader_on_page(browser)) == 1, "the leader is marked")
        fill(browser, resource="sala", value="B-12")
        browser.click("#write")
        decided, title, tag = TEXTS[language]
        answer(browser, decided)
        assert text(browser, "h1") == title
        assert browser.run("return document.documentElement.lang") == tag
        assert not overflows(browser), f"{name}: the page is wider than the window"
        assert cut_labels(browser) == [], name
        assert is_dark(browser) == (scheme == "dark"), name

        browser.picture(f"paxos-{name}")
        browser.click("#theme")
        assert is_dark(browser) != (scheme == "dark"), "the button must switch the theme"
        assert browser.errors() == [] and foreign_requests(browser, client) == []
    client.post("/stop", {})


def long_every_text_is_there_in_both_languages():
    browser = open_page(shared_cluster().clients[0])
    words = browser.run("return Object.entries(WORDS)")
    assert len(words) > 50

    for name, texts in words:
        assert len(texts) == 2 and all(texts), name
        english, portuguese = (set(re.findall(r"\{..", each)) for each in texts)
        assert english == portuguese, f"the texts of {name} have different placeholders"

    source = browser.run("return fetch('page.js').then((reply) => reply.text())")
    code = source.partition("function chooseLanguage")[2]  # the script after the table of texts
    for name, _ in words:
        literal = [f'"{name}"', f" {name}: ", f"figures.{name} "]
        # The script also builds names, as in `from_${from}` and `${role}_does`.
        composed = [f"`{name.split('_')[0]}_${{", f"}}_{name.split('_')[-1]}`"]
        assert any(form in code for form in literal + composed), f"the page never uses the text {name}"


# No sanitizer: other tests reach the same code in C.
if __name__ == "__main__":
    main(sys.modules[__name__])
