/* The teacher's commands. An entry of a menu is {label, action, key}. An action is a line of a scene, which
 * the server performs, or it begins with "!" and the page performs it. */

const ENTRY_KEYS = "123456789acdefghjkmnpqrstuvwxyz"; // B chooses the entry that has the focus

let lastWrite = 0; // the number of the latest write that this page has sent

const isUp = (card) => card.state === "up" || card.state === "starting";
const hasRole = (card, roles) => roles.split(" ").includes(card.role);
const currentKey = (state) => state.requests.at(-1)?.key || "x";

/* The number of the next write. The state may not show the previous one yet. */
function nextWrite(state) {
  const writes = state.requests.filter((request) => request.kind === "SET" || request.kind === "publish");
  return Math.max(writes.length, lastWrite) + 1;
}

/* ---- the entries about one process ---- */

/* An entry for each user of the chat. `card` is null for a post that may go to any server. */
function postsAt(state, card) {
  const channel = state.requests.find((request) => request.kind === "channel")?.key;
  if (!channel) return [];
  const users = state.requests.filter((request) => request.kind === "login").map((request) => request.client);
  const write = nextWrite(state);
  const arrow = card ? ` → ${card.name}` : "";
  const at = card ? `at ${card.name} ` : "";
  return users.map((user) => ({
    label: `${user}${arrow}: post ${write}`,
    action: `${at}${user} pub ${channel} post ${write}`,
    write,
  }));
}

function writesAt(state, card) {
  if (state.exercise) {
    return card.offers.map(({ text }) => ({
      label: `${card.name}: ${text}`,
      action: `${card.name} ${text}`,
    }));
  }
  if (card.role === "server") return isUp(card) ? postsAt(state, card) : [];
  if (!hasRole(card, "node leader proposer")) return [];
  const write = nextWrite(state);
  const isNumbered = state.part === "parte3" || state.part === "parte4";
  const value = isNumbered ? 10 * write : write; // a value must not look like a seq
  const command = `SET ${currentKey(state)} ${value}`;
  return [{ label: `${card.name}: ${command}`, action: `${card.name} ${command}`, write }];
}

function killOrStartAt(state, card) {
  const verb = isUp(card) ? "kill" : "start";
  return [{ label: `${say(verb)} ${card.name}`, action: `${verb} ${card.name}` }];
}

function cutOrHealAt(state, card) {
  const side = state.cards.filter((each) => each.cut || each === card).map((each) => each.name);
  if (card.cut || side.length === state.cards.length) {
    return [{ label: `${say("heal")} (${card.name})`, action: "heal" }];
  }
  return [{ label: `${say("cut")} ${card.name}`, action: `cut ${side.join(" ")}` }];
}

function timeoutsAt(state, card) {
  if (state.exercise) {
    return card.timers.map(({ text }) => ({
      label: `${card.name}: ${text}`,
      action: `time ${card.name} ${text}`,
    }));
  }
  if (!state.hold || !isUp(card) || hasRole(card, "acceptor sequencer")) return [];
  return [{ label: `${say("time")}: ${card.name}`, action: `time ${card.name}` }];
}

function questionsAt(state, card) {
  if (!hasRole(card, "node leader follower learner")) return [];
  const key = currentKey(state);
  return [{ label: `${say("ask")}: ${key}, ${card.name}`, action: `ask ${key} at ${card.name}` }];
}

const CARD_MENUS = {
  write: writesAt,
  killOrStart: killOrStartAt,
  cutOrHeal: cutOrHealAt,
  time: timeoutsAt,
  ask: questionsAt,
};

function menuOfCard(state, card) {
  return Object.values(CARD_MENUS).flatMap((entriesAt) => entriesAt(state, card));
}

/* ---- menus ---- */

function menuOfMessages(state, verb) {
  const messages = messagesOf(state).filter((message) => verb === "lose" || !isBlocked(message));
  return messages.map((message) => {
    const kind = state.part === "paxos" ? sayKind(message.kind) : message.kind;
    const content = state.exercise ? message.text : `${kind} ${message.detail || message.text}`;
    return {
      label: `${message.from} → ${message.card.name}: ${content}`,
      action: `${verb} @${message.id}`,
      key: keyOf(message),
    };
  });
}

/* A post goes to any server, unless a partition makes the choice matter. */
function menuOf(state, scenes, name) {
  if (name === "menu") return commandsOf(state, scenes).filter((command) => command.key !== "m");
  if (name === "release") return menuOfMessages(state, "let");
  if (name === "lose") return menuOfMessages(state, "lose");
  if (name === "scenes") {
    return scenes.map((scene, index) => ({
      label: `${scene.part} · ${scene[language]}`,
      action: `scene ${index}`,
    }));
  }
  if (name === "write" && state.part === "parte5" && !state.cards.some((card) => card.cut)) {
    return postsAt(state, null);
  }
  return state.cards.flatMap((card) => CARD_MENUS[name](state, card));
}

/* The commands that are possible now. */
function commandsOf(state, scenes) {
  const hasEntries = (name) => menuOf(state, scenes, name).length > 0;
  const menu = (name, key, word = name) =>
    hasEntries(name) && { label: say(word), action: `!open ${name}`, key };
  const command = (word, action, key) => ({ label: say(word), action, key });
  const holdOrFlow = state.hold ? "flow" : "hold";
  return [
    menu("release", "r"),
    hasEntries("release") && command("all", "let all", "a"),
    menu("lose", "d"),
    menu("write", "w", state.exercise ? "request" : "write"),
    menu("killOrStart", "k"),
    menu("cutOrHeal", "x"),
    menu("time", "t"),
    state.exercise ? command("calm", "calm delivering", "h") : command(holdOrFlow, holdOrFlow, "h"),
    menu("ask", "q"),
    command("type", "!type", "/"),
    command("next_restart", "!restart", "0"),
    menu("scenes", "s"),
    command("code", "!code", "c"),
    command("diagram", "!view", "v"),
    command("language", "!language", "l"),
    command("menu", "!open menu", "m"),
  ].filter(Boolean);
}

/* ---- dialogs ---- */

function openDialog(title, ...children) {
  const close = button("!close", "entry", keyCap("Esc"), say("close"));
  byId("menu").replaceChildren(box("h2", "", title), ...children.filter(Boolean), close);
  byId("menu").className = children.length > 12 ? "wide" : "";
  byId("menu").showModal();
}

function openMenu(title, entries) {
  const draw = ({ label, action, key, write }, index) => {
    const entry = button(action, "entry", keyCap(key ?? ENTRY_KEYS[index] ?? ""), label);
    if (write) entry.dataset.write = write;
    return entry;
  };
  openDialog(title, ...entries.map(draw));
}

/* `modules` has the code's squares row by row. Scanners need a margin of four squares. */
function drawQrCode(modules) {
  const side = Math.sqrt(modules.length);
  let path = "";
  modules.forEach((isDark, index) => {
    if (isDark) path += `M${index % side} ${Math.floor(index / side)}h1v1h-1z`;
  });
  const properties = {
    viewBox: `-4 -4 ${side + 8} ${side + 8}`,
    class: "qr",
    "shape-rendering": "crispEdges",
  };
  return svg("svg", properties, svg("path", { d: path }));
}
