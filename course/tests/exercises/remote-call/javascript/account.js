/* A call's id is the time of its request, so a client needs no disk. Its timer never stops. */
const { Node } = require("ordem");

module.exports = class Account extends Node {
    onStart() {
        this.call = null;
        this.setTimer("tick", 250);
    }

    onRequest(body) {
        this.call = { type: "call", time: Date.now(), amount: body.amount };
        this.send("node1", this.call);
    }

    onTimer() {
        if (this.call) {
            this.send("node1", this.call);
        }
        this.setTimer("tick", 250);
    }

    onMessage(sender, body) {
        if (body.type === "call") {
            this.serve(sender, body);
        } else if (body.time === this.call?.time) {
            this.call = null;
            this.output({ type: "answer", balance: body.balance });
        }
    }

    serve(client, { time, amount }) {
        const state = this.load("state", { balance: 0, replies: {} });
        if (time > (state.replies[client]?.time ?? 0)) {
            state.balance += amount;
            state.replies[client] = { type: "reply", time, balance: state.balance };
            this.save("state", state);
        }
        this.send(client, state.replies[client]);
    }
};
