/* The tab "Play": the student chooses each move. Its only state is a scene, which the engine plays again
 * after each change (port/play.c). */
import { strToU8 } from "fflate";
import { field, part } from "../../../../lab/lesson/ui/parts.js";
import { patch, sketch } from "../../../../lab/lesson/ui/stage/patch.js";
import { drawAction } from "../../../../lab/lesson/ui/stage/scenery.js";
import { Stage } from "../../../../lab/lesson/ui/stage/stage.js";
import { language } from "../../../../lab/lesson/ui/words.js";
import { describeFailure, studentFiles, tryJob } from "../lab.js";
import { download } from "../transfer.js";
import { showEditor } from "../views.js";
import { say } from "../words.js";
import { Board, describeMoves } from "./board.js";
import { expectations, joinSteps, parseScene, withGivens, writeScene } from "./scene_file.js";

const MODES = /** @type {const} */ (["deliver", "lose", "repeat"]);

/** @typedef {import("./scene_file.js").Scene} Scene */

/** The steps after the first `count` have been undone. A game is untouched until the student adds a move.
 * @typedef {Scene & {count: number, isUntouched?: boolean}} Game */

/** @param {Game} game
 * @param {string} step
 * @returns {Game} */
function withStep({ settings, steps, count }, step) {
  return { settings, steps: [...steps.slice(0, count), step], count: count + 1 };
}

/** Unlike a disabled button, it keeps the focus.
 * @param {string} id
 * @param {boolean} isPossible */
function allow(id, isPossible) {
  if (isPossible) {
    part(id).removeAttribute("aria-disabled");
  } else {
    part(id).setAttribute("aria-disabled", "true");
  }
}

export class Player {
  /** @type {Game | null} Its `count` ends before the first step that this code cannot take. */
  #game = null;
  /** The number of the student's moves from that step on. They stay, because other code may take them. */
  #unplayed = 0;
  /** @type {Play | null} The engine's last answer. */
  #play = null;
  /** @type {Game | null} The game of that answer. It differs while the engine works on a move. */
  #answered = null;
  /** @type {Play | null} The run until an earlier step, while the stage shows that. */
  #past = null;
  /** @type {Record<string, string>} The code that gave this answer. */
  #texts = {};
  #code = 0;
  #controller = new AbortController();
  /** @type {import("./board.js").Mode} */
  #mode = "deliver";
  #board = new Board();
  #run = 0;
  /** @type {StageMessage[]} Those on the stage. */
  #messages = [];

  /** @param {import("../editor.js").Editor} editor
   * @param {import("../stepper.js").Stepper} stepper */
  constructor(editor, stepper) {
    this.editor = editor;
    this.stepper = stepper;
    this.stage = new Stage(part("play-stage"), (messages, wantsLoss) =>
      this.#moveMessages(messages, wantsLoss ? "lose" : this.#mode),
    );
    stepper.onLookBack = (line) => this.#lookBack(line);
    part("play-round").onclick = () => this.#playRound();
    part("to-present").onclick = () => this.resume();
    part("beginning").onchange = () => this.#chooseBeginning();
    part("undo").onclick = () => this.#goTo(Number(this.#game?.count) - 1);
    part("redo").onclick = () => this.#mayRedo() && this.#goTo(Number(this.#game?.count) + 1);
    part("rewind").onclick = () => this.#rewind();
    part("replay").onclick = () => this.resume();
    part("save-run").onclick = () => this.#save();
  }

  /** Shows the workspace's last game, or begins one. */
  resume() {
    const game = this.editor.workspace.game();
    return game ? this.#show(game) : this.takeOver("", 0);
  }

  /** Forgets what belongs to another workspace or language. */
  reset() {
    this.#controller.abort();
    this.#game = this.#play = null;
    this.#unplayed = 0;
    this.#beginRun();
    this.#draw("");
  }

  /** Asks the student, if a new game would replace their own moves. */
  mayReplaceGame() {
    const game = this.editor.workspace.game();
    const hasOwnMoves = game !== null && !game.isUntouched && game.steps.length > 1;
    return !hasOwnMoves || confirm(say("askReplaceGame"));
  }

  /** Continues a run after so many of its steps.
   * @param {string} trace
   * @param {number} steps */
  async takeOver(trace, steps) {
    const news = await this.#ask("takeOver", trace, String(steps));
    if (news?.kind === "scene") {
      await this.open(parseScene(news.text).scene);
    }
  }

