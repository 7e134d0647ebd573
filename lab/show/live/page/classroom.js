/* The page during a lesson: it follows the server's state, and sends the teacher's actions or a vote. */

const POLL_LIMIT_MS = 12000; // the server answers a poll after 8 s at the latest
const CALL_LIMIT_MS = 5000;
const RETRY_MS = 1000;
const TOOLBAR_KEYS = "wkxtsm"; // the other commands are only in the menu

const sleep = (ms) => new Promise((resume) => setTimeout(resume, ms));

/* Throws an error with the server's `status`, or without one if no answer came in time. */
async function call(path, options = {}, limit = CALL_LIMIT_MS) {
  const controller = options.controller ?? new AbortController();
  const timer = setTimeout(() => controller.abort(), limit);
  let response;
  let answer;
  try {
    response = await fetch(path, { method: options.method, body: options.body, signal: controller.signal });
    answer = await response.json();
  } catch {
    throw new Error(say("offline"));
  } finally {
    clearTimeout(timer);
  }
  if (!response.ok) throw Object.assign(new Error(answer.error), { status: response.status });
  return answer;
}

class Classroom {
  present = null; // the server's {state, diagram}
  earlier = null; // an earlier one that the teacher is looking at
  teacher = null; // the answer to /teacher, if the key is right
  poll = null; // the AbortController of the current poll
  isSending = false;
  missedQuestion = null; // the id of one that closed before this browser's vote arrived
  tab = openStorage("sessionStorage");

  async start() {
    stored.voter ??= crypto.getRandomValues(new Uint32Array(4)).join("-");
    addEventListener("hashchange", () => this.signIn());
    /* A phone that has slept or changed its network waits on a dead connection, so it polls again. */
    addEventListener("online", () => this.poll?.abort());
    document.addEventListener("visibilitychange", () => {
      if (!document.hidden) this.poll?.abort();
    });
    await this.signIn();
    this.sendVote();
    this.follow();
  }

  /* The key leaves the address bar, which the whole class can read. */
  async signIn() {
    if (location.hash.length > 1) this.tab.teacher = location.hash.slice(1);
    history.replaceState(null, "", location.pathname);
    page.notice = "";
    this.teacher = null;
    try {
      if (this.tab.teacher) this.teacher = await call(`teacher?key=${this.tab.teacher}`, {}, POLL_LIMIT_MS);
    } catch (error) {
      page.notice = error.message;
    }
    refresh();
  }

  /* Polls forever. A single failure is usual after an aborted poll, so only the second one is shown. */
  async follow() {
    let version = 0;
    let failures = 0;
    for (;;) {
      this.poll = new AbortController();
      try {
        const answer = await call(`state?after=${version}`, { controller: this.poll }, POLL_LIMIT_MS);
        if (failures > 1) page.notice = "";
        this.receive(answer);
        version = answer.version;
        failures = 0;
      } catch {
        version = 0;
        failures++;
        if (failures > 1) {
          page.notice = say("offline");
          await sleep(RETRY_MS);
        }
      }
      refresh();
    }
  }

  /* An answer without a diagram keeps the previous one. */
  receive(answer) {
    const previous = this.present?.state;
    const isNewScene = answer.state.scene !== previous?.scene || answer.state.step === 0;
    if (isNewScene) lastWrite = 0;
    if (answer.state.frame !== previous?.frame) this.earlier = null;
    this.present = { diagram: this.present?.diagram, ...answer };
  }

  /* ---- votes ---- */

  /* Repeats the stored vote until the server has answered. The student may change it meanwhile. */
  async sendVote() {
    if (this.isSending) return;
    this.isSending = true;
    while (stored.unsent) {
      const query = stored.unsent;
      try {
        await call(`vote?${query}&voter=${stored.voter}`, { method: "POST" });
      } catch (error) {
        const isRefused = error.status >= 400 && error.status < 500;
        if (!isRefused) {
          await sleep(RETRY_MS);
          continue;
        }
        if (stored.unsent === query) stored.question = "";
        this.missedQuestion = new URLSearchParams(query).get("question");
      }
      if (stored.unsent === query) stored.unsent = "";
    }
    this.isSending = false;
    refresh();
  }

