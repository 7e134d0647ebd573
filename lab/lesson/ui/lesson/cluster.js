/* The processes of one step of the lesson. A WebAssembly module has the project's own rules
 * (lesson/module.h); this file is their network and their clients. */

const KINDS = /** @type {const} */ (["upkeep", "update", "forward", "prepare", "promise", "vote", "refusal"]);
const EVENTS = /** @type {const} */ ([
  "holds",
  "delivers",
  "refuses",
  "answers",
  "leads",
  "stepsDown",
  "promises",
]);
const NODES = ["node1", "node2", "node3"];

/** @typedef {object} Design
 * @property {string} name of the module
 * @property {"broker" | "sequencer"} [hub]
 * @property {boolean} [hidesBroker] the real part sends through a broker, whose messages count
 * @property {boolean} [hasLeader]
 * @property {boolean} [hasElection] */

/** `SET KEY VALUE`. Values count from 1, and the screen shows them as letters. A no-op of Paxos has the
 * value 0. The seq is below 1 until the write has one.
 * @typedef {{id: string, value: number, seq: number}} Write */

/** @typedef {object} Route
 * @property {string} from
 * @property {string} to
 * @property {(typeof KINDS)[number] | "request" | "queued"} kind a request comes from a client, and a queued
 * write is in a queue of the broker
 * @property {number} address in the module's memory
 * @property {number} ballot 0 outside Paxos. In a refusal, the one that its sender has promised
 * @property {number} [place] in its channel, if it waits for the visitor */

/** @typedef {Write & Route} Message */

/** @typedef {"receiverDown" | "brokerDown" | "acrossCut" | "isSlow"} Obstacle */

/** @typedef {object} Process
 * @property {string} id
 * @property {boolean} isDown
 * @property {boolean} isCutOff
 * @property {boolean} leads
 * @property {number} promised the ballot
 * @property {Write[]} held
 * @property {Write[]} delivered
 * @property {Message[]} sent also those that were lost, and those to itself
 * @property {Message[]} received all messages that have arrived, also its own */

/** @typedef {object} Client
 * @property {string} id
 * @property {number} value of its last write
 * @property {string} node that it has sent this write to
 * @property {boolean} isRefused
 * @property {boolean} isAnswered only Paxos reports it */

/** In Paxos, a message from a node to itself only goes from one of its roles to another.
 * @param {Message} message */
const isUpkeep = ({ kind, from, to, ballot }) => kind === "upkeep" || (from === to && ballot > 0);

export const HIDDEN_BROKER = "rabbitmq";

export class Cluster {
  /** The keys of the store. */
  keys = ["x"];
  /** @type {Message[]} In transit, oldest first. */
  messages = [];
  /** @type {Message[]} All that have been in transit, but for those of the clients. */
  counted = [];
  /** @type {Set<number>} The marks of the lines that have run. The owner clears it. */
  marks = new Set();
  /** @type {Message[]} Those that the last move has brought to their receivers. The owner clears it. */
  arrivals = [];
  /** @type {string[]} The ids of the messages that the network has lost on their way. */
  lost = [];
  /** @type {any} The exports of the module. */
  rules;
  /** @type {Message | undefined} The one that a process is handling. */
  #arriving;
  #serial = 0;
  #lastValue = 0;
  /** Each crash is followed by a new write, and by at most one election. */
  #afterCrash = { owesWrite: false, mayElect: false };

  /** @param {Design} design
   * @param {WebAssembly.Module} module */
  constructor(design, module) {
    this.design = design;
    /** @type {Process[]} */
    this.processes = [...NODES, ...(design.hub ? [design.hub] : [])].map((id) => ({
      id,
      isDown: false,
      isCutOff: false,
      leads: false,
      promised: 0,
      held: [],
      delivered: [],
      sent: [],
      received: [],
    }));
    this.nodes = this.processes.slice(0, NODES.length);
    /** @type {Client[]} */
    this.clients = [
      { id: "A", value: 0, node: NODES[0], isRefused: false, isAnswered: false },
      { id: "B", value: 0, node: NODES[design.hasLeader ? 0 : 1], isRefused: false, isAnswered: false },
    ];

    const unsupported = new Proxy({}, { get: () => () => -1 }); // the C library's output before an abort
    const page = {
      send: this.#onSend.bind(this),
      note: this.#onNote.bind(this),
      mark: (/** @type {number} */ mark) => this.marks.add(mark),
    };
    const imports = { page, wasi_snapshot_preview1: unsupported };
    this.rules = new WebAssembly.Instance(module, imports).exports;
    this.rules._initialize();
    this.rules.start();

    // The first election of Paxos comes before the lesson.
    while (this.messages.length > 0) {
      this.pass(this.messages[0]);
    }
    this.counted = [];
    this.arrivals = [];
    this.marks.clear();
  }

