/* The search field: it finds the events of all commands whose UUID, key, value or sender contains a text.
 * A command is also found by each label that the page gives it: x=3, x = 3, SET x="3", or its number #1. */

/* `query` is in lower case. */
function matchesQuery(command, query) {
  if (command.seq !== undefined && query === `#${command.seq}`) return true;
  const labels = [wholeLabelOf(command), writeOf(command), describeCommand(command)];
  const texts = [command.uuid, command.key, command.value, command.sender, ...labels];
  return texts.some((text) => text !== null && text.toLowerCase().includes(query));
}

class Search {
  found = []; /* {run, rank} for each event */
  at = -1; /* the index of the event that is shown */

  constructor(page) {
    this.page = page;
    this.input = make("input", {
      type: "search",
      id: "search",
      placeholder: word("search"),
      size: 34,
      oninput: () => this.start(),
      onkeydown: (event) => {
        if (event.key === "Enter") this.step(event.shiftKey ? -1 : 1);
      },
    });
    this.input.setAttribute("aria-label", word("search"));
    this.status = make("output", { className: "found" });
    this.element = make(
      "span",
      { className: "searching" },
      this.input,
      button({ id: "previous", title: word("previous") }, () => this.step(-1), "◀"),
      button({ id: "next", title: word("next") }, () => this.step(1), "▶"),
      this.status,
    );
  }

  async start() {
    const { view, shown } = this.page;
    const query = this.input.value.trim().toLowerCase();
    const found = [];
    Object.assign(this, { found, at: -1 });
    view.query = query;
    view.redraw();
    this.status.textContent = query === "" ? "" : word("searching");
    if (query === "") return;

    for (const run of shown) {
      for (let number = 0; number < run.blocks.length; number++) {
        const block = await run.load(number);
        if (this.found !== found) return; /* a newer search has started */
        this.collect(run, block, query);
      }
    }
    this.showStatus();
  }

  collect(run, block, query) {
    const isMatch = block.commands.map((command) => matchesQuery(command, query));
    for (let i = 0; i < block.count; i++) {
      if (block.command[i] >= 0 && isMatch[block.command[i]]) this.found.push({ run, rank: block.first + i });
    }
  }

  showStatus() {
    const count = this.found.length;
    if (count === 0) {
      this.status.textContent = word("found_none");
    } else if (this.at < 0) {
      this.status.textContent = word("found_count", formatNumber(count));
    } else {
      this.status.textContent = word("found", formatNumber(this.at + 1), formatNumber(count));
    }
  }

  /* Shows the next (1) or the previous (-1) event. */
  async step(direction) {
    if (this.found.length === 0) return;
    const from = this.at < 0 && direction < 0 ? 0 : this.at; /* the last event precedes the first */
    this.at = (from + direction + this.found.length) % this.found.length;
    this.showStatus();
    const { run, rank } = this.found[this.at];
    await this.page.showEvent(run, rank);
  }
}
