/* Cristian's algorithm. It begins with the first read, and the next round waits for the previous one. */
const { Node } = require("ordem");

module.exports = class Clock extends Node {
    onStart() {
        this.offset = undefined;
        this.latest = 0;
    }

    onRequest() {
        if (this.offset === undefined) {
            this.onTimer();
        } else {
            this.tell();
        }
    }

    onTimer() {
        this.sent = Date.now();
        this.send("node1", { type: "what-time" });
    }

    onMessage(sender, body) {
        if (body.type === "what-time") {
            this.send(sender, { type: "it-is", time: Date.now() });
            return;
        }
        const isFirst = this.offset === undefined;
        this.offset = body.time - (this.sent + Date.now()) / 2;
        this.setTimer("again", 500);
        if (isFirst) {
            this.tell();
        }
    }

    tell() {
        this.latest = Math.max(this.latest, Math.round(Date.now() + this.offset));
        this.output({ type: "time", ms: this.latest });
    }
};
