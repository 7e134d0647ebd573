/* What "Run" does: it repeats the last failing run, and searches. */
import { strFromU8, strToU8 } from "fflate";
import { field, part } from "../../../lab/lesson/ui/parts.js";
import { language } from "../../../lab/lesson/ui/words.js";
import { describeFailure, prepare, studentFiles, tryJob } from "./lab.js";
import * as result from "./result.js";
import { say } from "./words.js";

/** @param {"idle" | "running"} phase */
export function showPhase(phase) {
  document.body.dataset.phase = phase;
  part("run").textContent = say(phase === "running" ? "stop" : "run");
  part("progress").hidden = phase !== "running";
}

export class Trial {
  #controller = new AbortController();
  #events = 0;
  #began = 0;
  #shownSeconds = -1;
  /** @type {Story | undefined} The short story of the verdict: its failing run, or its passing one. */
  #story;
  /** @type {Story | undefined} The last failing run, with the new code. */
  #repetition;
  #caption = "";
  /** @type {Verdict | undefined} */
  #verdict;

  /** @param {import("./editor.js").Editor} editor
   * @param {import("./stepper.js").Stepper} stepper
   * @param {string | undefined} seed a result from before 2.2.0 has none
   * @param {string} file it wins if several files define a node */
  constructor(editor, stepper, seed, file) {
    this.editor = editor;
    this.stepper = stepper;
    this.workspace = editor.workspace;
    this.code = this.workspace.fingerprint();
    this.seed = seed;
    this.file = file;
    this.files = studentFiles(this.workspace.files(), file);
  }

  cancel() {
    this.#controller.abort();
  }

  /** True if the same search can run again, and so gives the same result. */
  isRepeatable() {
    return this.seed !== undefined && this.code === this.workspace.fingerprint();
  }

