/* The card of each process. */

const VALUES_SHOWN = 4;
const SLOTS_SHOWN = 4; // instances of Paxos
const OLD_VALUE_LENGTH = 6; // characters

const byName = (a, b) => a.name.localeCompare(b.name);

/* ---- parts of all cards ---- */

function leads(card) {
  return card.leads || card.role === "leader";
}

function statusOf(card) {
  if (card.state !== "up") return say(card.state);
  if (card.cut) return (leads(card) ? "★ " : "") + say("cutOff");
  if (!leads(card)) return "";
  return say(card.role === "server" ? "primary" : "leads");
}

function drawHead(state, card, extra) {
  const name = box("span", "text", card.name);
  const parts = [badge(state, card.name), name, extra, box("small", "", statusOf(card))];
  if (!state.controls) return box("h2", "head", ...parts);
  return button(`!card ${state.cards.indexOf(card)}`, "head", ...parts);
}

function drawFrame(card, ...children) {
  const frame = box("article", `card ${card.state} ${card.role} ${card.cut ? "cut" : ""}`, ...children);
  frame.dataset.name = card.name;
  return frame;
}

function drawSection(state, card, classes, title, place) {
  return box("div", classes, box("h3", "", title), drawRows(state, card, place));
}

function drawNetwork(state, card) {
  const count = card.transit.length;
  return drawSection(state, card, "network", say("transit") + (count > 2 ? `: ${count}` : ""), "transit");
}

function drawFact(classes, title, ...children) {
  return box("p", `fact ${classes}`, box("small", "", title), box("span", "", ...children));
}

/* The latest request at a process, unless it is a write that succeeded. */
function drawRequest(state, card) {
  const request = state.requests.findLast((each) => state.cards[each.card] === card);
  if (!request || card.role === "server") return null;
  if (request.read !== undefined) {
    return drawFact("request", say("read"), `${request.key} = ${request.read ?? "–"}`);
  }
  if (request.status === "ok") return null;
  const fact = drawFact("request", say(request.status === "error" ? "refused" : "wants"), request.text);
  fact.title = request.reason;
  return fact;
}

/* ---- a replica that is behind ---- */

const isReplica = (card) => hasRole(card, "node leader follower learner server");

/* Returns {reason, label, action}: the fault that keeps a write from a replica, and the button that ends it.
 * Returns null if the replica lacks no write, or if a message that the teacher can release may bring it. */
function obstacleOf(state, card) {
  const mayHelp = (message) => !isBlocked(message) && (message.card === card || !isReplica(message.card));
  if (!state.settled || !card.behind || messagesOf(state).some(mayHelp)) return null;

  const heal = { reason: say("isPartitioned"), label: say("heal"), action: "heal" };
  const down = state.cards.find((each) => !isUp(each) && !hasRole(each, "node follower learner"));
  if (card.cut) return heal;
  if (down) return { reason: say("isDown", down.name), ...killOrStartAt(state, down)[0] };
  if (state.cards.some((each) => each.cut)) return heal;
  if (state.hold) return { reason: say("timerStopped"), label: say("flow"), action: "flow" };
  return { reason: say("mayArrive") };
}

function drawObstacle(state, card) {
  const obstacle = obstacleOf(state, card);
  if (!obstacle) return null;
  const way = state.controls && obstacle.action && button(obstacle.action, "", obstacle.label);
  return box("div", "obstacle", box("h3", "", say("lacksWrite")), box("p", "", obstacle.reason), way);
}

/* ---- the store ---- */

/* The class of a value that is `width` characters wide, on a card with `count` values. */
function sizeOfValue(width, count) {
  if (count > 1 || width > 10) return "long";
  return width > 7 ? "medium" : "";
}

/* True if two running replicas have different values, or in the chat different posts. */
function storesDiffer(state) {
  const itemsOf = (card) => (card.role === "server" ? card.delivered : card.values);
  const storeOf = (card) => JSON.stringify(itemsOf(card).map((item) => item.text).sort());
  return new Set(state.cards.filter((card) => isUp(card) && isReplica(card)).map(storeOf)).size > 1;
}

