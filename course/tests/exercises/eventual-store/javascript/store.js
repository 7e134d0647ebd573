/* Once a second, a node sends its state to a random peer. */
const { Node } = require("ordem");

module.exports = class Store extends Node {
    onStart() {
        this.state = this.load("state", { clock: 0, copies: {}, counts: {} });
        this.setTimer("gossip", 1000);
    }

    onRequest({ type, id, key, value = null }) {
        const { copies, counts } = this.state;
        if (type === "write" || type === "delete") {
            copies[key] = { time: ++this.state.clock, writer: this.id, value };
        } else if (type === "increment") {
            counts[this.id] = (counts[this.id] ?? 0) + 1;
        }
        this.save("state", this.state);
        const total = Object.values(counts).reduce((a, b) => a + b, 0);
        this.output({ type: "answer", id, value: type === "count" ? total : (copies[key]?.value ?? null) });
    }

    onTimer() {
        const peer = this.others[Math.floor(Math.random() * this.others.length)];
        this.send(peer, { type: "state", ...this.state });
        this.setTimer("gossip", 1000);
    }

    onMessage(sender, body) {
        const { copies, counts } = this.state;
        this.state.clock = Math.max(this.state.clock, body.clock);
        for (const [key, copy] of Object.entries(body.copies)) {
            const own = copies[key];
            if (!own || copy.time > own.time || (copy.time === own.time && copy.writer > own.writer)) {
                copies[key] = copy;
            }
        }
        for (const [node, count] of Object.entries(body.counts)) {
            counts[node] = Math.max(counts[node] ?? 0, count);
        }
        this.save("state", this.state);
    }
};