  // ---- What the lesson asks ----

  /** @param {string} id */
  process(id) {
    return /** @type {Process} */ (this.processes.find((each) => each.id === id));
  }

  /** The key to which this value is written. The clients take the keys in turn.
   * @param {number} value */
  keyOf(value) {
    return this.keys[(value - 1) % this.keys.length];
  }

  /** The replicas that run. */
  survivors() {
    return this.nodes.filter(({ isDown }) => !isDown);
  }

  /** True for the messages that wait for the visitor: writes, and requests for a promise.
   * @param {Pick<Message, "kind">} message */
  needsClick({ kind }) {
    return kind === "update" || kind === "prepare";
  }

  /** The messages that the visitor can let arrive now. */
  offers() {
    return this.messages.filter((each) => this.#canArrive(each) && this.needsClick(each));
  }

  /** Why a message cannot arrive now, if it cannot. A client stays on the side of its node.
   * @param {Pick<Message, "from" | "to" | "kind">} message
   * @returns {Obstacle | undefined} */
  findObstacle({ from, to, kind }) {
    if (this.process(to).isDown) {
      return "receiverDown";
    }
    const isAcrossCut = kind !== "request" && this.process(from).isCutOff !== this.process(to).isCutOff;
    return isAcrossCut ? "acrossCut" : undefined;
  }

  /** True if all running replicas have delivered the last write of each client. */
  hasDeliveredAll() {
    return this.clients.every((client) => this.#isDelivered(client));
  }

  /** Gives a message to its receiver.
   * @param {Message} message */
  pass(message) {
    const process = this.processes.indexOf(this.process(message.to));
    this.messages = this.messages.filter((each) => each !== message);
    this.processes[process].received.push(message);
    this.arrivals.push(message);
    this.#arriving = message;
    if (message.kind === "request") {
      this.rules.write(process, message.value);
    } else {
      this.rules.receive(process, message.address);
    }
    this.#arriving = undefined;
    this.#passUpkeep();
  }

  /** @param {"timeOut" | "catchUp"} timer one of Paxos
   * @param {Process} node */
  fire(timer, node) {
    this.rules[timer](this.nodes.indexOf(node));
    this.#passUpkeep();
  }

  /** The messages that it has sent are still in transit.
   * @param {string} id */
  crash(id) {
    Object.assign(this.process(id), { isDown: true, leads: false });
    this.#afterCrash = { owesWrite: true, mayElect: true };
  }

  /** Returns what happens next without the visitor, if anything. Clients act only when no message can
   * arrive. An election also begins while the visitor holds the old leader's accepts.
   * @returns {(() => void) | undefined} */
  nextEvent() {
    const arrival = this.findArrival();
    if (this.#lastValue === 0) {
      return () => this.clients.forEach((client) => this.write(client));
    }
    if (arrival) {
      return arrival;
    }
    if (this.offers().length > 0) {
      return this.#findElection(this.survivors()[0]);
    }
    const [retry] = this.clients.flatMap((client) => this.#findRetry(client) ?? []);
    if (retry === undefined && this.#afterCrash.owesWrite && this.hasDeliveredAll()) {
      return () => {
        this.#afterCrash.owesWrite = false;
        this.write(this.clients[1]);
      };
    }
    return retry;
  }

  /** The event in which all messages arrive that need no click, if there are any. */
  findArrival() {
    const automatic = this.messages.filter((each) => this.#canArrive(each) && !this.needsClick(each));
    return automatic.length > 0 ? () => automatic.forEach((message) => this.pass(message)) : undefined;
  }

  // ---- The clients ----

  /** @param {Client} client */
  #isDelivered(client) {
    return this.survivors().every(({ delivered }) => delivered.some(({ value }) => value === client.value));
  }

  /** Sends the next value to the client's node.
   * @param {Client} client */
  write(client) {
    Object.assign(client, { value: ++this.#lastValue, isAnswered: false });
    this.request(client, client.node);
  }

  /** Sends the client's write to a node. It replaces the client's earlier request, whose node may be down.
   * @param {Client} client
   * @param {string} node */
  request(client, node) {
    const { id: from, value } = client;
    Object.assign(client, { node, isRefused: false });
    this.messages = this.messages.filter((each) => each.from !== from);
    this.#add({ from, to: node, kind: "request", address: 0, value, seq: 0, ballot: 0 });
  }

  /** A client turns from a crashed node to a running one, and after a refusal to the leader. If there is no
   * leader, the timeout of its node fires.
   * @param {Client} client */
  #findRetry(client) {
    const leader = this.nodes.find(({ leads }) => leads);
    const node = this.process(client.node);
    const isInTransit = this.messages.some(({ from }) => from === client.id);
    const isDropped = this.design.hasElection && node.isDown && !this.#isDelivered(client);

    if (!client.isRefused && !isInTransit && !isDropped) {
      return undefined;
    }
    if (node.isDown || leader) {
      return () => this.request(client, (leader ?? this.survivors()[0]).id);
    }
    return this.#findElection(node);
  }

  /** @param {Process} candidate */
  #findElection(candidate) {
    if (!this.design.hasElection || !this.#afterCrash.mayElect || this.nodes.some(({ leads }) => leads)) {
      return undefined;
    }
    return () => {
      this.#afterCrash.mayElect = false;
      this.fire("timeOut", candidate);
    };
  }

  // ---- The network ----

  /** @param {Message} message */
  #canArrive(message) {
    return this.findObstacle(message) === undefined;
  }

  /** These messages arrive at once or never, and are neither shown nor counted. */
  #passUpkeep() {
    this.messages = this.messages.filter((each) => !isUpkeep(each) || this.#canArrive(each));
    const message = this.messages.find(isUpkeep);
    if (message) {
      this.pass(message);
    }
  }

  /** @param {Omit<Message, "id" | "place">} content */
  #add(content) {
    const channel = this.messages.filter(({ from, to }) => from === content.from && to === content.to);
    let place = 0;
    while (channel.some((each) => each.place === place)) {
      place++;
    }
    const message = {
      ...content,
      id: `m${this.#serial++}`,
      place: this.needsClick(content) ? place : undefined,
    };
    this.messages.push(message);
    return message;
  }

  // ---- The imports of the module ----

  /** A message that is sent across a cut is lost.
   * @param {number[]} numbers */
  #onSend(...numbers) {
    const [sender, receiver, kind, address, value, seq, ballot] = numbers;
    const [from, to] = [this.processes[sender].id, this.processes[receiver].id];
    const content = { from, to, kind: KINDS[kind], address, value, seq, ballot };
    const message = this.#add(content);
    this.processes[sender].sent.push(message);
    if (this.findObstacle(message) === "acrossCut") {
      this.messages.pop();
    } else if (!isUpkeep(message)) {
      this.#count(message);
    }
  }

