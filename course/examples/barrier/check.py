from checker import serve


def check(run):
    absent = set(run.nodes)
    for node, kind, body in run.events:
        if kind == "request":
            absent.discard(node)
        elif kind == "output" and absent:
            late = min(absent)
            yield "together", f"{node} leaves before {late} arrives", f"{node} sai antes de {late} chegar"
    left = {node for node, body in run.outputs("leave")}
    for node in run.nodes:
        if run.ended and node not in left:
            yield "all-leave", f"{node} never leaves", f"{node} nunca sai"


serve(check)
