/* The rows of a card: messages, commands and outputs. An element with data-do is a button; page.js handles
 * its click. */

const MESSAGE_KEYS = "123456789efgjnpuyz"; // the other letters are commands, or look like digits

const byId = (id) => document.getElementById(id);
const keyCap = (key) => make("kbd", {}, key.length > 1 ? key : key.toUpperCase());
const keyOf = (message) => MESSAGE_KEYS[message.shortcut - 1] ?? "";
const isBlocked = (message) => message.cut || message.behind;
const messagesOf = (state) => state.cards.flatMap((card) => card.transit.map((item) => ({ ...item, card })));

/* These leave out children that are false or empty. */
function box(tag, classes, ...children) {
  return make(tag, { className: classes }, ...children.filter(Boolean));
}

function button(action, classes, ...children) {
  return make("button", { className: classes, "data-do": action }, ...children.filter(Boolean));
}

/* The names whose value is true: classesOf({ fresh: true, cut: false }) is "fresh". */
function classesOf(conditions) {
  return Object.keys(conditions)
    .filter((name) => conditions[name])
    .join(" ");
}

/* ---- colours and shapes: one for each node, proposer or user ---- */

function toneOf(state, name) {
  if (state.part === "parte5") {
    const users = [...new Set(state.requests.map((request) => request.client))];
    return `tone${(users.indexOf(name) % 6) + 1}`;
  }
  // The last digit of "node2", "proposer-2" or a ballot such as "5.2".
  const number = /^(?:node|proposer-|\d+\.)(\d)$/.exec(name)?.[1] ?? 0;
  return `tone${number}`;
}

/* "node2" becomes 2, "proposer-1" P1 and "ana" A. A ballot stays as it is. */
function shortName(name) {
  const isBallot = /^\d+\.\d$/.test(name);
  if (isBallot) return name;
  const digit = /\d$/.exec(name)?.[0] ?? "";
  if (/^node\d$/.test(name)) return digit;
  const [initial = ""] = name;
  return initial.toUpperCase() + digit;
}

function badge(state, name) {
  return box("b", `badge ${toneOf(state, name)}`, shortName(name));
}

/* ---- the content of a row: its owner's badge, and {kind, ballot, seq, text} ---- */

function paxosContent(state, item) {
  if (item.kind) {
    const kind = item.kind === "refused" ? say("refusal") : sayKind(item.kind);
    return { owner: item.from, tone: item.label, kind, ballot: item.label, text: item.detail };
  }
  const request = state.requests.find((each) => each.uuid === item.name);
  return { owner: state.cards[request?.card]?.name ?? item.from, text: item.text };
}

/* A copy of the chat names only a seq. Its post is on the card of its sender. */
function chatContent(state, item) {
  const post = state.cards[item.source]?.delivered.find((each) => each.label === item.label);
  const owner = item.kind === "copy" && post ? post.from : item.from;
  return { owner, kind: item.kind && say(item.kind), text: item.text || post?.text };
}

function exerciseContent(item, place) {
  if (place === "transit") return { owner: item.from, text: item.text };
  return { sign: item.kind === "request" ? `${say("request").toLowerCase()}:` : "⇒", text: item.text };
}

/* A learner counts commands, and in Paxos "#" names an instance. */
function recoveredContent(state, item) {
  if (state.part === "paxos") return { owner: "↻", text: say("restored", sayOrdinal(Number(item.label))) };
  return { owner: "↻", text: say("recovered", item.label) };
}

function contentOf(state, item, place) {
  if (state.exercise) return exerciseContent(item, place);
  if (item.kind === "recovered") return recoveredContent(state, item);
  if (state.part === "paxos") return paxosContent(state, item);
  if (state.part === "parte5") return chatContent(state, item);
  return { owner: item.from, seq: item.label, text: item.text };
}

/* The right end of a row: the key that releases it, the sign of a partition, or its place in the order. */
function drawRowEnd(state, card, item, place) {
  if (item.cut) return box("small", "", "✂");
  if (place === "transit") {
    const hasKey = state.controls && !item.behind && keyOf(item) !== "";
    return hasKey ? keyCap(keyOf(item)) : null;
  }
  const needsOrdinal = place === "delivered" && !item.label && !state.exercise;
  if (!needsOrdinal) return null;
  const position = card.role === "learner" ? item.number : card.delivered.indexOf(item) + 1;
  return box("small", "", sayOrdinal(position));
}

/* The server shortens the texts of an exercise, and escapes them. */
function drawLabel(item, classes) {
  return make("span", { className: classes, title: item.whole ?? item.text, innerHTML: item.brief });
}

/* A click on the element will show the whole text of a shortened item. */
function withWholeText(element, item) {
  if (item.whole) element.dataset.do = `!whole ${encodeURIComponent(item.whole)}`;
  return element;
}

function drawOpener(item) {
  return item.whole && withWholeText(box("span", "opener"), item);
}

