/* Draws one state on the screen: for the projector, a phone, or a saved page. */

const LONG_SENTENCE = 150; // characters; a longer one gets a smaller font

/* Prevents a line break inside "x = 1". */
const unbroken = (text) => text?.replaceAll(" = ", "\u00a0=\u00a0");
const filledWith = new Map(); // the markup of each element that `fill` has filled

/* Replaces the content only if it differs, so that other students' votes do not interrupt a tap or an
 * animation. Returns true if it did. */
function fill(id, ...children) {
  const fresh = box("div", "", ...children);
  const focused = document.activeElement?.dataset.do;
  if (filledWith.get(id) === fresh.innerHTML) return false;
  filledWith.set(id, fresh.innerHTML);
  byId(id).replaceChildren(...fresh.childNodes);
  if (focused) [...byId(id).querySelectorAll("button")].find((each) => each.dataset.do === focused)?.focus();
  return true;
}

/* ---- the head ---- */

function drawHold(state) {
  if (!state.hold) return null;
  const kinds = [...new Set(state.hold.split(",").map(sayKind))].join(", ");
  const text = state.hold === "all" ? say("holdsAll") : say("holds", kinds);
  return box("span", "hold", text);
}

function showHead(state) {
  const position = state.steps > 1 && state.step > 0 && box("b", "", `${state.step}/${state.steps}`);
  document.title = `${state.title[language]} · Ordem`;
  fill("title", `${state.part} · ${state.title[language]}`, position, drawHold(state));
  if (state.offScript) {
    const restart = state.controls && button("!restart", "restart", keyCap("0"), say("next_restart"));
    fill("sentence", box("span", "off", say("offScript")), restart);
  } else {
    const placeholder = state.notice ? "" : say("opening");
    fill("sentence", unbroken(state.sentence?.[language]) ?? placeholder);
  }
  byId("sentence").className = classesOf({ long: byId("sentence").textContent.length > LONG_SENTENCE });
}

/* ---- the cards, or the diagram ---- */

function showCards(state) {
  const positions = positionsOfRows();
  const cards = byId("cards");
  const kind = state.exercise ? "exercise" : state.part;
  const flows = !state.hold && !state.exercise;
  cards.className = `${kind} of${state.cards.length} ${classesOf({ flows })}`;
  if (!fill("cards", ...drawCards(state))) return;
  for (const copy of document.querySelectorAll(".flying")) copy.remove();
  for (const card of cards.querySelectorAll(".exercise .card")) fitCard(card);
  for (const list of cards.querySelectorAll(":is(.network, .queue) .rows")) fitRows(list);
  for (const list of cards.querySelectorAll(".log .rows")) fitLog(list);
  for (const text of cards.querySelectorAll(":is(.row, .slot) .text")) fitText(text);
  if (state.animates && !matchMedia("(prefers-reduced-motion: reduce)").matches) animateRows(positions);
}

/* The server draws the diagram, and escapes its texts. */
function parseDiagram(diagram) {
  return diagram ? make("div", { innerHTML: diagram[language] }).firstChild : null;
}

/* A diagram scrolls rather than shrinks: students at the back of the room must be able to read it. */
function showDiagram(diagram) {
  const figure = byId("diagram");
  if (!fill("diagram", parseDiagram(diagram)) || !diagram) return;
  figure.scrollTop = figure.scrollHeight;

  // A gap at the end moves a row that the names would cut in half out of sight.
  const edge = figure.querySelector(".names").getBoundingClientRect().bottom;
  const rows = [...figure.querySelectorAll(".event")].map((row) => row.getBoundingClientRect());
  const cut = rows.find(({ top, bottom }) => top < edge - 1 && bottom > edge);
  if (cut) figure.querySelector(".picture").style.marginBottom = `${cut.bottom - edge}px`;
  figure.scrollTop = figure.scrollHeight;
}

function showUsers(state) {
  const isShown = (request) => request.kind === "publish" || request.status === "error";
  const draw = (request) =>
    box(
      "li",
      request.status,
      badge(state, request.client),
      box("span", "text", `${request.client}: ${request.text}`),
      box("small", "", request.reason || say(request.status)),
    );
  byId("users").hidden = state.part !== "parte5";
  fill("users", ...state.requests.filter(isShown).slice(-3).map(draw));
}

