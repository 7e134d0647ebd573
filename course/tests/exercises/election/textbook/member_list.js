/* The ring of van Steen and Tanenbaum: ELECTION collects the members, and COORDINATOR then goes round.
 * The ring runs downwards. A node acknowledges each message, and skips a successor that stays silent. */
const { Node } = require("ordem");

module.exports = class MemberList extends Node {
    onStart() {
        this.pending = {};
        this.serial = 0;
        this.member = [this.id, this.given.rank || this.id];
    }

    forward(message, distance = 1) {
        const count = this.nodes.length;
        const to = this.nodes[(this.nodes.indexOf(this.id) - distance + count) % count];
        const key = `m${++this.serial}`;
        this.pending[key] = { message, distance };
        this.send(to, { ...message, key });
        this.setTimer(key, 300);
    }

    onRequest() {
        this.forward({ type: "ELECTION", members: [this.member] });
    }

    onMessage(sender, { key, ...message }) {
        if (message.type === "ACK") {
            delete this.pending[key];
            this.cancelTimer(key);
            return;
        }
        this.send(sender, { type: "ACK", key });
        if (message.type === "COORDINATOR") {
            if (!message.told.includes(this.id)) {
                this.announce(message.members, message.told);
            }
        } else if (message.members.some(([name]) => name === this.id)) {
            this.announce(message.members, []);
        } else {
            this.forward({ type: "ELECTION", members: [...message.members, this.member] });
        }
    }

    announce(members, told) {
        const [best] = members.reduce((a, b) => (b[1] > a[1] ? b : a));
        this.output({ type: "leader", id: best });
        this.forward({ type: "COORDINATOR", members, told: [...told, this.id] });
    }

    onTimer(key) {
        const { message, distance } = this.pending[key];
        delete this.pending[key];
        this.forward(message, distance + 1);
    }
};