/* True if the judge has found a violation, and a running process has another value for this key. */
function differsFromOthers(state, item) {
  const isViolated = state.verdict?.en.violated.length > 0;
  const values = state.cards.filter((card) => card.state === "up").flatMap((card) => card.values);
  return isViolated && values.some((other) => other.name === item.name && other.text !== item.text);
}

function shorten(text, length) {
  const characters = [...text];
  return characters.length > length ? `${characters.slice(0, length).join("")}…` : text;
}

/* A new value follows the old one, which is struck out. A learner's card lists the old ones anyway. */
function drawValue(state, card, item, count) {
  const start = `${item.name} = `;
  const showsOld = item.fresh && card.role !== "learner";
  const old = showsOld ? shorten(item.old.slice(start.length), OLD_VALUE_LENGTH) : "";
  const size = sizeOfValue(item.text.length + old.length / 2, count);
  const marks = classesOf({ fresh: item.fresh, differs: differsFromOthers(state, item) });
  const text = box("b", "", start, old && box("s", "", old), item.text.slice(start.length));
  return box("p", `value ${size} ${marks}`, text);
}

/* Counts the keys that have no room. A click shows the whole store. */
function drawMoreKeys(card) {
  const hidden = card.values.length - VALUES_SHOWN;
  if (hidden <= 0) return null;
  const texts = [...card.values].sort(byName).map((item) => item.text);
  const store = { whole: texts.join(", ") };
  return withWholeText(box("p", "more", `+${hidden}`, drawOpener(store)), store);
}

/* Shows the keys that changed last. */
function drawStore(state, card) {
  const values = card.values.slice(-VALUES_SHOWN).sort(byName);
  if (values.length === 0) {
    return [box("p", "value unset", box("b", "", `${state.requests[0]?.key || "x"} = –`))];
  }
  return [...values.map((item) => drawValue(state, card, item, values.length)), drawMoreKeys(card)];
}

/* ---- parts 1 to 5 ---- */

function drawSummary(state, card) {
  const figure = (title, text) =>
    box("p", "value medium", title && box("small", "", title), box("b", "", text));
  if (card.role === "sequencer") {
    const last = card.tallies[0];
    return [figure(say("lastNumber"), last ? `#${last.label}` : "–")];
  }
  if (card.role === "server") {
    const count = card.delivered.length;
    return [figure("", say(count === 1 ? "post" : "posts", count))];
  }
  return drawStore(state, card);
}

function drawReplica(state, card) {
  const heading = { sequencer: "numbered", server: "stored" }[card.role] ?? "delivered";
  return drawFrame(
    card,
    drawHead(state, card),
    drawNetwork(state, card),
    drawObstacle(state, card),
    card.queued.length > 0 && drawSection(state, card, "queue", say("queued"), "queued"),
    card.waiting.length > 0 && drawSection(state, card, "queue", say("heldBack"), "waiting"),
    drawSection(state, card, "log", say(heading), "delivered"),
    box("div", "state", ...drawSummary(state, card), drawRequest(state, card)),
  );
}

/* ---- Paxos: proposers and learners above, and a row of slots for each acceptor below ---- */

const acceptorsOf = (state) => state.cards.filter((card) => card.role === "acceptor");
const ballotOf = (card) => card.facts.find((fact) => fact.name === "ballot");

/* Shows the promises for the proposer's ballot, and the votes for its latest instance. */
function drawTallies(state, card, ballot) {
  const tallies = card.tallies.filter((tally) => tally.label === ballot);
  const promises = tallies.find((tally) => tally.kind === "promise");
  const votes = tallies.filter((tally) => tally.kind === "accepted");
  const latest = votes.sort((a, b) => a.detail - b.detail).at(-1);
  const total = acceptorsOf(state).length;
  const draw = (title, count) =>
    drawFact(2 * count > total ? "enough" : "", title, say("outOf", count, total));
  return [
    draw(say("promises"), promises?.number ?? 0),
    latest && draw(say("votes", latest.detail), latest.number),
  ];
}

function drawProposer(state, card) {
  const ballot = ballotOf(card)?.label;
  const tallies = ballot && card.state === "up" ? drawTallies(state, card, ballot) : [];
  return drawFrame(
    card,
    drawHead(state, card, ballot && badge(state, ballot)),
    drawNetwork(state, card),
    box("div", "state", ...tallies, drawRequest(state, card)),
  );
}

