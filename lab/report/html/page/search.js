/* The search field: it finds the events of all commands whose UUID, key, value, sender, label or number (#1)
 * is the query. Only if there is no such command, it finds those with a text that contains the query. */

/* Gives x=3, x = 3 and X="3" one form. */
const plainForm = (text) =>
  text
    .toLowerCase()
    .replace(/[\s="\\]+/g, " ")
    .trim();

function textsOfCommand(command) {
  const labels = [wholeLabelOf(command), writeOf(command), describeCommand(command)];
  const texts = [command.uuid, command.key, command.value, command.sender, ...labels];
  return texts.filter((text) => text !== null).map(plainForm);
}

/* These take a query in its plain form. */
function equalsQuery(command, query) {
  const hasNumber = command.seq !== undefined && query === `#${command.seq}`;
  return hasNumber || textsOfCommand(command).includes(query);
}

function containsQuery(command, query) {
  return textsOfCommand(command).some((text) => text.includes(query));
}

/* Adds the block's events whose commands match to `found`. */
function collectEvents(run, block, matches, found) {
  const isMatch = block.commands.map(matches);
  for (let i = 0; i < block.count; i++) {
    if (block.command[i] >= 0 && isMatch[block.command[i]]) found.push({ run, rank: block.first + i });
  }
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
    const query = plainForm(this.input.value);
    const [found, inPart] = [[], []];
    Object.assign(this, { found, at: -1 });
    Object.assign(view, { query, matchesQuery: equalsQuery });
    view.redraw();
    this.status.textContent = query === "" ? "" : word("searching");
    if (query === "") return;

    for (const run of shown) {
      for (let number = 0; number < run.blocks.length; number++) {
        const block = await run.load(number);
        if (this.found !== found) return; /* a newer search has started */
        collectEvents(run, block, (command) => equalsQuery(command, query), found);
        if (found.length === 0) collectEvents(run, block, (command) => containsQuery(command, query), inPart);
      }
    }
    if (found.length === 0) {
      this.found = inPart;
      view.matchesQuery = containsQuery;
      view.redraw();
    }
    this.showStatus();
  }

  showStatus() {
    const count = this.found.length;
    if (count === 0) {
      this.status.textContent = word("found_none");
    } else if (this.at < 0) {
      const isWhole = this.page.view.matchesQuery === equalsQuery;
      this.status.textContent = word(isWhole ? "found_count" : "found_in_part", formatNumber(count));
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
