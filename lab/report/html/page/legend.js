/* The legend. Each of its samples is drawn with the code that draws the diagram. */

/* For each kind of sample, the name of its text. */
const LEGEND = {
  section: "l_section",
  send: "l_send",
  receive: "l_receive",
  deliver: "l_deliver",
  message: "l_message",
  rule: "l_rule",
  lost: "l_lost",
  repeated: "l_repeated",
  wait: "l_wait",
  operation: "l_operation",
  crash: "l_crash",
  pause: "l_pause",
  elect: "l_elect",
  recover: "l_recover",
  evidence: "l_evidence",
  cut: "l_cut",
  density: "l_dense",
  stretch: "l_stretch",
};

const SAMPLE_WIDTH = 38;
const SAMPLE_HEIGHT = 18;

function fillArea(paper, colour, opacity, x, y, width, height, radius = 0) {
  paper.globalAlpha = opacity;
  paper.fillStyle = colour;
  paper.roundRect(x, y, width, height, radius);
  paper.fill();
}

/* The kinds that are not here are marks, which Drawing.shape draws. */
const SAMPLES = {
  message: (drawing, palette) => drawing.arrow(4, 3, 34, 15, palette.message, 1.2, {}),
  rule: (drawing, palette) => drawing.arrow(4, 3, 34, 15, palette.message, 0.6, {}),
  lost: (drawing, palette) => drawing.arrow(4, 3, 38, 17, palette.lost, 1.6, { lost: true }),
  repeated: (drawing, palette) => drawing.arrow(4, 3, 34, 15, palette.repeated, 1.6, { repeated: true }),
  wait: ({ paper }, palette) => fillArea(paper, palette.wait, 0.5, 4, 5.5, 30, 7, 3.5),
  operation: ({ paper }, palette) => fillArea(paper, palette.operation, 0.35, 4, 4, 30, 10, 5),
  cut: ({ paper }, palette) => fillArea(paper, palette.bad, 0.2, 3, 3, 32, 12),
  section: (drawing) => drawing.drawCriticalSection(4, 34, 9),
  stretch: (drawing) => drawing.drawStretch(6, 32, 1, 17),
  pause: (drawing) => drawing.drawPause(4, 34, 9),
  crash(drawing, palette) {
    drawing.setPen(palette.bad, 2.5);
    drawing.cross(9, 9, 5);
    drawing.setPen(palette.bad, 1.5, [2, 4]);
    drawing.segment(14, 9, 36, 9);
  },
  evidence(drawing, palette) {
    drawing.setPen(palette.bad, 2);
    drawing.paper.arc(19, 9, 7, 0, FULL_CIRCLE);
    drawing.paper.stroke();
    drawing.shape("deliver", 19, 9, null);
  },
  density({ paper }, palette) {
    const heights = [3, 7, 12, 15, 11, 8, 13, 6];
    paper.fillStyle = palette.message;
    heights.forEach((height, index) => paper.fillRect(4 + index * 4, 9 - height / 2, 3, height));
  },
};

function drawSample(canvas, kind) {
  /* A drawing without a run, whose texts are left out. */
  const drawing = Object.assign(Object.create(Drawing.prototype), {
    paper: paperOf(canvas, SAMPLE_WIDTH, SAMPLE_HEIGHT),
    palette: readPalette(),
    laneHeight: SAMPLE_HEIGHT,
    left: 0,
    width: SAMPLE_WIDTH,
    drawn: {},
    signs: new Set(),
    lastLabelX: new Map(),
    text() {},
  });
  if (kind in SAMPLES) {
    SAMPLES[kind](drawing, drawing.palette);
  } else {
    drawing.shape(kind, SAMPLE_WIDTH / 2, SAMPLE_HEIGHT / 2, null);
  }
}

/* Explains the signs that a drawing has used. */
function legendEntries(signs) {
  const kinds = Object.keys(LEGEND).filter((kind) => signs.has(kind));
  return kinds.map((kind) => {
    const canvas = make("canvas");
    drawSample(canvas, kind);
    return make("span", { className: "sample" }, canvas, " ", word(LEGEND[kind]));
  });
}