/* ---- the verdict ---- */

function hasResults(state) {
  const hasOutput = (card) => card.delivered.some((item) => item.kind !== "request");
  return state.cards.some((card) => card.role !== "sequencer" && (hasOutput(card) || card.values.length > 0));
}

/* The decided commands that an earlier instance, or an earlier place in their own, already has. */
function repeatsOf(state) {
  const commands = state.commands.toSorted((a, b) => a.number - b.number);
  const isFirst = (command) => commands.find((each) => each.name === command.name) === command;
  return commands.filter((command) => command.name !== "" && !isFirst(command));
}

function decisionsOf(state, toCome) {
  const decided = [...state.decided].sort((a, b) => a.number - b.number).slice(-3);
  const list = decided.map((each) => `#${each.number}\u00a0${each.text}`).join(",  ");
  const last = decided.at(-1);
  const repeats = repeatsOf(state)
    .filter((each) => each.number >= decided[0].number)
    .map((each) => say("inInstance", each.text, each.number));
  const remark =
    repeats.length > 0 ? say("repeats", repeats.join(", ")) : say("majority", last.number, last.label);
  return { tone: "good", headline: say("decided", list), sentence: `${remark} ${toCome}` };
}

/* Returns a verdict if writes wait because too few acceptors, or servers of the chat, are within reach. */
function lackOfMajority(state) {
  const role = state.quorum === "majority" ? "server" : "acceptor";
  const voters = state.cards.filter((card) => card.role === role);
  const majority = Math.floor(voters.length / 2) + 1;
  const countOnSide = (cut) => voters.filter((card) => isUp(card) && card.cut === cut).length;
  /* The chat's broker chooses the server of a request that names none. */
  const reachOf = ({ card }) =>
    card >= 0 ? countOnSide(state.cards[card].cut) : Math.max(countOnSide(true), countOnSide(false));
  const isOpenWrite = ({ kind, status, uuid }) =>
    status === "waiting" &&
    ["SET", "publish"].includes(kind) &&
    !state.commands.some((command) => command.name === uuid);

  if (voters.length === 0) return null;
  const blocked = state.requests.filter((request) => isOpenWrite(request) && reachOf(request) < majority);
  if (blocked.length === 0) return null;
  const sentence = say(`${role}Reach`, reachOf(blocked[0]), voters.length, majority);
  return { tone: "doubt", headline: say("noMajority", blocked.length), sentence };
}

const namesOf = (cards) => cards.map((card) => card.name).join(", ");

/* Says which messages are still to come, and which replicas. */
function stillToCome(state) {
  const count = messagesOf(state).length;
  const down = state.cards.filter((card) => !state.exercise && isReplica(card) && !isUp(card));
  const sentences = [count > 0 && say("inTransit", count), down.length > 0 && say("down", namesOf(down))];
  return sentences.filter(Boolean).join(" ");
}

function violationOf(verdict, word) {
  const sentence = verdict.sentence.replace(/^(.{80}.*?); .*/, "$1"); // a long story ends at a semicolon
  return { tone: "bad", headline: say(word, verdict.violated.join(", ")), sentence };
}

/* With a majority, the primary that is cut off stores posts, but cannot confirm them. */
function splitBrainOf(state, primaries) {
  const headline = say("twoPrimaries", namesOf(primaries));
  if (state.quorum === "none") return { tone: "doubt", headline, sentence: say("twoHistories") };
  if (!storesDiffer(state)) return { tone: "doubt", headline, sentence: say("oneMajority") };
  return { tone: "open", headline: say("differ"), sentence: `${headline}. ${say("oneMajority")}` };
}

/* Returns {tone, headline, sentence}. It is never good over replicas that differ, unless the sentence says
 * what is still to come. */
