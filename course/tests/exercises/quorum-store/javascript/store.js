/* Attiya, Bar-Noy and Dolev. One timer runs all the time, and repeats the open rounds. */
const { Node } = require("ordem");

const EMPTY = {
    number: 0,
    writer: "",
    value: null
};

function newer(a, b) {
    return a.number > b.number || (a.number === b.number && a.writer > b.writer) ? a : b;
}

module.exports = class Store extends Node {
    onStart() {
        this.data = this.load("data", {});
        this.rounds = new Map();
        this.setTimer("repeat", 100);
    }

    onTimer() {
        this.rounds.forEach(round => this.ask(round));
        this.setTimer("repeat", 100);
    }

    onRequest(request) {
        this.begin(request, 1, EMPTY);
    }

    begin(request, phase, copy) {
        const round = { request, phase, copy, replies: {} };
        this.rounds.set(request.id, round);
        this.ask(round);
    }

    ask({ request, phase, copy, replies }) {
        for (const node of this.nodes.filter(each => !(each in replies))) {
            this.send(node, { type: "merge", id: request.id, key: request.key, phase, copy });
        }
    }

    onMessage(sender, { type, id, key, phase, copy }) {
        if (type === "merge") {
            this.data[key] = newer(copy, this.data[key] ?? EMPTY);
            this.save("data", this.data);
            this.send(sender, { type: "merged", id, phase, copy: this.data[key] });
        } else if (this.rounds.get(id)?.phase === phase) {
            this.rounds.get(id).replies[sender] = copy;
            this.advance(this.rounds.get(id));
        }
    }

    advance({ request, phase, copy, replies }) {
        const { type, id, value = null } = request;
        if (Object.keys(replies).length <= this.nodes.length / 2) {
            return;
        }
        if (phase === 2) {
            this.rounds.delete(id);
            this.output({ type: "answer", id, value: copy.value });
            return;
        }
        const newest = Object.values(replies).reduce(newer);
        this.begin(request, 2, type === "read" ? newest : { number: newest.number + 1, writer: id, value });
    }
};