  /** Counts a message. A hidden broker adds one message for each write, however many receivers that has.
   * @param {Message} message */
  #count(message) {
    const isFirstCopy = !this.counted.some(
      ({ from, value }) => from === message.from && value === message.value,
    );
    if (this.design.hidesBroker && isFirstCopy) {
      this.counted.push({ ...message, to: HIDDEN_BROKER });
    }
    this.counted.push(message);
  }

  /** @param {number[]} numbers */
  #onNote(...numbers) {
    const [index, kind, value, number] = numbers;
    const [process, event] = [this.processes[index], EVENTS[kind]];
    const client = this.clients.find((each) => each.value === value);

    if (event === "holds" || event === "delivers") {
      const write = this.#takeWrite(process, value, number);
      (event === "holds" ? process.held : process.delivered).push(write);
    } else if (event === "leads" || event === "stepsDown") {
      process.leads = event === "leads";
    } else if (event === "promises") {
      process.promised = number;
    } else if (event === "refuses" && client) {
      client.isRefused = true;
    } else if (event === "answers" && client?.node === process.id) {
      client.isAnswered = true;
    }
  }

  /** The write replaces one that the process holds under the same number. It keeps the id of the message
   * that has brought it, so that the stage moves it along.
   * @param {Process} process
   * @param {number} value
   * @param {number} seq
   * @returns {Write} */
  #takeWrite(process, value, seq) {
    const held = process.held.find((each) => each.seq === seq);
    const source = [held, this.#arriving].find((each) => each?.value === value);
    const isTaken = [...process.held, ...process.delivered].some(
      (each) => each !== held && each.id === source?.id,
    );

    process.held = process.held.filter((each) => each !== held);
    return { id: source && !isTaken ? source.id : `w${this.#serial++}`, value, seq };
  }
}
