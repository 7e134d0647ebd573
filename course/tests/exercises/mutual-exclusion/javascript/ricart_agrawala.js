/* Ricart and Agrawala: ask all nodes, and enter when all have replied. */
const { Node } = require("ordem");

module.exports = class RicartAgrawala extends Node {
    onStart() {
        this.clock = 0;
        this.state = "released";
        this.deferred = [];
    }

    onRequest(body) {
        if (body.type === "acquire") {
            this.state = "wanted";
            this.askedAt = ++this.clock;
            this.missing = this.others.length;
            for (const other of this.others) {
                this.send(other, { type: "request", time: this.askedAt });
            }
        } else {
            this.state = "released";
            for (const other of this.deferred) {
                this.send(other, { type: "reply" });
            }
            this.deferred = [];
        }
    }

    onMessage(sender, body) {
        if (body.type === "request") {
            this.clock = Math.max(this.clock, body.time) + 1;
            const isFirst = this.askedAt < body.time || (this.askedAt === body.time && this.id < sender);
            if (this.state === "held" || (this.state === "wanted" && isFirst)) {
                this.deferred.push(sender);
            } else {
                this.send(sender, { type: "reply" });
            }
        } else if (--this.missing === 0) {
            this.state = "held";
            this.output({ type: "enter" });
        }
    }
};