  /** Returns false if the trial was cancelled, so that the page shows another result. */
  async run() {
    this.editor.beginRun();
    result.beginRun();
    showPhase("running");
    await this.#guard(async () => {
      result.showProgress(say("starting"));
      await prepare();
      if (this.workspace.savedRun === null || (await this.#repeat())) {
        await this.#search();
      }
    });
    if (!this.#controller.signal.aborted) {
      showPhase("idle");
    }
    return !this.#controller.signal.aborted;
  }

  /** Shows the result of an earlier visit. It tells the failing run again, with the current code.
   * @param {import("./workspace.js").StoredResult} stored */
  async restore({ code, verdict }) {
    const repeats = verdict.storyLevel >= 0 && this.workspace.savedRun !== null;
    this.code = code;
    this.#verdict = verdict;
    result.showVerdict(verdict, this.workspace.exercise.ownPoints);
    if (repeats) {
      this.editor.beginRun();
      await this.#guard(() =>
        this.#try(["--again"], (news) => {
          if (news.kind === "repetition") {
            this.#showRestored(verdict, news.story);
          }
        }),
      );
    }
  }

  /** After a pass, the failing run is that of a challenge, and appears only on request.
   * @param {Verdict} verdict
   * @param {Story} story */
  #showRestored({ passes, levels, storyLevel }, story) {
    const onclick = () => this.stepper.show(story, say("repeated"), false);
    if (passes) {
      result.showChallenge(levels[storyLevel], { word: "showChallenge", onclick });
    } else {
      onclick();
    }
  }

  #keepResult() {
    const { savedRun } = this.workspace;
    const verdict = /** @type {Verdict} */ (this.#verdict);
    this.workspace.keepResult({ code: this.code, seed: this.seed, verdict, savedRun });
  }

  /** Switches between the short story of the verdict and the one with every step.
   * @param {boolean} isFull */
  async showEveryStep(isFull) {
    if (!isFull) {
      this.#showFinding();
      return;
    }
    await this.#guard(() =>
      this.#try(["--again"], (news) => {
        if (news.kind === "repetition" && field("every-step").checked) {
          this.stepper.show(news.story, this.#caption, true);
        }
      }),
    );
  }

  /** @param {() => Promise<unknown>} work */
  async #guard(work) {
    try {
      await work();
    } catch (/** @type {any} */ error) {
      if (!this.#controller.signal.aborted) {
        this.#showError(String(describeFailure(error)));
      }
    }
  }

  /** Returns false if the job was cancelled or has no verdict.
   * @param {string[]} options
   * @param {(news: News) => void} onNews */
  async #try(options, onNews) {
    const { exercise, savedRun } = this.workspace;
    const limit = exercise.lastLevel === undefined ? [] : ["--up-to", exercise.lastLevel];
    const algorithm = ["--algorithm", exercise.algorithm ?? "any"];
    const job = {
      entry: /** @type {const} */ ("run"),
      arguments: [exercise.name, ...this.files.keys(), ...algorithm, ...limit, ...options],
      files: savedRun === null ? this.files : new Map(this.files).set(savedRun.path, strToU8(savedRun.text)),
      isPortuguese: language.isPortuguese,
      wantsPoints: exercise.ownPoints === undefined,
    };
    const ending = await tryJob(job, this.#controller.signal, onNews);
    const failure = describeFailure(ending);
    if (failure !== undefined) {
      this.#showError(failure);
    }
    return ending !== null && failure === undefined;
  }

  #repeat() {
    result.showProgress(say("repeating"));
    return this.#try(["--again"], (news) => {
      if (news.kind === "repetition") {
        this.#repetition = news.story;
        this.#showRepetition();
      }
    });
  }

  #search() {
    this.#began = performance.now();
    this.#showProgress(0);
    return this.#try(["--seed", String(this.seed)], (news) => {
      if (news.kind === "progress") {
        this.#showProgress(news.events);
      } else if (news.kind === "savedRun") {
        this.workspace.savedRun = { path: news.path, text: strFromU8(news.content) };
      } else if (news.kind === "verdict") {
        this.#showVerdict(news);
        this.#keepResult();
      }
    });
  }

  /** The text changes once a second. Without a graphics card, an animation would slow the search down.
   * @param {number} events */
  #showProgress(events) {
    const seconds = Math.floor((performance.now() - this.#began) / 1000);
    this.#events += events;
    if (seconds !== this.#shownSeconds) {
      this.#shownSeconds = seconds;
      result.showProgress(seconds === 0 ? say("searching") : say("hasSearched", this.#events, seconds));
    }
  }

  /** @param {Verdict} verdict */
  #showVerdict(verdict) {
    this.#verdict = verdict;
    if (verdict.storyLevel < 0 && !this.#repetition?.fails) {
      this.workspace.savedRun = null;
    }
    result.showVerdict(verdict, this.workspace.exercise.ownPoints);
    this.#chooseStory(verdict, verdict.example !== undefined);
  }

  /** A solution that passes but fails a challenge has both a passing and a failing run.
   * @param {Verdict} verdict
   * @param {boolean} wantsPassing */
  #chooseStory(verdict, wantsPassing) {
    const chosen = wantsPassing ? verdict.example : verdict.story;

    this.#story = chosen;
    if (chosen) {
      const { level, isChallenge, nodes } = chosen;
      this.#caption = say(isChallenge ? "atChallenge" : "atLevel", level, nodes);
    }
    if (verdict.story && verdict.example) {
      result.showChallenge(verdict.levels[verdict.storyLevel], {
        word: wantsPassing ? "showChallenge" : "showExample",
        onclick: () => this.#chooseStory(verdict, !wantsPassing),
      });
    }
    this.#showFinding();
  }

  #showFinding() {
    field("every-step").checked = false;
    this.stepper.show(this.#story, this.#caption, Boolean(this.#story?.fails));
    if (this.#repetition) {
      result.showRepetition(this.#repetition, {
        word: "showRepetition",
        onclick: () => this.#showRepetition(),
      });
    }
  }

  #showRepetition() {
    const story = /** @type {Story} */ (this.#repetition);
    const onclick = () => this.#showFinding();
    this.stepper.show(story, say("repeated"), false);
    result.showRepetition(story, this.#story && { word: "showFinding", onclick });
  }

  /** @param {string} text */
  #showError(text) {
    if (this.#verdict) {
      result.showLateError(text);
      return;
    }
    result.showError(text);
    this.stepper.show(undefined, "", false);
    this.stepper.markError(text);
  }
}
