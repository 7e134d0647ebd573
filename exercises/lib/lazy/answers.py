"""The outputs that a lazy program gives for a request. Only their form is right.

The lab copies this file beside each program of this folder, and appends lines that fill OUTPUTS and SCRIPTS.
"""

from __future__ import annotations

from ordem import Body, Node

OUTPUTS: dict[str, list[str]] = {}  # the fields of each output that is not optional
SCRIPTS: list[list[str]] = []  # of the clients, such as ["acquire", "await enter", "release"]

NODE_FIELDS = ("id", "leader", "node")


def owed(request_type: str) -> list[str]:
    """The output that a client awaits after this request. If its script awaits nothing, all outputs."""
    for script in SCRIPTS:
        if request_type in script and any(item.startswith("await ") for item in script):
            following = script[script.index(request_type) + 1 :]
            return [item.split()[1] for item in following[:1] if item.startswith("await ")]
    return list(OUTPUTS)


def answer(node: Node, request: Body, number: int) -> None:
    """Copies each field from the request if it can. Otherwise a field is the highest node, or `number`."""
    for output_type in owed(request["type"]):
        body = {"type": output_type}
        for field in OUTPUTS.get(output_type, []):
            body[field] = request.get(field, node.nodes[-1] if field in NODE_FIELDS else number)
        node.output(body)
