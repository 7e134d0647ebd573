/* Runs one node of a solution for real: with sockets, timers and a disk.
 *
 *     export BIND_HOST=0.0.0.0  # without it, only this computer can connect
 *     NODE_ID=node1 PEERS=node1=10.0.0.1:7001,node2=10.0.0.2:7001 node ordem_real.js raft.js
 *
 * The node listens on one TCP port, and opens one connection to each peer. A message is one line of JSON:
 * {"from":"node1","body":{"type":"hello"}}. Nothing is authenticated or encrypted.
 *
 * Node.js calls one callback at a time: for a line from a connection or the keyboard, or for a timer. Each
 * of them becomes one step of the solution. */
"use strict";

const fs = require("fs");
const net = require("net");
const path = require("path");
const readline = require("readline");
const { Host } = require("./ordem_host");

const PATIENCE_MS = 4000; // for a peer that neither answers nor refuses; Windows reports a refusal after 2 s
const RETRY_MS = 200;
const RENAME_ATTEMPTS = 20; // on Windows, a virus scanner holds a new file for a moment
const RENAME_PAUSE_MS = 50;

// `lab run` sets this variable to the offset and the rate of the clock. The node then prints each step.
const { ORDEM_LAB, NODE_ID, PORT, PEERS, DATA_DIR, GIVEN, LANGUAGE, LC_ALL, LC_MESSAGES, LANG } = process.env;
const IN_LAB = ORDEM_LAB !== undefined;
const [CLOCK_OFFSET_MS, CLOCK_RATE] = (ORDEM_LAB || "0 1").split(" ").map(Number);

const PROMPT = process.stdin.isTTY && process.stdout.isTTY ? `${NODE_ID}> ` : "";
const IS_PORTUGUESE = (LANGUAGE || LC_ALL || LC_MESSAGES || LANG || "").startsWith("pt");

if (IN_LAB) {
    process.stdout._handle.setBlocking(true); // a line must be out before the next action, in case of a kill
}