  /* This browser's vote on the question, or null. */
  voteOn(question) {
    if (this.teacher || !question || stored.question !== question.id) return null;
    return { answer: Number(stored.answer), isSending: Boolean(stored.unsent) };
  }

  /* ---- actions ---- */

  async send(action) {
    this.earlier = null;
    await call(`do?key=${this.tab.teacher}`, { method: "POST", body: action }, POLL_LIMIT_MS);
  }

  async showFrame(number) {
    if (number < 0) return;
    this.earlier = null;
    if (number >= this.present.state.frame) return;
    const frame = await call(`state?frame=${number}`);
    this.earlier = { ...frame, number };
  }

  menuOf(name) {
    return menuOf(this.present.state, this.teacher.scenes, name);
  }

  commands() {
    return commandsOf(this.present.state, this.teacher.scenes);
  }

  actions = {
    vote: (answer) => {
      const question = this.present.state.question.id;
      Object.assign(stored, { question, answer, unsent: `question=${question}&answer=${answer}` });
      this.sendVote();
    },
    back: () => this.showFrame((this.earlier?.number ?? this.present.state.frame) - 1),
    next: () => (this.earlier ? this.showFrame(this.earlier.number + 1) : this.send("next")),
    restart: () => this.send(`scene ${this.present.state.scene}`),
    open: (name) => openMenu(say(name), this.menuOf(name)),
    card: (index) => {
      const state = this.present.state;
      openMenu(state.cards[index].name, menuOfCard(state, state.cards[index]));
    },
    type: () => {
      const placeholder = this.menuOf("write")[0]?.action ?? "";
      openDialog(say("type"), make("input", { placeholder, ariaLabel: say("type") }));
    },
    code: () => {
      const { qr, address } = this.teacher;
      const isLocal = /\/\/(127\.|\[::1\]|localhost)/.test(address);
      const warning = isLocal && box("p", "", say("local"));
      openDialog(say("join"), drawQrCode(qr), box("p", "address", address), warning);
    },
  };

  get canNavigate() {
    return Boolean(this.teacher && this.present);
  }

  actionOfKey(key) {
    if (!this.canNavigate) return null;
    if (MENU_KEYS.includes(key) || key === "?") return "!open menu";
    const message = !this.earlier && messagesOf(this.present.state).find((each) => keyOf(each) === key);
    if (message) return `let @${message.id}`;
    return this.commands().find((command) => command.key === key)?.action;
  }

  /* ---- showing ---- */

  labelOfNext() {
    const state = this.present.state;
    if (this.earlier) return say("forward");
    const isOver = state.next === "scene" && state.scene + 1 === this.teacher.scenes.length;
    return say(isOver ? "end" : `next_${state.next}`);
  }

  drawCorner() {
    if (this.earlier) return box("b", "", say("earlier"));
    if (!this.teacher) return null;
    return button("!code", "", keyCap("c"), `${say("join")}: ${this.teacher.address.replace("http://", "")}`);
  }

  /* A late vote is reported only until the next question appears. */
  notice() {
    const state = this.present?.state;
    if (state?.question && state.question.id !== this.missedQuestion) this.missedQuestion = null;
    return page.notice || (this.missedQuestion && say("tooLate")) || (this.teacher && state?.notice);
  }

  show() {
    fill("notice", this.notice());
    if (!this.present) return;
    const { state, diagram } = this.earlier ?? this.present;
    document.body.className = classesOf({ earlier: this.earlier, busy: this.present.state.busy });
    showCorner(this.drawCorner());
    if (this.teacher) {
      const tools = this.commands().filter((command) => TOOLBAR_KEYS.includes(command.key));
      showTools(tools, this.labelOfNext());
    }
    const own = {
      controls: Boolean(this.teacher) && !this.earlier,
      mayVote: !this.teacher,
      vote: this.voteOn(state.question),
      showsDiagram: page.showsDiagram,
      animates: true,
    };
    showState({ ...state, ...own }, diagram);
  }
}
