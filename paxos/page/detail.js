/* A dialog with the status, peers and last important log lines of one process. */

const DETAIL_LINES = 40;

class Detail {
  constructor() {
    this.heading = make("h2");
    this.body = make("div", {className: "detail"});
    this.element = make(
      "dialog",
      {id: "detail"},
      make(
        "div",
        {className: "bar"},
        this.heading,
        make("button", {type: "button", onclick: () => this.element.close()}, word("close")),
      ),
      this.body,
    );
    this.element.addEventListener("click", (event) => {
      if (event.target === this.element) this.element.close();
    });
  }

  async open(name) {
    setText(this.heading, name);
    this.body.replaceChildren(make("p", {className: "note"}, word("asking")));
    if (!this.element.open) this.element.showModal();
    this.name = name;
    const path = `members/${encodeURIComponent(name)}`;
    const [status, logs] = await Promise.all([
      ask("GET", `${path}/status`),
      ask("GET", `${path}/logs/important`),
    ]);
    if (this.name === name) this.show(status, logs);
  }

  show(status, logs) {
    if (status.status !== 200) {
      const text = status.status === NO_ANSWER ? word("no_client") : word("no_member", this.name);
      this.body.replaceChildren(make("p", {className: "bad"}, text));
      return;
    }
    const {peers = [], ...facts} = status.body;
    const lines = logs.status === 200 ? logs.body.logs.slice(-DETAIL_LINES).reverse() : [];
    const rows = Object.entries(facts).map(([name, value]) => definition(name, formatValue(value) ?? ""));
    this.body.replaceChildren(make("dl", {className: "all"}, ...rows));
    if (peers.length > 0) {
      this.body.append(make("h3", {}, word("peers")), this.peerTable(peers));
    }
    if (lines.length > 0) {
      this.body.append(
        make("h3", {}, word("last_lines")),
        make("ol", {className: "lines"}, ...lines.map(logLine)),
      );
    }
  }

  peerTable(peers) {
    const columns = ["name", "address", "circuit", "failures", "last_error"];
    const head = make("tr", {}, ...columns.map((name) => make("th", {scope: "col"}, word(name))));
    const rows = peers.map(({name, address, circuit, failures, lastError}) => {
      const cells = [name, address, circuit, failures, lastError].map((text) =>
        make("td", {}, String(text ?? "")),
      );
      return make("tr", {className: `circuit-${circuit}`}, ...cells);
    });
    const table = make("table", {}, make("thead", {}, head), make("tbody", {}, ...rows));
    return make("div", {className: "scroll"}, table);
  }
}
