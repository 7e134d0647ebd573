/* The cluster of step 2. The broker has a queue for each node. The visitor chooses the order in which the
 * copies of the writes enter each queue, and they leave it in that order. */
import { Cluster } from "./cluster.js";

/** @typedef {import("./cluster.js").Message} Message */

export class Broker extends Cluster {
  /** @type {Message[]} All copies that have entered a queue, in that order. */
  entered = [];

  /** The copies are inside the broker until they leave their queues.
   * @param {Pick<Message, "from" | "to" | "kind">} message */
  findObstacle(message) {
    const isInside = message.from === "broker";
    return isInside && this.process("broker").isDown ? "brokerDown" : super.findObstacle(message);
  }

  /** @param {Message} message */
  pass(message) {
    if (message.kind !== "update") {
      super.pass(message);
      return;
    }
    /** @type {Message} */
    const queued = { ...message, kind: "queued", place: undefined };
    this.messages = [...this.messages.filter((each) => each !== message), queued];
    this.entered.push(queued);
  }
}
