/* The cluster of the last step. node3 takes over from node1, which is cut off with a decided write. */
import { Cluster } from "./cluster.js";

/** @typedef {import("./cluster.js").Message} Message */

export class Takeover extends Cluster {
  /** The new leader's heartbeat and the timer of node1's learner fire once, after node1 has returned. */
  #mayCatchUp = true;

  /** @param {import("./cluster.js").Design} design
   * @param {WebAssembly.Module} module
   * @param {boolean} emptiesPromises the network removes the earlier vote from each promise */
  constructor(design, module, emptiesPromises) {
    super(design, module);
    this.emptiesPromises = emptiesPromises;
    this.#reachBeginning();
  }

  /** Only node1 gets both votes for x = 1. Its Accept for node3, and node3's prepare, stay at the cut. */
  #reachBeginning() {
    const [node1, , node3] = this.nodes;
    const [clientA, clientB] = this.clients;

    this.write(clientA);
    this.deliver(/** @type {Message} */ (this.find("request", "A", "node1")));
    this.deliver(/** @type {Message} */ (this.find("update", "node1", "node2")));
    const vote = /** @type {Message} */ (this.find("vote", "node2", "node1"));
    this.messages = this.messages.filter(({ kind }) => kind !== "vote");
    this.fire("timeOut", node3);
    node1.isCutOff = true;
    this.deliver(vote); // only now, so that the heartbeat about the decision is lost

    clientB.node = node3.id;
    this.write(clientB);
    this.marks.clear();
  }

  /** The oldest such message in transit.
   * @param {Message["kind"]} kind
   * @param {string} from
   * @param {string} to */
  find(kind, from, to) {
    return this.messages.find((each) => each.kind === kind && each.from === from && each.to === to);
  }

  /** @param {Pick<Message, "kind">} message */
  needsClick({ kind }) {
    return kind !== "request" && kind !== "upkeep";
  }

  /** @param {Message} message */
  deliver(message) {
    super.deliver(message);
    if (this.emptiesPromises) {
      for (const promise of this.messages.filter(({ kind, writes }) => kind === "promise" && writes > 0)) {
        this.rules.emptyPromise(promise.address);
        Object.assign(promise, { writes: 0, value: 0, seq: 0 });
      }
    }
  }

  reconnect() {
    this.nodes[0].isCutOff = false;
  }

  /** Client B's request waits until node3 leads. In the end, node1 asks for the votes that it has missed. */
  nextEvent() {
    const [node1, , node3] = this.nodes;
    const request = this.find("request", "B", "node3");
    const isBehind = !node1.isCutOff && node1.applied.length < node3.applied.length;

    if (request && node3.leads) {
      return () => this.deliver(request);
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
