"""An ordering rule in Python: each event comes as a line of JSON, and a list of actions goes back as one.

A rule is a class with a method for each event, named as in order.h. A method returns or yields its actions:

    class Multipub(ordem.Rule):
        def submit(self, command):
            yield ordem.send(command)

        def receive(self, message):
            yield ordem.deliver(message)

    ordem.run(Multipub)

Messages are dictionaries with "message_uuid", "sender_id", "key", "value" and, once they are numbered, "seq".
Print your own output to standard error: standard output carries the answers.
"""

import json
import sys


def send(message, to=None):
    """Sends to all nodes; in Parte 3, to the sequencer. In parts 1 and 2, `to` names a single receiver."""
    action = {"action": "send", "message": message}
    return action if to is None else dict(action, to=to)


def deliver(message):
    """The node applies the command to its store."""
    return {"action": "deliver", "message": message}


def hold(message):
    """Logs that the rule holds the message back."""
    return {"action": "hold", "message": message}


def discard(message):
    """Logs that the message is a duplicate."""
    return {"action": "discard", "message": message}


def recover():
    """The node asks its peers for the missing commands."""
    return {"action": "recover"}


def record(message):
    """Parte 4: the leader writes the update to its disk."""
    return {"action": "record", "message": message}


def refuse(command):
    """Parte 4: the node tells the client that it does not lead."""
    return {"action": "refuse", "message": command}


def step_down():
    """Parte 4: the node stops leading."""
    return {"action": "step_down"}


class Rule:
    """Ignores all events. `state` names the attributes that the node reads.

    Parte 3 reads next_seq, known_seq and installed, which is the result of the last `install`. Parte 4 also
    reads epoch, known_epoch and leading. Its leader numbers a command with dict(command, seq=..., epoch=...).
    """

    state = ()

    def init(self, node_id, members):
        pass

    def submit(self, command):
        pass

    def receive(self, message):
        pass

    def tick(self, now_ms):
        pass

    def hear(self, *position):
        """The position is `seq` in Parte 3, and `epoch, seq` in Parte 4."""

    def install(self, *position):
        """The position is as in `hear`."""

    def give_up(self):
        pass

    def lead(self, epoch):
        pass


def run(rule_class):
    """Answers events until the node exits. Each "init" creates a new rule object."""
    answers, sys.stdout = sys.stdout, sys.stderr
    for line in sys.stdin:
        event = json.loads(line)
        name = event.pop("event")
        if name == "init":
            rule = rule_class()
        handler = getattr(rule, name)
        actions = list(handler(*event.values()) or ())
        if rule.state:
            state = {attribute: getattr(rule, attribute) for attribute in rule.state}
            actions.append({"action": "state", **state})
        print(json.dumps(actions), file=answers, flush=True)
