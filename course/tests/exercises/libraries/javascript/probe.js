/* Uses each part of the library. A timer's name selects the mistake that is marked with it. */
const { Node } = require("ordem");
const tally = require("./tally");

class Probe extends Node {
    onStart() {
        const { id, others, given, restarted } = this;
        this.output({ type: "started", id, others, given, restarted, saved: this.load("saved", []) });
    }

    onRequest(body) {
        this.output({ type: "count", count: ++tally.count });
    }

    onMessage(sender, body) {
        this.save("saved", body.entries);
        this.send(sender, { ...body, entries: this.load("saved") });
        this.setTimer("once", 5);
        this.setTimer("random", 5, 10);
        this.cancelTimer("once");
        console.log("olá", body.text);
        process.stderr.write("no newline");
    }

    onTimer(name) {
        const mistakes = {
            exception: tally.fail,
            sleep: () => setTimeout(() => {}, 1000), // sleep
            thread: () => new (require("worker_threads").Worker)("other.js"), // thread
            exit: () => process.exit(0), // exit
            "no-node": () => this.send("node9", { type: "hello" }), // no-node
            "no-type": () => this.output({ kind: "hello" }), // no-type
            "no-json": () => this.save("saved", { vote: () => 1 }), // no-json
            "bad-time": () => this.setTimer("late", 10, 5), // bad-time
        };
        while (name === "flood") {
            this.send("node1", { type: "hello" }); // flood
        }
        while (name === "stuck") {
            tally.count++;
        }
        mistakes[name]();
    }
}

module.exports = { Probe };
