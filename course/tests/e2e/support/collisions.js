/* For test_pictures.py: measures the boxes of all texts in a diagram or on cards, and lists their faults. */

const TOLERANCE = 1; // pixels
const HEAD_SIZE = 7; // pixels by which the head of an arrow, a cross or a dot exceeds its line

/* A box for each line of each text. A font's box is higher than its letters, so this one is a bit lower. */
function textBoxesOf(root) {
  const boxes = [];
  const walker = document.createTreeWalker(root, NodeFilter.SHOW_TEXT);
  const range = document.createRange();
  while (walker.nextNode()) {
    const text = walker.currentNode.data.trim();
    const element = walker.currentNode.parentElement;
    if (text === "" || !element.checkVisibility()) continue;
    range.selectNodeContents(walker.currentNode);
    const slack = 0.15 * parseFloat(getComputedStyle(element).fontSize);
    for (const { left, right, top, bottom } of range.getClientRects()) {
      boxes.push({ text, element, left, right, top: top + slack, bottom: bottom - slack });
    }
  }
  return boxes;
}

function overlap(a, b) {
  const width = Math.min(a.right, b.right) - Math.max(a.left, b.left);
  const height = Math.min(a.bottom, b.bottom) - Math.max(a.top, b.top);
  return width > TOLERANCE && height > TOLERANCE;
}

function contains(outer, inner) {
  const margins = [
    inner.left - outer.left,
    outer.right - inner.right,
    inner.top - outer.top,
    outer.bottom - inner.bottom,
  ];
  return Math.min(...margins) >= -TOLERANCE;
}

function findOverlaps(boxes) {
  return boxes.flatMap((box, index) =>
    boxes
      .slice(index + 1)
      .filter((other) => overlap(box, other))
      .map((other) => `"${box.text}" covers "${other.text}"`),
  );
}

/* The names may cover lines: they stay in place while the picture scrolls below them. */
function findCrossings(diagram, boxes) {
  const lines = [...diagram.querySelectorAll(".picture > svg:not(.leader, .divider) line")].map((line) => {
    const { left, right, top, bottom } = line.getBoundingClientRect();
    return { left: left - HEAD_SIZE, right: right + HEAD_SIZE, top: top - 1, bottom: bottom + 1 };
  });
  return boxes
    .filter((box) => box.element.closest(".event") && lines.some((line) => overlap(box, line)))
    .map((box) => `a line crosses "${box.text}"`);
}

/* The head of each arrow lies on the line below a name. */
function findStrayArrows(diagram) {
  const centres = [...diagram.querySelectorAll(".names b")]
    .map((name) => name.getBoundingClientRect())
    .map(({ left, right }) => (left + right) / 2);
  const tipOf = (line) => line.parentNode.getBoundingClientRect().left + line.x2.baseVal.value;
  return [...diagram.querySelectorAll(".picture > :is(.arrives, .travels) line:last-child")]
    .filter((line) => !centres.some((x) => Math.abs(x - tipOf(line)) <= TOLERANCE))
    .map(() => "an arrow ends beside the lines");
}

function faultsOfDiagram(diagram) {
  const frame = diagram.getBoundingClientRect();
  const screen = { left: 0, right: innerWidth, top: -Infinity, bottom: Infinity };
  const boxes = textBoxesOf(diagram);
  const outside = boxes.filter((box) => !contains(frame, box) || !contains(screen, box));
  const isInPicture = (box) => box.element.closest(".picture");
  return [
    ...findOverlaps(boxes.filter(isInPicture)),
    ...findOverlaps(boxes.filter((box) => !isInPicture(box))),
    ...findCrossings(diagram, boxes),
    ...findStrayArrows(diagram),
    ...outside.map((box) => `"${box.text}" leaves the picture`),
  ];
}

function isCutOff(box) {
  for (let element = box.element; element.id !== "cards"; element = element.parentElement) {
    const clips = getComputedStyle(element).overflow !== "visible";
    if (clips && !contains(element.getBoundingClientRect(), box)) return true;
  }
  return box.left < 0 || box.right > innerWidth;
}

/* Only the earlier rows of a log may be out of sight, and only completely. */
function faultsOfCards(cards) {
  const isEarlier = (box) => {
    const log = box.element.closest(".log .rows");
    return log && box.bottom <= log.getBoundingClientRect().top + TOLERANCE;
  };
  const boxes = textBoxesOf(cards).filter((box) => !isEarlier(box));
  return [...findOverlaps(boxes), ...boxes.filter(isCutOff).map((box) => `"${box.text}" is cut off`)];
}

/* Shows each step of a saved scene, as cards and as a diagram, in both languages. */
function faultsOfScene() {
  const faults = [];
  for (const frame of source.framesOfSteps()) {
    source.at = source.frames.indexOf(frame);
    for (language of ["pt", "en"]) {
      for (page.showsDiagram of [true, false]) {
        refresh();
        byId("diagram").scrollTop = 0;
        const found = page.showsDiagram
          ? faultsOfDiagram(byId("diagram").firstChild)
          : faultsOfCards(byId("cards"));
        faults.push(...found.map((fault) => `step ${frame.state.step}, ${language}: ${fault}`));
      }
    }
  }
  return faults;
}
