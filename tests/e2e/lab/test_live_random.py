#!/usr/bin/python3
"""A teacher acts at random in each system, and the state of the page must stay true.

SEEDS=N plays N sequences in each system, and SYSTEMS="paxos majority" selects systems."""

import json
import os
import random
import sys
from collections import Counter

from live import Live, chat_scene, texts, votes_in_logs
from ordem import lab, scratch_folder
from rabbitmq import shared_broker
from tap import main

PARTS = ("parte1", "parte2", "parte3", "parte4")
NODES = ("node1", "node2", "node3")
KEYS = ("x", "y")
ACTIONS = 14  # in one sequence
TITLES = {  # the others only lack the "_"
    "fifo": "FIFO per sender",
    "gap_free_seq": "gap-free seq",
    "kept": "nothing acknowledged lost",
    "one_primary": "one primary at a time",
}


def stores_of(state):
    """Returns the store of each running replica, such as {"node1": {"x": "x = 1"}}.

    A chat's store has its posts."""
    places = {"server": "delivered", **dict.fromkeys(("node", "leader", "follower", "learner"), "values")}
    replicas = [card for card in state["cards"] if card["role"] in places and card["state"] == "up"]
    return {
        card["name"]: {item["name"]: item["text"] for item in card[places[card["role"]]]} for card in replicas
    }


def stores_agree(state):
    stores = list(stores_of(state).values())
    return all(store == stores[0] for store in stores)


def is_red(state):
    return bool(state["verdict"]["en"]["violated"]) or "earlier" in state["verdict"]["en"]


def messages_of(state):
    return [message for card in state["cards"] for message in card["transit"]]


def is_at_rest(state):
    has_open_request = any(request["status"] == "waiting" for request in state["requests"])
    return not (has_open_request or messages_of(state) or any(card["behind"] for card in state["cards"]))


class Teacher:
    """Performs actions in parts 1 to 4, and checks the page after each."""

    replicas = NODES  # the processes about which the class is asked

    def __init__(self, live, part, seed):
        self.live, self.part, self.seed = live, part, seed
        self.chance = random.Random(f"{part}/{seed}")
        self.state = live.until(lambda state: state.get("settled"))
        self.actions = []
        self.marked = []  # (node, key, answer) for each marked answer that must be the final value

    def do(self, action):
        was_red = is_red(self.state)
        self.actions.append(action)
        self.live.do(action)
        self.state = self.live.until(lambda state: state["settled"])
        self.forget_answers(action.split())
        self.note_answer()
        assert is_red(self.state) or not was_red, "a red verdict has turned green"
        self.check_page()

    def check_page(self):
        is_explained = self.state["verdict"]["en"]["violated"] or not is_at_rest(self.state)
        assert is_explained or stores_agree(self.state), stores_of(self.state)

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

    def choose_own_actions(self):
        """The actions that depend on the system. One that is listed more often is more likely."""
        writer = "node1" if self.part == "parte4" else self.chance.choice(NODES)
        return 3 * [f"{writer} SET {self.chance.choice(KEYS)} {len(self.actions)}"]

    def choose_action(self):
        cards, choice = self.state["cards"], self.chance.choice
        card = choice(cards)
        actions = self.choose_own_actions()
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
            if self.replicas and self.chance.random() < 0.4:
                self.ask(self.chance.choice(self.replicas), self.chance.choice(KEYS))

    def end_all_faults(self):
        for card in self.state["cards"]:
            if card["state"] != "up":
                self.do(f"start {card['name']}")
        self.do("heal")
        self.do("flow")
        self.state = self.live.until(lambda state: state["settled"] and is_at_rest(state))

    def check_end(self):
        self.ask(self.replicas[-1], "x")
        assert "right" in self.state["question"], "no write can arrive, and no answer is marked"
        stores = stores_of(self.state)
        for node, key, answer in self.marked:
            assert stores[node].get(key, f"{key} = –") == answer, (node, answer, stores)

    def check_logs(self):
        """Compares the last page with the logs of the stopped processes."""
        verdicts = json.loads(lab("compare", "--json", self.live.folder)[1])["verdicts"]
        violated = [
            TITLES.get(name, name.replace("_", " "))
            for name, verdict in verdicts.items()
            if verdict["outcome"] == "violated"
        ]
        assert self.state["verdict"]["en"]["violated"] == violated, (self.state["verdict"], violated)