function drawRow(state, card, item, place) {
  const { owner, tone, sign, kind, ballot, seq, text = "" } = contentOf(state, item, place);
  const isButton = place === "transit" && state.controls && !isBlocked(item);
  const marks = classesOf({
    fresh: item.fresh && place === "delivered" && item === card.delivered.at(-1),
    blocked: isBlocked(item),
    asked: state.exercise && place === "delivered" && item.kind === "request",
  });
  const row = box(
    isButton ? "button" : "div",
    `row ${place} ${toneOf(state, tone || owner || card.name)} ${marks}`,
    sign ? box("span", "seq", sign) : badge(state, owner),
    kind && box("span", "kind", kind),
    ballot && badge(state, ballot),
    seq && box("span", "seq", `#${seq}`),
    state.exercise ? drawLabel(item, "text") : make("span", { className: "text", title: text }, text),
    drawOpener(item),
    drawRowEnd(state, card, item, place),
  );
  row.dataset.moves = `${card.name}/${item.name || item.id}`;
  row.dataset.source = state.cards[item.source]?.name ?? "";
  if (!isButton) return withWholeText(row, item);
  row.dataset.do = `let @${item.id}`;
  return row;
}

function drawRows(state, card, place) {
  return box("div", "rows", ...card[place].map((item) => drawRow(state, card, item, place)));
}

/* ---- fitting ---- */

const overflows = (list) => list.scrollHeight > list.clientHeight + 1;

/* Makes the text of a row or a slot smaller, and then gives it a second line, before its end is cut off. */
function fitText(text) {
  for (const size of ["tight", "tighter"]) {
    if (text.scrollWidth > text.clientWidth) text.classList.add(size);
  }
}

/* A question that needs a second line gets smaller, until two lines fit. */
function fitQuestion(question) {
  question.className = "";
  for (const size of ["small", "smaller"]) {
    if (overflows(question)) question.classList.add(size);
  }
}

/* Makes the rows of a list smaller until they fit. If they never do, a last line counts the hidden ones. */
function fitRows(list) {
  for (const size of ["small", "smaller"]) {
    if (overflows(list)) list.classList.add(size);
  }
  if (!overflows(list)) return;
  const rows = [...list.children];
  const more = box("p", "more");
  list.append(more);
  for (let hidden = 1; hidden < rows.length; hidden++) {
    rows.at(-hidden).classList.add("spare");
    more.textContent = say("more", hidden);
    if (!overflows(list)) break;
  }
}

/* A log shows its end, and no row in part. A count of the earlier rows replaces its title. The reader can
 * scroll to them. */
function fitLog(list) {
  if (overflows(list)) list.classList.add("small");
  if (!overflows(list)) return;
  list.scrollTop = list.scrollHeight;
  const { top, bottom } = list.getBoundingClientRect();
  const isAbove = (row) => row.getBoundingClientRect().top < top;
  const earlier = [...list.children].filter(isAbove);
  if (earlier.length === 0) return; // only its padding has no room
  list.style.maxHeight = `${Math.max(0, bottom - earlier.at(-1).getBoundingClientRect().bottom)}px`;
  list.scrollTop = list.scrollHeight;
  list.before(box("h3", "earlierRows", say("earlierRows", earlier.length)));
}

/* Variables are never cut off. They get smaller before they take the last message or output of a card. A card
 * that is still too full shows its parts at their own height, and scrolls. */
function fitCard(card) {
  const log = card.querySelector(".log");
  const messages = card.querySelector(".network .rows");
  log.style.minHeight = `calc(2rem + ${log.lastChild.lastChild?.offsetHeight ?? 0}px)`;
  const isTooFull = () => overflows(card) || messages.firstChild?.offsetHeight > messages.clientHeight;
  for (const size of ["small", "smaller", "scrolls"]) {
    if (isTooFull()) card.classList.add(size);
  }
}

/* ---- moving ---- */

function positionsOfRows() {
  const rows = [...byId("screen").querySelectorAll(".row"), ...document.querySelectorAll(".flying")];
  return new Map(rows.map((row) => [row.dataset.moves, row.getBoundingClientRect()]));
}

/* A copy of the row moves above the cards, while the row itself is invisible. */
function flyRow(row, from, to) {
  const duration = 500;
  const copy = box("div", `${row.className} flying`, ...row.cloneNode(true).childNodes);
  copy.dataset.moves = row.dataset.moves;
  Object.assign(copy.style, {
    left: `${to.x}px`,
    top: `${to.y}px`,
    width: `${to.width}px`,
    height: `${to.height}px`,
    fontSize: getComputedStyle(row).fontSize,
  });
  document.body.append(copy);
  row.animate({ opacity: [0, 0] }, duration);
  const translate = [`${from.x - to.x}px ${from.y - to.y}px`, "0 0"];
  copy.animate({ translate }, { duration, easing: "ease-out" }).onfinish = () => copy.remove();
}

/* A row slides from its old position. A new message comes from the card of its sender. */
function animateRows(positions) {
  for (const row of byId("cards").querySelectorAll(".row")) {
    const to = row.getBoundingClientRect();
    const list = row.parentNode.getBoundingClientRect();
    const sender = byId("cards").querySelector(`[data-name="${row.dataset.source}"]`);
    const from = positions.get(row.dataset.moves) ?? sender?.getBoundingClientRect();
    const isVisible = to.height > 0 && to.top >= list.top && to.bottom <= list.bottom + 1;
    if (from && isVisible && Math.hypot(from.x - to.x, from.y - to.y) >= 2) flyRow(row, from, to);
  }
}
