/* Each move of the tab "Play" has the engine play the whole run again. Starting its programs and repeating
 * their events would take most of that time. So these programs outlive a job, and remember their answers. */

const HOSTS_KEPT = 16; // a run has one, and one for each node; an undone move may leave more

/** The questions that hosts have had form a tree.
 * @typedef {object} Exchange
 * @property {Exchange | null} before
 * @property {Map<string, Exchange>} after by their questions
 * @property {[lines: string, recordsLines: boolean]} question
 * @property {string} answer
 * @property {string} [node] that got the last event
 * @property {string} [description] of that node */

/** @param {Exchange} exchange */
function pathTo(exchange) {
  const path = [];
  for (let at = exchange; at.before !== null; at = at.before) {
    path.push(at);
  }
  return path.reverse();
}

export class Recollection {
  /** @type {Exchange} */
  #root = { before: null, after: new Map(), question: ["", false], answer: "" };
  /** @type {Map<Exchange, Program>} The running hosts, by their last exchange; the oldest is first. */
  #hosts = new Map();
  /** @type {Map<string, string>} */
  #rulings = new Map();
  /** @type {Program | null} */
  #checker = null;

  /** @param {string} subject the exercise and the code */
  constructor(subject) {
    this.subject = subject;
  }

  /** @param {() => Program} start
   * @returns {Program} */
  host(start) {
    let last = this.#root;
    const answerWith = (/** @type {Exchange} */ exchange) => (last = exchange).answer;

    return {
      ask: (...question) => {
        const known = last.after.get(question.join());
        return known ? answerWith(known) : this.#askAnew(last, question, start).then(answerWith);
      },
      describe: (node) => (node === last.node ? last.description : undefined),
      stop() {},
    };
  }

  /** A checker's answer depends on no earlier question.
   * @param {() => Program} start
   * @returns {Program} */
  checker(start) {
    return {
      ask: (lines) => {
        const ruling = this.#rulings.get(lines) ?? String((this.#checker ??= start()).ask(lines, false));
        this.#rulings.set(lines, ruling);
        return ruling;
      },
      describe: () => undefined,
      stop() {},
    };
  }

  close() {
    this.#hosts.forEach((host) => host.stop());
    this.#checker?.stop();
  }

  /** @param {Exchange} before
   * @param {Exchange["question"]} question
   * @param {() => Program} start */
  async #askAnew(before, question, start) {
    const running = this.#hosts.get(before);
    const host = running ?? start();
    this.#hosts.delete(before);

    try {
      for (const earlier of running ? [] : pathTo(before)) {
        await host.ask(...earlier.question);
      }
      const answer = await host.ask(...question);
      const { node } = JSON.parse(String(question[0].trimEnd().split("\n").at(-1)));
      const exchange = { before, after: new Map(), question, answer, node, description: host.describe(node) };
      before.after.set(question.join(), exchange);
      this.#keep(exchange, host);
      return exchange;
    } catch (error) {
      host.stop();
      throw error;
    }
  }

  /** @param {Exchange} exchange
   * @param {Program} host */
  #keep(exchange, host) {
    this.#hosts.set(exchange, host);
    if (this.#hosts.size > HOSTS_KEPT) {
      const [[oldest, unused]] = this.#hosts;
      this.#hosts.delete(oldest);
      unused.stop();
    }
  }
}
