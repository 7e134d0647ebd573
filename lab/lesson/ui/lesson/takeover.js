/* The cluster of the last step. node1 decides a write and is cut off, and node3 takes over. */
import { Cluster } from "./cluster.js";

/** @typedef {import("./cluster.js").Message} Message */

export class Takeover extends Cluster {
  /** Client B has its own key: a second write to x would hide the loss of the first. */
  keys = ["x", "y"];
  /** Until the cut, the network lets through only what node1 needs for its majority. */
  isBeforeCut = true;
  /** The new leader's heartbeat and the timer of node1's learner fire once, after node1 has returned. */
  #mayCatchUp = true;

  /** @param {import("./cluster.js").Design} design
   * @param {WebAssembly.Module} module
   * @param {boolean} reportsVotes if not, the network removes the earlier vote from each promise */
  constructor(design, module, reportsVotes) {
    super(design, module);
    this.reportsVotes = reportsVotes;
    this.clients[1].node = "node3";
  }

  /** The oldest such message in transit.
   * @param {Message["kind"]} kind
   * @param {string} from
   * @param {string} to */
  find(kind, from, to) {
    return this.messages.find((each) => each.kind === kind && each.from === from && each.to === to);
  }

  /** @param {Pick<Message, "kind">} message */
  needsClick(message) {
    return super.needsClick(message) || message.kind === "promise" || message.kind === "refusal";
  }

  /** Before the cut, only the messages for node1's majority arrive. So its heartbeat about the decision
   * never does.
   * @param {Pick<Message, "from" | "to" | "kind">} message */
  findObstacle(message) {
    const { from, to, kind } = message;
    const isNeeded = from === to || to === "node1" || (kind === "update" && to === "node2");
    return this.isBeforeCut && !isNeeded ? "isSlow" : super.findObstacle(message);
  }

  /** @param {Message} message */
  pass(message) {
    super.pass(message);
    if (this.reportsVotes === false) {
      for (const promise of this.messages.filter(({ kind, seq }) => kind === "promise" && seq > 0)) {
        this.rules.emptyPromise(promise.address);
        Object.assign(promise, { value: 0, seq: 0 });
      }
    }
  }

  /** What the visitor can do to node1 now, if anything. */
  findFault() {
    const [node1, , node3] = this.nodes;
    if (this.isBeforeCut) {
      return this.clients[0].isAnswered ? "cut" : undefined;
    }
    return node1.isCutOff && node3.leads ? "reconnect" : undefined;
  }

  /** The slow votes are lost. node1's accept for node3 waits at the cut. */
  cut() {
    this.isBeforeCut = false;
    this.nodes[0].isCutOff = true;
    this.lost = this.messages.filter(({ kind }) => kind === "vote").map(({ id }) => id);
    this.messages = this.messages.filter(({ id }) => !this.lost.includes(id));
  }

  reconnect() {
    this.nodes[0].isCutOff = false;
  }

  nextEvent() {
    return this.findArrival() ?? (this.isBeforeCut ? this.#findEventBeforeCut() : this.#findEventAfterCut());
  }

  /** The first write needs no click. */
  #findEventBeforeCut() {
    const [clientA] = this.clients;
    const [accept] = this.offers();
    return clientA.value === 0 ? () => this.write(clientA) : accept && (() => this.pass(accept));
  }

  /** Client B's write waits until node3 leads. In the end, node1 asks for the votes that it has missed. */
  #findEventAfterCut() {
    const [node1, , node3] = this.nodes;
    const [, clientB] = this.clients;
    const hasPrepared = node3.sent.some(({ kind }) => kind === "prepare");
    const isBehind = !node1.isCutOff && node1.delivered.length < node3.delivered.length;

    if (clientB.value === 0) {
      return () => this.write(clientB);
    }
    if (!hasPrepared) {
      return () => this.fire("timeOut", node3);
    }
    if (clientB.isRefused && node3.leads) {
      return () => this.request(clientB, node3.id);
    }
    if (isBehind && this.#mayCatchUp && this.offers().length === 0) {
      return () => {
        this.#mayCatchUp = false;
        this.fire("timeOut", node3);
        this.fire("catchUp", node1);
      };
    }
    return undefined;
  }
}