/** A terminal would obey the control characters in a peer's message. */
function escapeControls(text) {
    const escape = (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`;
    return text.replace(/(?![\t\n])\p{Cc}/gu, escape);
}

function show(text) {
    const line = IN_LAB ? text : escapeControls(text);
    process.stdout.write(PROMPT ? `\r${line.padEnd(PROMPT.length)}\n${PROMPT}` : `${line}\n`);
}

function say(english, portuguese) {
    show(IS_PORTUGUESE ? portuguese : english);
}

/** Stops all callbacks, too: the next action of a step must wait for its save. */
function sleep(ms) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, ms);
}

function giveUp(english, portuguese) {
    say(english, portuguese);
    process.exit(1);
}

// ---- Sending ----

/** The connection to one peer. A message for a peer that is down is lost, as in the simulation. */
class Link {
    constructor(peer, host, port) {
        Object.assign(this, { peer, host, port });
        this.connection = null;
        this.unsent = []; // these wait for the next attempt to connect
        this.problem = null; // "" while connected; null before the first attempt
    }

    send(line) {
        if (this.connection) {
            this.connection.write(line);
        } else {
            this.unsent.push(line);
        }
    }

    keepConnected(onAttempt) {
        // With noDelay, TCP does not collect short messages.
        const socket = net.connect({ host: this.host, port: this.port, family: 4, noDelay: true });
        socket.setTimeout(PATIENCE_MS, () => socket.destroy(new Error()));
        socket.on("connect", () => {
            socket.setTimeout(0);
            socket.resume(); // the peer never writes here, but only a reader sees that it is gone
            socket.write(this.unsent.splice(0).join(""));
            this.connection = socket;
            this.problem = "";
            say(`${this.peer}: connected`, `${this.peer}: conectado`);
            onAttempt();
        });
        socket.on("error", (error) => this.connection || this.explain(error));
        socket.on("close", () => {
            this.connection = null;
            onAttempt();
            setTimeout(() => this.keepConnected(onAttempt), RETRY_MS);
        });
    }

    explain(error) {
        if (error.code === "ECONNREFUSED") {
            this.report("no node listens there yet", "ainda não há um nó escutando lá");
        } else if (error.syscall === "getaddrinfo") {
            this.report("this host name is unknown", "esse nome de máquina é desconhecido");
        } else {
            this.report(
                "no answer. Check the address, and the firewall of that machine",
                "sem resposta. Confira o endereço e o firewall daquela máquina"
            );
        }
    }

    report(english, portuguese) {
        this.unsent = [];
        if (english !== this.problem) {
            const where = `${this.peer} (${this.host}:${this.port})`;
            say(`${where}: ${english}`, `${where}: ${portuguese}`);
        }
        this.problem = english;
    }
}

// ---- Receiving ----

/** Returns the address to listen on. `ownHost` is this node's address in PEERS. */
function chooseHost(ownHost) {
    if (IN_LAB) {
        return "127.0.0.1";
    }
    const host = (process.env.BIND_HOST || "localhost").replace("localhost", "127.0.0.1");
    if (host !== "0.0.0.0" && host !== ownHost.replace("localhost", "127.0.0.1")) {
        giveUp(
            `this node has the address ${ownHost}, but would listen only on ${host}: set BIND_HOST=0.0.0.0`,
            `este nó tem o endereço ${ownHost}, mas só escutaria em ${host}: defina BIND_HOST=0.0.0.0`
        );
    }
    return host;
}

function listen(host, port, node, onListening) {
    const server = net.createServer((connection) => readMessages(connection, node));
    server.on("error", (error) =>
        giveUp(
            `cannot listen on port ${port}: ${error.code}. Is this node running already?`,
            `não é possível escutar na porta ${port}: ${error.code}. Este nó já está em execução?`
        )
    );
    server.listen(port, host, onListening);
}

/** TCP carries bytes, not messages. The end of a line marks the end of a message. */
function readMessages(connection, node) {
    const lines = readline.createInterface({ input: connection });
    lines.on("error", () => {}); // the peer died
    lines.on("line", (line) => {
        const { from, body } = parseJson(line) || {};
        if (node.links.has(from) && body && typeof body.type === "string") {
            node.post({ event: "message", sender: from, body });
        } else {
            connection.destroy(); // this is no node
        }
    });
}

function parseJson(text) {
    try {
        return JSON.parse(text);
    } catch (error) {
        return undefined;
    }
}

function readRequests(node) {
    const lines = readline.createInterface({ input: process.stdin });
    lines.on("close", () => IN_LAB && process.exit(0));
    lines.on("line", (line) => {
        node.start();
        const body = parseRequest(line.trim());
        if (body && body.type) {
            node.post({ event: "request", body });
        } else if (line.trim()) {
            say("write a request as in: append value=a", "escreva um pedido como: append value=a");
        } else if (PROMPT) {
            show("");
        }
    });
}

/** Reads JSON, or the short form: transfer to=node2 amount=5 */
function parseRequest(line) {
    if (line.startsWith("{")) {
        return parseJson(line);
    }
    const [type, ...fields] = line.split(/\s+/);
    const request = { type };
    for (const field of fields) {
        const [, name, value] = /^([^=]*)=(.*)$/.exec(field) || [];
        if (name === undefined) {
            return undefined;
        }
        request[name] = /^(-?(0|[1-9]\d*)|true|false|null)$/.test(value) ? JSON.parse(value) : value;
    }
    return request;
}

// ---- The disk ----

/** All saved values, in one file. A rename replaces the file, so kill -9 leaves the old or the new one.
 * To survive a power failure too, `write` flushes the new file before the rename, and the folder after it.
 * It skips that in the lab, which deletes the folder after the run. */
class Disk {
    constructor(folder) {
        this.folder = folder;
        this.path = path.join(folder, "disk.json");
        this.hasExisted = fs.existsSync(this.path);
        this.values = {};
        this.written = "";
        this.use(() => fs.mkdirSync(folder, { recursive: true }));
        if (this.hasExisted) {
            this.use(() => (this.values = JSON.parse(fs.readFileSync(this.path, "utf8"))));
        }
    }

    write() {
        const text = JSON.stringify(this.values);
        if (text === this.written) {
            return; // a flush is slow, and many solutions save at each heartbeat
        }
        this.use(() => fs.writeFileSync(`${this.path}.new`, text));
        this.use(() => this.flush(`${this.path}.new`, "r+"));
        this.use(() => this.rename());
        try {
            this.flush(this.folder, "r");
        } catch {
            // Windows and some file systems cannot flush a folder.
        }
        this.written = text;
    }

    flush(file, access) {
        if (IN_LAB) {
            return;
        }
        const descriptor = fs.openSync(file, access);
        try {
            fs.fsyncSync(descriptor);
        } finally {
            fs.closeSync(descriptor);
        }
    }

    rename() {
        for (let attempt = 1; ; attempt++) {
            try {
                return fs.renameSync(`${this.path}.new`, this.path);
            } catch (error) {
                if (attempt === RENAME_ATTEMPTS) {
                    throw error;
                }
                sleep(RENAME_PAUSE_MS);
            }
        }
    }

    use(operation) {
        try {
            operation();
        } catch (error) {
            giveUp(
                `the disk in ${this.folder} fails: ${error.message}`,
                `o disco em ${this.folder} falhou: ${error.message}`
            );
        }
    }
}

// ---- The node ----

class RealNode {
    constructor(file, links, disk, given) {
        Object.assign(this, { links, disk, given });
        this.timers = new Map();
        this.lastShown = new Map(); // for each peer and direction
        this.host = new Host(file);
        this.host.canShare = false; // this process has only one node
        this.hasStarted = false;
        this.steps = new Promise((release) => (this.release = release)); // a queue; it waits for the start
        this.post({ event: "start", nodes: [...links.keys()], restarted: disk.hasExisted, given });
    }

    start() {
        if (!this.hasStarted && !IN_LAB) {
            say(
                "started. Type a request: TYPE NAME=VALUE ...",
                "iniciado. Digite um pedido: TIPO NOME=VALOR ..."
            );
        }
        this.hasStarted = true;
        this.release();
    }

    /** A step may wait for the callbacks of its promises. The next one begins after them. */
    post(event, isStillDue = () => true) {
        this.steps = this.steps.then(() => isStillDue() && this.step(event));
    }

    /** The solution's handler returns a list of actions. They take effect in their order. */
    async step(event) {
        if (event.event === "start") {
            event.disk = this.disk.values;
            this.disk.write();
        } else if (event.event === "message") {
            this.showMessage(`<- ${event.sender}`, event.body);
        }
        const now = Math.floor(Date.now() * CLOCK_RATE + CLOCK_OFFSET_MS);
        const seed = Math.floor(Math.random() * 2 ** 48);
        const received = JSON.stringify({ node: NODE_ID, now, seed, ...event });
        await this.host.answer(received);
        const actions = this.host.answers.pop().trim();
        if (IN_LAB) {
            show(`step [${received},${actions}]`);
        }
        for (const [kind, ...parts] of JSON.parse(actions)) {
            this.perform(kind, ...parts);
        }
    }

    perform(kind, first, second, third) {
        if (kind === "send") {
            this.links.get(first).send(`${JSON.stringify({ from: NODE_ID, body: second })}\n`);
            this.showMessage(`-> ${first}`, second);
        } else if (kind === "output") {
            show(JSON.stringify(first));
        } else if (kind === "save") {
            this.disk.values[first] = second;
            this.disk.write();
        } else if (kind === "timer") {
            this.setTimer(first, (second + Math.random() * (third - second)) / CLOCK_RATE);
        } else if (kind === "cancel") {
            this.cancelTimer(first);
        } else if (kind === "print") {
            show(`| ${first}`);
        } else if (kind === "forbidden") {
            giveUp(`${second}: a node must not use: ${first}`, `${second}: um nó não pode usar: ${first}`);
        } else if (kind === "error") {
            giveUp(`${second}: ${first}`, `${second}: ${third || first}`);
        }
    }

    setTimer(name, ms) {
        this.cancelTimer(name);
        const fire = () => this.post({ event: "timer", name }, () => this.timers.get(name) === timer);
        const timer = setTimeout(fire, Math.ceil(ms) + 1); // Node.js may fire a millisecond early
        this.timers.set(name, timer);
    }

    cancelTimer(name) {
        clearTimeout(this.timers.get(name));
        this.timers.delete(name);
    }

    /** Leaves out a message that equals the one before it, or heartbeats would fill the screen. */
    showMessage(direction, body) {
        const text = JSON.stringify(body);
        if (!IN_LAB && this.lastShown.get(direction) !== text) {
            this.lastShown.set(direction, text);
            show(`  ${direction} ${text}`);
        }
    }
}

/** Returns an empty map if PEERS is wrong. */
function readPeers() {
    const peers = (PEERS || "").split(",").map((peer) => /^([^=]+)=(.+):(\d{1,5})$/.exec(peer.trim()));
    if (!peers.every((peer) => peer && Number(peer[3]) < 2 ** 16)) {
        return new Map();
    }
    peers.sort(([, a], [, b]) => a.length - b.length || (a < b ? -1 : 1)); // node9 comes before node10
    return new Map(peers.map(([, name, host, port]) => [name, new Link(name, host, Number(port))]));
}

/** A new node waits for all peers. A restarted one tries each once, because the others may be down. */
function startWithPeers(node) {
    const links = [...node.links.values()];
    if (!IN_LAB && !node.disk.hasExisted) {
        say("waiting for all nodes; Enter starts now", "esperando todos os nós; Enter começa agora");
    }
    const onAttempt = () => {
        const areConnected = links.every((link) => link.connection);
        const areTried = links.every((link) => link.problem !== null);
        if (IN_LAB && areConnected && !node.hasStarted) {
            show("ready");
        } else if (!IN_LAB && (areConnected || (node.disk.hasExisted && areTried))) {
            node.start();
        }
    };
    links.forEach((link) => link.keepConnected(onAttempt));
}

function main() {
    const links = readPeers();
    const given = parseJson(GIVEN || "{}");
    if (process.argv.length !== 3 || !links.has(NODE_ID) || !given) {
        const usage = "NODE_ID=node1 PEERS=node1=HOST:PORT,node2=HOST:PORT node ordem_real.js FILE";
        giveUp(`usage: ${usage}`, `uso: ${usage}`);
    }
    const port = Number(PORT) || links.get(NODE_ID).port;
    const host = chooseHost(links.get(NODE_ID).host);
    const disk = new Disk(DATA_DIR || `${NODE_ID}.data`);
    const node = new RealNode(process.argv[2], links, disk, given);
    process.on("unhandledRejection", (error) => node.host.fail(error)); // a promise of the solution
    listen(host, port, node, () => {
        say(
            `${NODE_ID} listens on port ${port}, as process ${process.pid}`,
            `${NODE_ID} escuta na porta ${port}, como processo ${process.pid}`
        );
        if (disk.hasExisted) {
            say(`restarting with the disk in ${disk.folder}`, `reiniciando com o disco em ${disk.folder}`);
        }
        readRequests(node);
        startWithPeers(node);
    });
}

main();
