/* Ordem's library for JavaScript. A solution exports one subclass of Node:
 *
 *     const { Node } = require("ordem");
 *
 *     module.exports = class Echo extends Node {
 *         onMessage(sender, body) {
 *             this.send(sender, { type: "echo" });
 *         }
 *     };
 *
 * The lab starts it with `node ordem.js FILE`. The other files of this folder are not for solutions. */
"use strict";

const { step, Misuse, act, nowMs, random } = require("./ordem_step");
const { decode, encode, encodePlain } = require("./ordem_values");

const SHORT_TIMER_MS = 10; // a shorter time may be meant as seconds, so the lab gets its line
const LONGEST_TIMER_MS = 2 ** 30;

const shortTimers = new Map(); // the line that first set each short time, as JSON

/** One process of a distributed system. The lab calls one `on` method at a time. A body is an object with a
 * `type`. Messages and saved values are copied, and keep their types. An output must be plain JSON. */
class Node {
    constructor() {
        /** This node's name, such as "node2". */
        this.id = step.copy.start.node;
        /** The names of all nodes, in the same order at each node. */
        this.nodes = [...step.copy.start.nodes];
        /** The same without this node. */
        this.others = this.nodes.filter((node) => node !== this.id);
        /** What the exercise gives to this node, such as its vote. */
        this.given = step.copy.start.given;
        /** Whether this node has crashed before. */
        this.restarted = step.copy.start.restarted;
    }

    /** The node starts, or restarts after a crash. A crash keeps only what the node saved. */
    onStart() {}

    /** This node's client asks for something. The exercise lists the requests. */
    onRequest(body) {}

    /** A message arrives. */
    onMessage(sender, body) {
        throw new Misuse(
            "a message arrives, but the class has no method onMessage(sender, body)",
            "chegou uma mensagem, mas a classe não tem o método onMessage(sender, body)"
        );
    }

    /** A timer fires. */
    onTimer(name) {
        throw new Misuse(
            "a timer fires, but the class has no method onTimer(name)",
            "um temporizador disparou, mas a classe não tem o método onTimer(name)"
        );
    }

    /** Sends a copy of `body` to a node, which may be this one. */
    send(to, body) {
        const nodes = step.copy.start.nodes;
        if (!nodes.includes(to)) {
            throw new Misuse(
                `send: ${JSON.stringify(to)} is not a node. The nodes are ${nodes.join(", ")}`,
                `send: ${JSON.stringify(to)} não é um nó. Os nós são ${nodes.join(", ")}`
            );
        }
        act(`["send","${to}",${encode(checkedBody("send", body), true)}]`);
    }

    /** Reports a result to the checker. The exercise lists the outputs. */
    output(body) {
        act(`["output",${encodePlain(checkedBody("output", body))}]`);
    }

    /** Calls onTimer(name) once, after `ms` milliseconds. Replaces a pending timer of that name.
     * For a random time-out, give two times: the lab picks one between them. */
    setTimer(name, ms, atMostMs = ms) {
        if (!(0 <= ms && ms <= atMostMs)) {
            throw new Misuse(
                "setTimer: the times must be 0 ms or more, the smaller one first",
                "setTimer: os tempos devem ser de 0 ms ou mais, o menor primeiro"
            );
        }
        act(`["timer",${encodeName("setTimer", name)},${encodeTimes(ms, atMostMs)}]`);
    }

    /** Stops the timer of that name, if it is pending. */
    cancelTimer(name) {
        act(`["cancel",${encodeName("cancelTimer", name)}]`);
    }

    /** Writes a copy of `value` to this node's disk. One call is atomic; a crash may come between two. */
    save(key, value) {
        const text = encode(value);
        act(`["save",${encodeName("save", key)},${text}]`);
        step.copy.disk.set(key, text);
    }

    /** Returns a copy of the value that was last saved under `key`, or `otherwise`. */
    load(key, otherwise) {
        return step.copy.disk.has(key) ? decode(step.copy.disk.get(key)) : otherwise;
    }

    /** This node's clock, in milliseconds since 1970. The clocks of other nodes show other times. */
    now() {
        return nowMs();
    }

    /** A random number from 0 to below 1. A repeated run gets the same numbers. */
    random() {
        return random();
    }
}

function encodeTimes(ms, atMostMs) {
    if (0 < atMostMs && atMostMs < SHORT_TIMER_MS) {
        const times = `${Number(ms)},${Number(atMostMs)}`;
        if (!shortTimers.has(times)) {
            shortTimers.set(times, JSON.stringify(step.place(new Error().stack)));
        }
        return `${times},${shortTimers.get(times)}`;
    }
    const whole = (time) => Math.floor(Math.min(time, LONGEST_TIMER_MS));
    return `${whole(ms)},${whole(atMostMs)}`;
}

function checkedBody(method, body) {
    if (!body || typeof body.type !== "string") {
        throw new Misuse(
            `${method}: the body must be an object with a type, such as { type: "hello" }`,
            `${method}: o corpo deve ser um objeto com type, como { type: "hello" }`
        );
    }
    return body;
}

function encodeName(method, name) {
    if (typeof name !== "string") {
        throw new Misuse(
            `${method}: the name must be a string, not ${JSON.stringify(name)}`,
            `${method}: o nome deve ser uma string, e não ${JSON.stringify(name)}`
        );
    }
    return JSON.stringify(name);
}

module.exports = { Node };

if (require.main === module) {
    require("./ordem_host").main();
}
