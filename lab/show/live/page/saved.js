/* The saved page: it plays the frames of a scene without a server. A student answers each question before the
 * votes of the class and the result appear. */

const PAPER_ROWS = 28; // of the diagram on one sheet

class SavedScene {
  at = 0;
  answers = new Map(); // the student's, by the id of the question
  canNavigate = true;

  /* A frame without a diagram has that of the previous one. */
  constructor(frames) {
    this.frames = frames;
    frames.forEach((frame, index) => {
      frame.diagram ??= frames[index - 1]?.diagram;
    });
  }

  start() {
    addEventListener("beforeprint", () => this.layOutPaper());
    addEventListener("afterprint", () => {
      byId("paper").replaceChildren();
      refresh();
    });
    refresh();
  }

  actions = {
    vote: (answer) => this.answers.set(this.frames[this.at].state.question.id, Number(answer)),
    back: () => {
      this.at = Math.max(this.at - 1, 0);
    },
    next: () => {
      this.at = Math.min(this.at + 1, this.frames.length - 1);
    },
    print: () => print(),
  };

  actionOfKey(key) {
    return key === "p" ? "!print" : null;
  }

  labelOfNext() {
    const { state } = this.frames[this.at];
    if (this.at + 1 === this.frames.length) return say("end");
    const isScripted = ["votes", "answer", "verdict", "step"].includes(state.next);
    return say(isScripted ? `next_${state.next}` : "forward");
  }

  /* The sheets for printing are copies of the screen with the same ids. They come first in the page, because
   * all diagrams take the heads of their arrows from the first. */
  show() {
    if (byId("paper").hasChildNodes()) return;
    const { state, diagram } = this.frames[this.at];
    const answer = this.answers.get(state.question?.id);
    const own = { vote: answer !== undefined && { answer }, showsDiagram: page.showsDiagram };
    showCorner(null);
    showTools([{ label: say("print"), action: "!print", key: "p" }], this.labelOfNext());
    showState({ ...state, ...own, isSaved: true, mayVote: true, animates: true }, diagram);
  }

  /* ---- printing ---- */

  /* One frame for each step: the first in which it has ended. Later ones only reveal votes and answers. */
  framesOfSteps() {
    return this.frames.filter((frame, index) => frame.state.moment !== this.frames[index - 1]?.state.moment);
  }

  /* A sheet has the rows of its own step, and as many earlier ones as fit. */
  keepLastRows(figure, step) {
    const rows = [...figure.querySelectorAll(".event")];
    const own = rows.findLastIndex((row) => row.firstChild.textContent === String(step));
    const first = Math.min(own < 0 ? rows.length : own, rows.length - PAPER_ROWS);
    if (first <= 0) return;
    const firstRow = Number(rows[first].style.gridRowStart);
    for (const row of rows.slice(0, first)) {
      figure.querySelector(`.notes [value="${row.querySelector("sup")?.textContent}"]`)?.remove();
      row.remove();
    }
    for (const shape of figure.querySelectorAll(".picture > svg")) {
      const isFlat = shape.matches(".leader, .divider");
      const row = Number(isFlat ? shape.style.gridRowStart : shape.style.gridRowEnd);
      if (row < firstRow) shape.remove();
      else if (Number(shape.style.gridRowStart) < firstRow) shape.style.gridRowStart = 1;
    }
  }

  /* A sheet asks the question that its step opens. The answers are on the last sheet. */
  drawSheet({ state, diagram }) {
    const question = state.question?.counts ? undefined : state.question;
    showState({ ...state, question, isSaved: true, showsDiagram: false }, diagram);
    const sheet = byId("screen").cloneNode(true);
    const figure = sheet.querySelector("#diagram");
    figure.replaceChildren(parseDiagram(diagram) ?? "");
    figure.hidden = false;
    this.keepLastRows(figure, state.step);
    sheet.id = "";
    sheet.append(figure);
    return sheet;
  }

  drawSolution(step, state) {
    const heading = box("h3", "", `${say("step", step)}. ${textOfQuestion(state)}`);
    const answers = state.question.answers.map((_, index) => drawAnswer(state.question, index, null, false));
    return box("section", "solution", heading, ...answers);
  }

  drawAnswerSheet() {
    const asked = new Map(); // for each question, the step that opens it and its last state
    for (const { state } of this.frames.filter((frame) => frame.state.question)) {
      asked.set(state.question.id, { step: asked.get(state.question.id)?.step ?? state.step, state });
    }
    if (asked.size === 0) return null;
    const solutions = [...asked.values()].map(({ step, state }) => this.drawSolution(step, state));
    return box("div", "screen", box("h2", "", say("answers")), ...solutions);
  }

  layOutPaper() {
    byId("paper").replaceChildren();
    const sheets = [...this.framesOfSteps().map((frame) => this.drawSheet(frame)), this.drawAnswerSheet()];
    byId("paper").replaceChildren(...sheets.filter(Boolean));
  }
}
