/* The steps of the lesson. */
import { Broker } from "./broker.js";
import { Cluster } from "./cluster.js";
import { Takeover } from "./takeover.js";

/** @typedef {object} Step
 * @property {"parte1" | "parte2" | "parte3" | "parte4" | "paxos" | "takeover"} name begins its words
 * @property {import("./cluster.js").Design} design
 * @property {import("./outcome.js").Result[]} findings the results that its tab keeps. One replaces only
 * those before it */

const PAXOS = { name: "paxos", hasLeader: true, hasElection: true };

/** @type {Step[]} */
export const STEPS = [
  { name: "parte1", design: { name: "parte1" }, findings: ["lucky", "disagree"] },
  { name: "parte2", design: { name: "parte2", hub: "broker" }, findings: ["lucky", "disagree"] },
  {
    name: "parte3",
    design: { name: "parte3", hub: "sequencer", hidesBroker: true },
    findings: ["agree", "stop"],
  },
  {
    name: "parte4",
    design: { name: "parte4", hasLeader: true, hidesBroker: true },
    findings: ["agree", "stop"],
  },
  { name: "paxos", design: PAXOS, findings: ["agree", "survive"] },
  { name: "takeover", design: PAXOS, findings: ["safe"] },
];

/** @param {Step} step
 * @param {WebAssembly.Module} module of its design
 * @param {boolean} reportsVotes the switch of the last step */
export function makeCluster({ name, design }, module, reportsVotes) {
  if (name === "takeover") {
    return new Takeover(design, module, reportsVotes);
  }
  return design.hub === "broker" ? new Broker(design, module) : new Cluster(design, module);
}
