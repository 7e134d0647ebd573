/* Starts the page, and turns keys and clicks into actions. Its states come from a Classroom, or from a
 * SavedScene if the page contains frames. */

/* A presenter's remote sends Page Up, Page Down, and "." or "b" for its third button. */
const FORWARD_KEYS = ["arrowright", "arrowdown", "pagedown"];
const BACK_KEYS = ["arrowleft", "arrowup", "pageup"];
const MENU_KEYS = [".", "b"];

/* A browser that forbids storage still works until it reloads. */
function openStorage(name) {
  try {
    return window[name] ?? {};
  } catch {
    return {};
  }
}

const stored = openStorage("localStorage");
const page = { notice: "", showsDiagram: false };
const source = byId("frames") ? new SavedScene(JSON.parse(byId("frames").textContent)) : new Classroom();

/* ---- showing ---- */

function refresh() {
  source.show();
}

function showCorner(first) {
  const view = button("!view", "", keyCap("v"), say(page.showsDiagram ? "cards" : "diagram"));
  fill("corner", first, view, button("!language", "", say("language")));
}

function showTools(commands, labelOfNext) {
  fill(
    "tools",
    ...commands.map(({ label, action, key }) => button(action, "", keyCap(key), label)),
    button("!back", "back", keyCap("←"), say("back")),
    button("!next", "next", keyCap(say("space")), labelOfNext),
  );
}

/* ---- actions ---- */

const PAGE_ACTIONS = {
  close() {},
  whole(text) {
    openDialog("", box("div", "whole", decodeURIComponent(text)));
  },
  view() {
    page.showsDiagram = !page.showsDiagram;
  },
  language() {
    language = language === "pt" ? "en" : "pt";
    stored.language = language;
  },
};

/* Remembers the number of a write that was chosen in the menu, so that the next one gets another value. */
function noteWrite(action) {
  if (!byId("menu").open) return;
  const entries = [...byId("menu").querySelectorAll("[data-write]")];
  const chosen = entries.find((entry) => entry.dataset.do === action);
  if (chosen) lastWrite = Number(chosen.dataset.write);
}

/* The page performs an action such as "!open menu" itself, and sends any other to the server. */
async function perform(action) {
  noteWrite(action);
  byId("menu").close();
  page.notice = "";
  try {
    if (action.startsWith("!")) {
      const [name, argument] = action.slice(1).split(" ");
      await (PAGE_ACTIONS[name] ?? source.actions[name])(argument);
    } else {
      await source.send(action);
    }
  } catch (error) {
    page.notice = error.message;
  }
  refresh();
}

/* ---- keys and clicks ---- */

/* These two return the action of a key, if it has one. */
function actionInMenu(event, key) {
  const entries = [...byId("menu").querySelectorAll("button")];
  const at = entries.indexOf(document.activeElement);
  if (event.target.tagName === "INPUT") {
    const typedAction = event.target.value.replace(/^!+/, ""); // it always goes to the server
    return key === "enter" ? typedAction : null;
  }
  if (FORWARD_KEYS.includes(key) || BACK_KEYS.includes(key)) {
    const step = FORWARD_KEYS.includes(key) ? 1 : -1;
    entries.at((at + step) % entries.length).focus();
    event.preventDefault();
    return null;
  }
  if (MENU_KEYS.includes(key)) return entries[at]?.dataset.do;
  return entries.find((entry) => entry.firstChild.textContent.toLowerCase() === key)?.dataset.do;
}

function actionOnPage(event, key) {
  const isOnButton = event.target.matches("#screen button");
  const scrollsDiagram = page.showsDiagram && (key === "arrowup" || key === "arrowdown");
  if (scrollsDiagram) {
    byId("diagram").scrollBy(0, (key === "arrowup" ? -0.5 : 0.5) * byId("diagram").clientHeight);
    event.preventDefault();
    return null;
  }
  if (key === "l") return "!language";
  if (key === "v") return "!view";
  if (source.canNavigate && (FORWARD_KEYS.includes(key) || (key === " " && !isOnButton))) return "!next";
  if (source.canNavigate && BACK_KEYS.includes(key)) return "!back";
  // The keys 1, 2, … choose an answer.
  const answer = !byId("question").hidden && byId("answers").children[key - 1]?.dataset.do;
  return answer || source.actionOfKey(key);
}

addEventListener("keydown", (event) => {
  if (event.ctrlKey || event.metaKey || event.altKey) return;
  const key = event.key.toLowerCase();
  const action = byId("menu").open ? actionInMenu(event, key) : actionOnPage(event, key);
  if (!action) return;
  event.preventDefault();
  if (!event.repeat) perform(action);
});

addEventListener("click", (event) => {
  const target = event.target.closest("[data-do]");
  if (event.detail > 0) target?.blur(); // after a click with the mouse, Space still means "next"
  if (target) perform(target.dataset.do);
});

addEventListener("resize", () => {
  filledWith.clear(); // rows and the diagram must be fitted again
  refresh();
});

// The page of the exercises gives its own language to a scene that it shows.
const wanted = document.documentElement.dataset.language ?? stored.language ?? navigator.language;
language = wanted.startsWith("pt") ? "pt" : "en";
source.start();
