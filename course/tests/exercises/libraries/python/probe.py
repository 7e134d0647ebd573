"""Uses each part of the library. A timer's name selects the mistake that is marked with it."""

import sys
import threading
import time

import tally

from ordem import Node


class Probe(Node):
    def on_start(self):
        fields = {"id": self.id, "others": self.others, "given": self.given, "restarted": self.restarted}
        self.output({"type": "started", **fields, "saved": self.load("saved", [])})

    def on_request(self, body):
        tally.count += 1
        self.output({"type": "count", "count": tally.count})

    def on_message(self, sender, body):
        self.save("saved", body["entries"])
        self.send(sender, {**body, "entries": self.load("saved")})
        self.set_timer("once", 5)
        self.set_timer("random", 5, 10)
        self.cancel_timer("once")
        print("olá", body["text"])
        print("no newline", end="", file=sys.stderr)

    def on_timer(self, name):
        if name == "exception":
            tally.fail()
        elif name == "sleep":
            time.sleep(1)  # sleep
        elif name == "thread":
            threading.Thread(target=print).start()  # thread
        elif name == "exit":
            sys.exit()  # exit
        elif name == "no-node":
            self.send("node9", {"type": "hello"})  # no-node
        elif name == "no-type":
            self.output({"kind": "hello"})  # no-type
        elif name == "no-json":
            self.save("saved", lambda: 1)  # no-json
        elif name == "bad-time":
            self.set_timer("late", 10, 5)  # bad-time
        while name == "flood":
            self.send("node1", {"type": "hello"})  # flood
        while name == "stuck":
            tally.count += 1
