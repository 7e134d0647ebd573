/* The mouse and the keyboard in one panel: they zoom and move the view, and point at events. */

const CLICK_DISTANCE_MAX = 3; /* pixels; a longer move is a drag */

class Controls {
  constructor(panel) {
    this.panel = panel;
    this.drag = null; /* while a button is down: where the drag began, and the view at that time */
    const canvas = panel.canvas;
    canvas.addEventListener("wheel", (event) => this.wheel(event), { passive: false });
    canvas.addEventListener("pointerdown", (event) => this.down(event));
    canvas.addEventListener("pointermove", (event) => this.move(event));
    canvas.addEventListener("pointerup", (event) => this.up(event));
    canvas.addEventListener("pointerleave", () => this.leave());
    canvas.addEventListener("keydown", (event) => this.key(event));
    canvas.addEventListener("dblclick", (event) => this.panel.view.zoom(0.4, this.timeAt(event)));
  }

  timeAt(event) {
    return this.panel.drawing.timeAt(event.offsetX) - this.panel.run.origin;
  }

  wheel(event) {
    event.preventDefault();
    const view = this.panel.view;
    const sideways = Math.abs(event.deltaX) > Math.abs(event.deltaY) || event.shiftKey;
    if (sideways) view.pan((event.deltaX || event.deltaY) / 1000);
    else view.zoom(Math.exp(clamp(-300, 300, event.deltaY) / 400), this.timeAt(event));
  }

  down(event) {
    this.panel.canvas.setPointerCapture(event.pointerId);
    this.drag = { x: event.offsetX, from: this.panel.view.from, to: this.panel.view.to, moved: false };
  }

  move(event) {
    if (this.drag === null) {
      this.panel.hover(event.offsetX, event.offsetY);
      return;
    }
    const distance = event.offsetX - this.drag.x;
    if (Math.abs(distance) > CLICK_DISTANCE_MAX) this.drag.moved = true;
    if (!this.drag.moved) return;
    const shift = (distance / this.panel.drawing.width) * (this.drag.to - this.drag.from);
    this.panel.view.show(this.drag.from - shift, this.drag.to - shift);
  }

  up(event) {
    if (this.drag !== null && !this.drag.moved) this.panel.pinAt(event.offsetX, event.offsetY);
    this.drag = null;
  }

  leave() {
    this.panel.hideTip();
    this.panel.view.point(null);
  }

  key(event) {
    const view = this.panel.view;
    const actions = {
      ArrowLeft: () => view.pan(-0.15),
      ArrowRight: () => view.pan(0.15),
      "+": () => view.zoom(0.7),
      "=": () => view.zoom(0.7),
      "-": () => view.zoom(1.4),
      0: () => view.showAll(),
      Escape: () => view.unfocus(),
    };
    if (actions[event.key] === undefined || event.ctrlKey || event.metaKey) return;
    event.preventDefault();
    actions[event.key]();
  }
}
