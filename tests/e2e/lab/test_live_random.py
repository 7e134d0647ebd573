#!/usr/bin/python3
"""A teacher acts at random in parts 1 to 4, and the state of the page must stay true.

SEEDS=N plays N sequences in each part."""

import json
import os
import random
import sys

from live import Live
from ordem import lab
from rabbitmq import shared_broker
from tap import main

PARTS = ("parte1", "parte2", "parte3", "parte4")
NODES = ("node1", "node2", "node3")
KEYS = ("x", "y")
ACTIONS = 14  # in one sequence
TITLES = {"fifo": "FIFO per sender", "gap_free_seq": "gap-free seq"}  # the others only lack the "_"


def stores_of(state):
    """Returns the store of each running replica, such as {"node1": {"x": "x = 1"}}."""
    replicas = [card for card in state["cards"] if card["name"] in NODES and card["state"] == "up"]
    return {card["name"]: {item["name"]: item["text"] for item in card["values"]} for card in replicas}


def messages_of(state):
    return [message for card in state["cards"] for message in card["transit"]]


def is_at_rest(state):
    has_open_request = any(request["status"] == "waiting" for request in state["requests"])
    return not (has_open_request or messages_of(state) or any(card["behind"] for card in state["cards"]))


class Teacher:
    """Performs actions, and checks the page after each."""

    def __init__(self, live, part, seed):
        self.live, self.part = live, part
        self.chance = random.Random(f"{part}/{seed}")
        self.state = live.until(lambda state: state.get("settled"))
        self.actions = []
        self.marked = []  # (node, key, answer) for each marked answer that must be the final value

    def do(self, action):
        self.actions.append(action)
        self.live.do(action)
        self.state = self.live.until(lambda state: state["settled"])
        self.forget_answers(action.split())
        self.note_answer()

        stores = list(stores_of(self.state).values())
        is_explained = self.state["verdict"]["en"]["violated"] or not is_at_rest(self.state)
        assert is_explained or all(store == stores[0] for store in stores), stores

    def forget_answers(self, words):
        """A later write changes a key. So does a later kill in parts 1 and 2, which have no recovery."""
        if words[1:2] == ["SET"]:
            self.marked = [each for each in self.marked if each[1] != words[2]]
        if words[0] == "kill" and self.part in ("parte1", "parte2"):
            self.marked = [each for each in self.marked if each[0] != words[1]]

    def note_answer(self):
        question = self.state.get("question", {})
        if "right" in question:
            node = self.state["cards"][question["card"]]["name"]
            self.marked.append((node, question["key"], question["answers"][question["right"]]["en"]))

    def ask(self, node, key):
        self.do(f"ask {key} at {node}")
        self.do("next")

    def choose_action(self):
        cards, choice = self.state["cards"], self.chance.choice
        card = choice(cards)
        writer = "node1" if self.part == "parte4" else choice(NODES)
        actions = 3 * [f"{writer} SET {choice(KEYS)} {len(self.actions)}"]
        actions += 2 * [f"{'kill' if card['state'] == 'up' else 'start'} {card['name']}"]
        actions += 2 * [f"start {each['name']}" for each in cards if each["state"] != "up"]
        actions.append("heal" if any(each["cut"] for each in cards) else f"cut {card['name']}")
        actions.append("flow" if self.state["hold"] else "hold")
        if messages_of(self.state):
            actions += ["let all", *(f"let @{choice(messages_of(self.state))['id']}" for _ in range(3))]
        return choice(actions)

    def improvise(self):
        for _ in range(ACTIONS):
            self.do(self.choose_action())
            if self.chance.random() < 0.4:
                self.ask(self.chance.choice(NODES), self.chance.choice(KEYS))

    def end_all_faults(self):
        for card in self.state["cards"]:
            if card["state"] != "up":
                self.do(f"start {card['name']}")
        self.do("heal")
        self.do("flow")
        self.live.until(lambda state: state["settled"] and is_at_rest(state))
        self.ask("node3", "x")
        assert "right" in self.state["question"], "no write can arrive, and no answer is marked"


def play(part, seed):
    with Live(part, AMQP_URL=shared_broker().url) as live:
        teacher = Teacher(live, part, seed)
        try:
            teacher.improvise()
            teacher.end_all_faults()
            stores = stores_of(teacher.state)
            for node, key, answer in teacher.marked:
                assert stores[node].get(key, f"{key} = –") == answer, (node, answer, stores)

            live.stop()
            verdicts = json.loads(lab("compare", "--json", live.folder)[1])["verdicts"]
            violated = [
                TITLES.get(name, name.replace("_", " "))
                for name, verdict in verdicts.items()
                if verdict["outcome"] == "violated"
            ]
            assert teacher.state["verdict"]["en"]["violated"] == violated, (
                teacher.state["verdict"],
                violated,
            )
        except AssertionError as error:
            raise type(error)(f"{part}, seed {seed}: {'; '.join(teacher.actions)}") from error


# Tier: submission only
def long_the_page_stays_true_in_a_few_random_classes():
    """In parts 2 to 4, these seeds ask the class while a write waits behind a fault."""
    for part, seed in zip(PARTS, (1, 4, 3, 4)):
        play(part, seed)


def long_the_page_stays_true_in_random_classes():
    for seed in range(1, 1 + int(os.environ.get("SEEDS", "8"))):
        for part in PARTS:
            play(part, seed)


if __name__ == "__main__":
    main(sys.modules[__name__])
