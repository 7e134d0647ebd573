/* Requests to the Paxos client that serves this page. The page contacts no other process. */

const POLL_MS = 1000;
const TIMEOUT_MS = 15000;
const HURRY_MS = 200; /* the pause until the client has polled every member once */

/* Statuses of an answer. */
const NO_ANSWER = 0;
const CONFLICT = 409;
const TOO_LARGE = 413;
const TIMED_OUT = 504;

/* Sends a request and returns {status, body}. The status is NO_ANSWER if no valid answer arrives. */
async function ask(method, path, body) {
  try {
    const request = {method, cache: "no-store", signal: AbortSignal.timeout(TIMEOUT_MS)};
    if (body !== undefined) {
      request.body = JSON.stringify(body);
      request.headers = {"Content-Type": "application/json"};
    }
    const reply = await fetch(path, request);
    return {status: reply.status, body: await reply.json()};
  } catch {
    return {status: NO_ANSWER, body: {}};
  }
}

const isSuccess = (status) => status >= 200 && status < 300;

/* The instance of such an answer may hold only the repeat, which the learners discard. */
const isRepeat = (result) => result.repeated === true;

/* Why an operation has failed, in the reader's language; or "" if the client knows no cause. */
function explainCause(status, result) {
  if (status === NO_ANSWER) return word("no_client");
  const cause = language === "en" ? result.cause : result.causeInPortuguese;
  if (cause !== undefined) return word("cause", cause);
  if (status === TOO_LARGE) return word("too_large");
  return status < 500 ? word("cause", result.error) : ""; /* the forms send no such request */
}

/* Returns {heading, text} for a failed operation. A write that got no final answer may still take effect. */
function describeFailure(operation, status, result) {
  const isWrite = ["SET", "WRITE"].includes(operation.toUpperCase());
  const cause = explainCause(status, result);
  if (isWrite && (status === TIMED_OUT || status === NO_ANSWER)) {
    return {heading: word("uncertain"), text: `${word("uncertain_write")} ${cause}`.trim()};
  }
  const outcome = status >= 500 ? word(isWrite ? "unwritten" : "unread") : "";
  return {heading: word("refused"), text: `${outcome} ${cause}`.trim()};
}

/* Polls the cluster once a second while the page is visible, and passes on the changes. */
class Watch {
  constructor(onNews, onSilence) {
    this.onNews = onNews;
    this.onSilence = onSilence; /* gets the age of the last answer in microseconds, or null */
    this.operations = 0; /* the numbers from which the next poll continues */
    this.lines = 0;
    this.answeredAt = null;
    document.addEventListener("visibilitychange", () => {
      if (!document.hidden) this.hurry();
    });
    this.turn();
  }

  async turn() {
    this.timer = null;
    let pause = POLL_MS;
    try {
      if (!document.hidden) pause = await this.poll();
    } finally {
      this.timer = setTimeout(() => this.turn(), pause);
    }
  }

  /* Returns the pause until the next poll, in milliseconds. */
  async poll() {
    const {status, body} = await ask("GET", `cluster?operations=${this.operations}&lines=${this.lines}`);
    if (status !== 200) {
      this.onSilence(this.answeredAt === null ? null : (Date.now() - this.answeredAt) * 1000);
      return POLL_MS;
    }
    this.take(body);
    return body.members.some(({state}) => state === "unknown") ? HURRY_MS : POLL_MS;
  }

  /* A restarted client numbers its items from 1 again, and sends all of them. */
  take(news) {
    news.restarted = news.operations.next < this.operations || news.lines.next < this.lines;
    this.operations = news.operations.next;
    this.lines = news.lines.next;
    this.answeredAt = Date.now();
    this.onNews(news);
  }

  /* Polls at once, to show the result of a user's action. */
  hurry() {
    if (this.timer === null) return;
    clearTimeout(this.timer);
    this.turn();
  }
}