  /** The same for the run that is being played. The later moves can be redone.
   * @param {number} steps */
  goBackTo(steps) {
    const index = this.#play?.ends.findIndex((end) => end >= steps) ?? -1;
    return index >= 0 ? this.#goTo(index + 1) : undefined;
  }

  /** @param {Scene} scene */
  open(scene) {
    this.#beginRun();
    return this.#show({ ...scene, count: scene.steps.length, isUntouched: true });
  }

  showOutdated() {
    part("replay-notice").hidden = this.#game === null || this.#code === this.editor.workspace.fingerprint();
  }

  // ---- Moves ----

  /** Nothing moves on the stage from the game before, and nothing counts as changed. */
  #beginRun() {
    this.#board = new Board();
    this.#mode = "deliver";
    this.#run++;
  }

  /** While the engine works, the buttons still belong to the state before. */
  #mayMove() {
    if (this.#past !== null) {
      part("play-notice").textContent = say("isPast");
    }
    return this.#past === null && !this.#isBusy();
  }

  #mayRedo() {
    return this.#game !== null && this.#unplayed === 0 && this.#game.count < this.#game.steps.length;
  }

  /** The calm ending, if the main button offers it in place of a round. */
  #offeredEnding() {
    const isOffered = this.#play?.isStuck && this.#past === null && this.#messages.length === 0;
    return isOffered ? this.#play?.moves.find(({ kind }) => kind === "calm")?.step : undefined;
  }

  #playRound() {
    const ending = this.#offeredEnding();
    if (ending === undefined) {
      this.#moveMessages(this.#messages, this.#mode);
    } else {
      this.#take(ending);
    }
  }

  /** @param {string} step */
  #take(step) {
    if (this.#game && this.#mayMove()) {
      this.#show(withStep(this.#game, step));
    }
  }

  /** The messages of one click become one step of the game.
   * @param {StageMessage[]} messages
   * @param {import("./board.js").Mode} mode */
  #moveMessages(messages, mode) {
    if (this.#game === null || !this.#mayMove() || messages.length === 0) {
      return;
    }
    if (mode === "lose" && !this.#play?.loses) {
      part("play-notice").textContent = say("noLosses");
    } else if (mode !== "lose" && messages.every(({ obstacle }) => obstacle !== undefined)) {
      part("play-notice").textContent = String(messages[0].obstacle);
    } else {
      this.#playGame(this.#game, [mode, ...messages.map(({ id }) => id)], "");
    }
  }

  /** @param {number} count */
  #goTo(count) {
    const game = this.#game;
    return game && count >= 1 && count <= game.steps.length ? this.#show({ ...game, count }) : undefined;
  }

  /** After an error, it begins a new game. */
  #rewind() {
    if (this.#play === null && this.mayReplaceGame()) {
      this.takeOver("", 0);
    } else if (this.#play !== null && this.#game?.count !== 1) {
      this.#goTo(1);
    }
  }

  #chooseBeginning() {
    const settings = this.#play?.beginnings[Number(field("beginning").value)].settings;
    if (settings && this.#game) {
      this.#beginRun();
      this.#show({ ...this.#game, settings, count: 1 });
    }
  }

  /** Where each node needs its own value, two nodes exchange theirs.
   * @param {Card} changed
   * @param {number} wanted */
  #chooseGiven(changed, wanted) {
    const { cards, givens, hasDistinctGivens } = /** @type {Play} */ (this.#past ?? this.#play);
    const game = /** @type {Game} */ (this.#game);
    const chosen = cards.map((card) => {
      if (card === changed) {
        return givens[wanted];
      }
      const mustYield = hasDistinctGivens && card.given === wanted;
      return givens[mustYield ? changed.given : card.given];
    });
    this.#show({ ...game, count: game.count + this.#unplayed, settings: withGivens(game.settings, chosen) });
  }

  #save() {
    const { files, broken } = /** @type {Play} */ (this.#play);
    const { settings, steps, count } = /** @type {Game} */ (this.#game);
    const { exercise } = this.editor.workspace;
    const unplayed = steps.slice(count, count + this.#unplayed);
    const scene = { settings, steps: [...steps.slice(0, count), expectations(broken), ...unplayed] };
    const programs = files.map((name) => /** @type {[string, string]} */ ([name, this.#texts[name]]));
    const name = download({ [`${exercise.name}.scene`]: writeScene(exercise.title(), scene, programs) }, "");
    part("play-notice").textContent = say("savedRun", name);
  }

  // ---- The engine ----

  #isBusy() {
    return part("play").getAttribute("aria-busy") === "true";
  }

  /** Returns undefined after an error, or if a later job has replaced this one.
   * @param {"play" | "takeOver"} entry
   * @param {string} input
   * @param {string} moves WORD_MOVES of port/play.c */
  async #ask(entry, input, moves) {
    const { workspace, name } = this.editor;
    const files = studentFiles(workspace.files(), name, this.#play?.files[0]);
    const words = [
      workspace.exercise.name,
      workspace.exercise.algorithm ?? "",
      workspace.exercise.lastLevel ?? "",
      moves,
      ...files.keys(),
    ];
    const job = { entry, arguments: words, isPortuguese: language.isPortuguese, wantsPoints: false };
    /** @type {News | undefined} */
    let answer;

    this.#controller.abort();
    const { signal } = (this.#controller = new AbortController());
    part("play").setAttribute("aria-busy", "true");
    this.#texts = workspace.files();
    this.#code = workspace.fingerprint();
    this.editor.fixLines();
    files.set("/runs/input", strToU8(input));
    const failure = await tryJob({ ...job, files }, signal, (news) => {
      answer = news.kind === "play" || news.kind === "scene" ? news : answer;
    }).then(describeFailure, describeFailure);

    if (signal.aborted) {
      return undefined;
    }
    if (failure !== undefined) {
      this.#play = null;
      this.#draw(failure);
      return undefined;
    }
    return answer;
  }

  /** @param {Scene} scene
   * @param {string} moves */
  async #askToPlay(scene, moves) {
    const play = await this.#ask("play", writeScene("-", scene, [["-", ""]]), moves);
    return play?.kind === "play" ? play : undefined;
  }

  /** A lull or the calm ending is one move of the game, so a step inside it needs a scene of single steps.
   * That scene does not tell a lost message from a late one.
   * @param {string} singleSteps */
  async #askInsideMove(singleSteps) {
    const past = await this.#askToPlay(parseScene(singleSteps).scene, "");
    return past?.loses ? { ...past, cards: past.cards.map((card) => ({ ...card, messages: [] })) } : past;
  }

  /** Puts a step of the timeline on the stage, and leaves the game as it is. Changed code would give another
   * run, so the stage then stays.
   * @param {StoryLine} line */
  async #lookBack({ number, end = 0 }) {
    const [game, present] = [this.#game, this.#play];
    const isCurrent = game === this.#answered && this.#code === this.editor.workspace.fingerprint();
    if (game === null || present === null || !isCurrent) {
      return;
    }
    let past = await this.#askToPlay({ ...game, steps: game.steps.slice(0, game.count) }, `until ${end}`);
    const singleSteps = number === "" ? undefined : past?.singleSteps;
    past = singleSteps ? await this.#askInsideMove(singleSteps) : past;
    if (past === undefined) {
      return;
    }
    this.#past = past.steps < present.steps ? past : null;
    const words = singleSteps && present.loses ? "pastWithoutMessages" : "pastStep";
    part("past-step").textContent = number === "" ? say("pastStart") : say(words, number);
    part("play-notice").textContent = "";
    this.#drawStage([]);
    part("play").setAttribute("aria-busy", "false");
  }

  /** Stores the game, and shows it.
   * @param {Game} game */
  #show(game) {
    this.#keep(game);
    return this.#playGame(game, [], "");
  }

  /** If a step is not possible with this code, the run ends before it. The stored game keeps all its steps,
   * because the next code may take them again.
   * @param {Game} game
   * @param {string[]} chosen a mode, and the messages that are to move after the game's steps
   * @param {string} notice */
  async #playGame(game, chosen, notice) {
    const scene = { ...game, steps: game.steps.slice(0, game.count) };
    this.#game = game;

    const play = await this.#askToPlay(scene, chosen.join(" "));
    if (play === undefined) {
      return;
    }
    if (play.notice !== "" && play.ends.length > 0) {
      this.#unplayed += game.count - play.ends.length;
      const reason = play.hasEnded ? say("endsEarlier") : say("impossibleMove", play.notice);
      const played = { ...game, count: play.ends.length };
      await this.#playGame(played, [], `${reason} ${say("unplayedMoves", this.#unplayed)}`);
      return;
    }
    if (play.added.length > 0) {
      const caption = say(chosen[0] === "lose" ? "manyLost" : "manyArrive", play.added.length);
      this.#keep(withStep(game, joinSteps(play.added, caption)));
    }
    // A message that an undone move has sent also goes without arriving.
    const lost = /deliver|repeat/.test(chosen[0]) ? [] : this.#messages.map(({ id }) => id);
    this.#play = play;
    this.#answered = this.#game;
    this.#board.follow(play);
    this.#draw(notice || play.notice || (play.isBeyondLevel ? say("beyondLevel") : ""), lost);
  }

  /** @param {Game} game */
  #keep(game) {
    this.#game = game;
    this.#unplayed = 0;
    this.editor.workspace.keepGame(game);
  }

  // ---- Drawing ----

  /** @param {string} notice without an answer of the engine, it is an error
   * @param {string[]} lost the messages that do not arrive, if they are gone */
  #draw(notice, lost = []) {
    const play = this.#play;
    const { count = 0 } = this.#game ?? {};
    const endings = describeMoves(play?.moves ?? [], (step) => this.#take(step));
    const hadFocus = part("table").contains(document.activeElement);

    this.#past = null;
    allow("undo", count > 1);
    allow("rewind", count > 1 || play === null);
    allow("redo", this.#mayRedo());
    field("save-run").disabled = field("beginning").disabled = play === null;
    part("play-notice").textContent = play ? notice : "";
    part("play-error").textContent = play ? "" : notice.trimEnd();
    patch(part("endings"), ...endings.map((each) => drawAction(each)));
    this.#drawBeginnings();
    this.showOutdated();
    this.stepper.showPlay(play);
    this.#drawStage(lost);
    if (play === null && notice !== "") {
      showEditor(true);
      this.stepper.markError(notice);
    }
    if (hadFocus && !part("table").contains(document.activeElement)) {
      part("undo").focus({ preventScroll: true }); // the run has ended, and has no other move
    }
    part("play").setAttribute("aria-busy", "false");
  }

  #drawBeginnings() {
    const { beginnings = [], level, cards = [] } = this.#play ?? {};
    const options = beginnings.map((each, index) =>
      Object.assign(new Option(say("beginning", each.level, each.nodes), String(index)), {
        title: each.title,
      }),
    );
    const chosen = beginnings.findIndex((each) => each.level === level && each.nodes === cards.length);
    if (chosen < 0 && level) {
      options.push(Object.assign(new Option(say("beginning", level, cards.length)), { disabled: true }));
    }
    part("beginning").replaceChildren(...options);
    options.at(chosen)?.setAttribute("selected", "");
  }

  /** Only a level with duplicates keeps the messages that have arrived. */
  #drawModes() {
    const canRepeat = this.#play?.cards.some(({ messages }) => messages.some((each) => each.hasArrived));
    if ((this.#mode === "repeat" && !canRepeat) || (this.#mode === "lose" && !this.#play?.loses)) {
      this.#mode = "deliver";
    }
    const choose = (/** @type {import("./board.js").Mode} */ mode) => {
      this.#mode = mode;
      this.#drawStage(this.#messages.map(({ id }) => id));
      const refusal = mode === "lose" ? "noLosses" : "noRepeats";
      part("play-notice").textContent = this.#mode === mode ? "" : say(refusal);
    };
    const buttons = MODES.map((mode) => {
      const attributes = {
        class: mode,
        "aria-pressed": String(mode === this.#mode),
        onclick: () => choose(mode),
      };
      return sketch("button", attributes, say(`${mode}Mode`));
    });
    patch(part("modes"), sketch("span", {}, say("aClick")), buttons);
  }

  /** @param {string[]} lost */
  #drawStage(lost) {
    this.#drawModes();
    const shown = this.#past ?? this.#play;
    const board = this.#past ? this.#board.forPast(this.#past) : this.#board;
    const picture = shown
      ? board.describe(shown, this.#mode, this.#take.bind(this), this.#chooseGiven.bind(this))
      : { processes: [], messages: [] };
    this.#messages = picture.messages;
    const offersEnding = this.#offeredEnding() !== undefined;
    part("past-notice").hidden = this.#past === null;
    part("play-round").textContent = say(offersEnding ? "calm" : `${this.#mode}Round`);
    allow("play-round", offersEnding || (this.#past === null && picture.messages.length > 0));
    this.stage.draw({ ...picture, run: this.#run, hasBundles: true, lost });
  }
}