class PaxosTeacher(Teacher):
    replicas = ("learner-1",)

    def improvise(self):
        self.do("flow" if self.seed % 2 else "time proposer-1")
        self.do("proposer-1 SET x first")
        self.do("let all")
        super().improvise()

    def choose_own_actions(self):
        proposer = self.chance.choice(self.state["cards"][:2])
        actions = 4 * [f"{proposer['name']} SET {self.chance.choice(KEYS)} {len(self.actions)}"]
        if self.state["hold"] and proposer["state"] == "up":
            actions += 2 * [f"time {proposer['name']}"]
        return actions

    def check_page(self):
        assert not is_red(self.state), self.state["verdict"]

    def check_end(self):
        super().check_end()
        store = stores_of(self.state)["learner-1"]
        for key in KEYS:
            self.do(f"proposer-1 GET {key}")
            value = self.state["requests"][-1].get("read")
            assert store.get(key) == (value and f"{key} = {value}"), (key, value, store)

    def check_logs(self):
        super().check_logs()
        votes = votes_in_logs(self.live.folder)
        counts = Counter(vote for own in votes.values() for vote in set(own))
        decided = {instance for (instance, _), count in counts.items() if count >= 2}
        assert sorted(item["number"] for item in self.state["decided"]) == sorted(decided), self.state[
            "decided"
        ]
        for card in self.state["cards"][2:5]:
            shown = {fact["number"]: fact["label"] for fact in card["facts"] if fact["kind"] == "accepted"}
            assert shown == dict(votes[card["name"]]), card["name"]


class ChatTeacher(Teacher):
    """Its `part` is the chat's QUORUM."""

    replicas = ()

    def improvise(self):
        self.do("flow" if self.seed % 2 else "hold")
        super().improvise()

    def choose_own_actions(self):
        post = f"{self.chance.choice(('ana', 'bob'))} pub room post {len(self.actions)}"
        server = self.chance.choice(self.state["cards"])["name"]
        return 2 * [post, f"at {server} {post}"]

    def check_page(self):
        assert self.part == "none" or not is_red(self.state), self.state["verdict"]

    def check_end(self):
        """The last post shows that the servers have agreed on one primary."""
        self.live.until(lambda state: sum(card["leads"] for card in state["cards"]) == 1)
        self.do("ana pub room last")
        self.state = self.live.until(
            lambda state: state["settled"]
            and stores_agree(state)
            and all("last" in posts for posts in texts(state, "delivered"))
        )
        posts = texts(self.state, "delivered")[0]
        requests = [each for each in self.state["requests"] if each["kind"] == "publish"]
        lost = [each["text"] for each in requests if each["status"] == "ok" and each["text"] not in posts]
        violated = self.state["verdict"]["en"]["violated"]
        assert bool(lost) == ("nothing acknowledged lost" in violated), (lost, violated)
        assert violated or not is_red(self.state), self.state["verdict"]


TEACHERS = {
    **dict.fromkeys(PARTS, Teacher),
    "paxos": PaxosTeacher,
    "majority": ChatTeacher,
    "none": ChatTeacher,
}


def play(system, seed):
    needs_broker = system in PARTS[1:]
    settings = {"AMQP_URL": shared_broker().url} if needs_broker else {}
    with scratch_folder() as folder:
        scene = chat_scene(folder, system) if TEACHERS[system] is ChatTeacher else system
        with Live(scene, **settings) as live:
            teacher = TEACHERS[system](live, system, seed)
            try:
                teacher.improvise()
                teacher.end_all_faults()
                teacher.check_end()
                live.stop()
                teacher.check_logs()
            except AssertionError as error:
                raise type(error)(f"{system}, seed {seed}: {'; '.join(teacher.actions)}") from error


# Tier: submission only
def long_the_page_stays_true_in_a_few_random_classes():
    """In parts 2 to 4, these seeds ask the class while a write waits behind a fault."""
    for part, seed in zip(PARTS, (1, 4, 3, 4)):
        play(part, seed)


def long_the_page_stays_true_in_random_classes():
    for seed in range(1, 1 + int(os.environ.get("SEEDS", "8"))):
        for system in os.environ.get("SYSTEMS", " ".join(TEACHERS)).split():
            play(system, seed)


if __name__ == "__main__":
    main(sys.modules[__name__])
