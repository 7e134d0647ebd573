/* The ring of Coulouris et al.: a node that does not want the token forwards it at once.
 * The first node starts by sending the token to itself. */
const { Node } = require("ordem");

module.exports = class Clockwise extends Node {
    onStart() {
        this.wanted = false;
        this.neighbour = this.nodes[(this.nodes.indexOf(this.id) + 1) % this.nodes.length];
        if (this.id === this.nodes[0]) {
            this.send(this.id, { type: "ficha" });
        }
    }

    onRequest({ type }) {
        this.wanted = type === "acquire";
        if (!this.wanted) {
            this.send(this.neighbour, { type: "ficha" });
        }
    }

    onMessage() {
        if (this.wanted) {
            this.output({ type: "enter" });
        } else {
            this.send(this.neighbour, { type: "ficha" });
        }
    }
};