function verdictOf(state) {
  const verdict = state.verdict?.[language];
  const toCome = stillToCome(state);
  const behind = state.cards.filter((card) => obstacleOf(state, card));
  const primaries = state.cards.filter((card) => card.role === "server" && card.leads);
  const waiting = lackOfMajority(state);

  if (verdict?.violated.length > 0) return violationOf(verdict, "violated");
  if (verdict?.earlier) return violationOf(verdict.earlier, "violatedEarlier");
  if (primaries.length > 1) return splitBrainOf(state, primaries);
  if (waiting) return waiting;
  if (behind.length > 0) {
    const sentence = `${obstacleOf(state, behind[0]).reason} ${toCome}`;
    return { tone: "doubt", headline: say("behind", namesOf(behind)), sentence };
  }
  if (!state.exercise && storesDiffer(state) && messagesOf(state).length === 0) {
    const partition = state.cards.some((card) => card.cut) ? say("isPartitioned") : "";
    return { tone: "open", headline: say("differ"), sentence: `${partition} ${toCome}` };
  }
  if (verdict?.blocked.length > 0) {
    return { tone: "doubt", headline: say("blocked", verdict.blocked.join(", ")), sentence: say("stalled") };
  }
  if (state.decided?.length > 0) return decisionsOf(state, toCome);
  if (!verdict?.kept.length || !hasResults(state)) {
    return {
      tone: "open",
      headline: say(state.part === "paxos" ? "undecided" : "nothing"),
      sentence: toCome,
    };
  }
  return {
    tone: "good",
    headline: say("kept"),
    sentence: toCome || say("checked", verdict.kept.join("; ")),
  };
}

function showVerdict(state) {
  const { tone, headline, sentence } = verdictOf(state);
  const sign = { bad: "✗", good: "(✓)", doubt: "!", open: "?" }[tone];
  const warning = state.exercise?.isBeyondLevel && box("b", "", `${say("beyondLevel")} `);
  byId("verdict").className = tone;
  fill("verdict", box("b", "sign", sign), box("h2", "", unbroken(headline)), box("p", "", warning, sentence));
}

/* ---- the question ---- */

function textOfQuestion(state) {
  const question = state.question;
  if (question.card < 0) return question.text[language];
  return say("valueQuestion", question.key, state.cards[question.card].name);
}

/* `vote` is the answer of this browser: {answer, isSending}. */
function drawAnswer(question, index, vote, mayVote) {
  const count = question.counts?.[index];
  const isRight = question.right === index;
  const isMine = vote?.answer === index;
  const text = question.answers[index][language];
  const parts = [box("span", "", isRight ? `✓ ${text}` : text)];
  if (isMine) parts.push(box("small", "", say(vote.isSending ? "sending" : "yours")));
  if (count !== undefined && question.voted > 0) {
    const share = box("i", "share");
    share.style.width = `${(100 * count) / question.voted}%`;
    parts.push(box("b", "count", String(count)), share);
  }
  const marks = classesOf({ right: isRight, wrong: "right" in question && !isRight, mine: isMine });
  if (mayVote && !question.counts) return button(`!vote ${index}`, `answer ${marks}`, ...parts);
  return box("div", `answer ${marks}`, ...parts);
}

function tallyOf(state) {
  const { card, key, counts, right, voted } = state.question;
  if (!counts && !state.isSaved) return say("voted", voted);
  if (!counts) return state.mayVote ? say("answerFirst") : "";
  if (card >= 0 && right === undefined && state.settled) return say("mayChange", key);
  if (voted === 0) return "";
  return right === undefined ? say("closed") : say("wereRight", counts[right], voted);
}

function showQuestion(state) {
  const question = state.question;
  byId("question").hidden = !question;
  byId("verdict").hidden = Boolean(question);
  if (!question) return;
  fill("asked", textOfQuestion(state));
  fill("voted", tallyOf(state));
  fitQuestion(byId("asked"));
  const answers = question.answers.map((_, index) => drawAnswer(question, index, state.vote, state.mayVote));
  fill("answers", ...answers);
}

/* ---- everything ---- */

/* Besides the server's fields, the state has these of the browser:
 *
 *     controls       it may act on the processes
 *     mayVote, vote  it may answer the question; and its answer
 *     showsDiagram   it shows the diagram in place of the cards
 *     isSaved        it plays a saved scene
 *     animates       rows move to their new places */
function showState(state, diagram) {
  document.documentElement.lang = language === "pt" ? "pt-BR" : "en";
  byId("cards").hidden = state.showsDiagram;
  byId("diagram").hidden = !state.showsDiagram;
  showHead(state);
  showVerdict(state);
  showQuestion(state);
  showUsers(state);
  if (state.showsDiagram) {
    filledWith.delete("cards");
    showDiagram(diagram);
  } else {
    filledWith.delete("diagram");
    showCards(state);
  }
}