function drawLearner(state, card) {
  const delivered = drawSection(state, card, "log", say("delivered"), "delivered");
  return drawFrame(
    card,
    drawHead(state, card),
    card.transit.length > 0 && drawNetwork(state, card),
    card.transit.length === 0 && (drawObstacle(state, card) ?? delivered),
    box("div", "state", ...drawStore(state, card)),
  );
}

/* The latest instances that an acceptor has, and at least two. */
function instancesOf(state) {
  const numbers = acceptorsOf(state).flatMap((card) => card.facts.map((fact) => fact.number));
  const last = Math.max(2, ...numbers);
  const count = Math.min(last, SLOTS_SHOWN);
  return Array.from({ length: count }, (_, index) => last - count + 1 + index);
}

function drawSlot(state, card, instance) {
  const accepted = card.facts.find((fact) => fact.kind === "accepted" && fact.number === instance);
  const decided = state.decided.find((each) => each.number === instance);
  if (!accepted) return box("p", "slot empty");
  const marks = classesOf({ fresh: accepted.fresh, decided: decided?.text === accepted.text });
  return box("p", `slot ${marks}`, badge(state, accepted.label), box("span", "text", accepted.text));
}

function drawAcceptor(state, card) {
  const promise = ballotOf(card);
  const isFresh = promise?.fresh && promise.label;
  return drawFrame(
    card,
    drawHead(state, card),
    box("p", `promise ${isFresh ? "fresh" : ""}`, promise?.label ? badge(state, promise.label) : "–"),
    ...instancesOf(state).map((instance) => drawSlot(state, card, instance)),
    box("div", "network", drawRows(state, card, "transit")),
  );
}

function drawSlotTitles(state) {
  const titles = instancesOf(state).map((instance) => {
    const isDecided = state.decided.some((each) => each.number === instance);
    if (isDecided) return box("h3", "slot decided", say("instanceDecided", instance));
    return box("h3", "slot", say("instance", instance));
  });
  const promised = box("h3", "promise", say("promised"));
  return box("div", "titles", box("span", "head"), promised, ...titles, box("h3", "network", say("transit")));
}

function drawPaxos(state) {
  const others = state.cards.filter((card) => card.role !== "acceptor");
  const draw = (card) => (card.role === "proposer" ? drawProposer(state, card) : drawLearner(state, card));
  const acceptors = acceptorsOf(state).map((card) => drawAcceptor(state, card));
  return [
    box("div", "proposers", ...others.map(draw)),
    box("div", `acceptors slots${instancesOf(state).length}`, drawSlotTitles(state), ...acceptors),
  ];
}

/* ---- exercises ---- */

const isList = (item) => item.text.startsWith(`${item.name} = [`);

/* A list may grow, and must not move the other variables. */
function listsLast(items) {
  return [...items].sort((a, b) => isList(a) - isList(b) || byName(a, b));
}

function drawChip(item, marksChanges) {
  const marks = classesOf({ fresh: marksChanges && item.fresh, list: isList(item) });
  return withWholeText(box("span", `chip ${marks}`, drawLabel(item, ""), drawOpener(item)), item);
}

function drawVariables(classes, title, items) {
  if (items.length === 0) return null;
  const marksChanges = classes !== "timers"; // the board replaces all timers at every step
  const chips = items.map((item) => drawChip(item, marksChanges));
  return box("p", `variables ${classes}`, title && box("small", "", title), ...chips);
}

function drawNode(state, card) {
  const given = state.exercise.givens[state.cards.indexOf(card)];
  return drawFrame(
    card,
    drawHead(state, card, given && box("span", "given", given)),
    drawNetwork(state, card),
    drawSection(state, card, "log", say("outputs"), "delivered"),
    drawVariables("prints", "", [...card.facts].sort(byName)),
    drawVariables("timers", say("timers"), card.timers),
    drawVariables("disk", say("disk"), listsLast(card.values)),
  );
}

/* ---- all cards ---- */

function drawCards(state) {
  if (state.cards.length === 0) return [];
  if (state.exercise) return state.cards.map((card) => drawNode(state, card));
  if (state.part === "paxos") return drawPaxos(state);
  return state.cards.map((card) => drawReplica(state, card));
}
