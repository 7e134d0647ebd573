"""Plays the page's lesson. The caller decides when the lesson makes its own next move."""

STEPS = range(1, 6)  # those that share the visitor's choices
TAKEOVER = 6

# A node, and the write that it gets: 1 is x = A, and 2 is x = B. Only node3 gets x = B first.
ARRIVALS = ((1, 1), (3, 2), (2, 1), (1, 2), (3, 1), (2, 2))

# The lesson has one timer at a time, and `ownMove` fires it. The course's page may clear one of its own.
HOLD_THE_TIMER = """
    let pending = null;
    window.setTimeout = (fire, pause) => (pending = { fire, pause });
    window.clearTimeout = (timer) => (pending = timer === pending ? null : pending);
    window.nextPause = () => pending?.pause;
    window.ownMove = () => {
        const { fire } = pending;
        pending = null;
        fire();
    };
    window.isBusy = () => document.getElementById("lesson-stage").ariaBusy === "true";
    window.settle = () => { while (isBusy()) ownMove(); };
"""


class Lesson:
    def __init__(self, page, language="en"):
        self.page = page
        self.run = page.browser.run

        def prepare():
            page.speak(language)
            self.run(HOLD_THE_TIMER)

        page.show_lesson(prepare)
        self.go(1)

    def reload(self):
        self.page.browser.send("refresh")
        self.run("for (let id = setTimeout(() => {}); id > 0; id--) clearTimeout(id);" + HOLD_THE_TIMER)

    def go(self, step):
        self.page.press(f"#lesson-steps button:nth-child({step})")

    def press(self, button):
        """The buttons are main, pause, again, undo, reset and code."""
        self.page.press(f"#lesson-buttons .{button}")

    def click(self, selector):
        """With the mouse, which also moves the focus. Browser.click would wait for a timer."""
        browser = self.page.browser
        browser.send(f"element/{browser.find(selector)}/click")

    def deliver(self, node, value):
        self.page.press(f"#lesson [data-door=node{node}] .place:has(.tone{value})")

    def deliver_on(self, sender, receiver):
        self.page.press(f"#lesson [data-seat='node{sender}>node{receiver}'] .place:not([aria-disabled])")

    def own_moves(self):
        """Yields the pause before each move that the lesson makes by itself."""
        while self.run("return isBusy()"):
            yield self.run("return nextPause()")
            self.run("ownMove()")

    def settle(self):
        self.run("settle()")

    def deliver_all(self):
        self.run("""const find = () => document.querySelector("#lesson .place:not([aria-disabled])");
            for (settle(); find(); settle()) find().click()""")

    def values(self, key="x"):
        """The letter of each replica."""
        texts = self.page.texts("#lesson .column > .card .value")
        return "".join(text[-1] for text in texts if text.startswith(key))

    def outlined(self):
        """For each outline, the numbers of the nodes whose cards lie inside it."""
        return self.run("""const boxes = (selector) => [...document.querySelectorAll(`#lesson ${selector}`)]
                .map((each) => [each.classList[1], each.getBoundingClientRect()]);
            const isInside = (a, b) =>
                a.left > b.left && a.right < b.right && a.top > b.top && a.bottom < b.bottom;
            return Object.fromEntries(boxes(".outline").map(([name, outline]) => [
                name,
                boxes(".column > .card").flatMap(([, card], i) => (isInside(card, outline) ? [i + 1] : [])),
            ]))""")

    def verdict(self):
        return self.page.text("#lesson-verdict b")

    def count(self):
        return int(self.page.text("#lesson-meter b"))
