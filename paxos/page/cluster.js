/* Shows the cluster: a row for each role, a tile for each process, and the leader above them. */

const ROLES = ["proposer", "acceptor", "learner", "store", "client"];
const FRESH_MS = 4000; /* a new leader is highlighted for this long */

/* Returns the leader, or null. A deposed leader may still claim to lead, so the highest ballot decides. */
function findLeader(members) {
  let leader = null;
  for (const member of members) {
    const claimsToLead =
      member.role === "proposer" && member.state === "up" && member.status?.state === "leading";
    if (!claimsToLead || !member.status.ballot) continue;
    if (leader === null || higherBallot(member.status.ballot, leader.status.ballot)) leader = member;
  }
  return leader;
}

/* True until each process has answered the client's first poll, or has failed to. */
function isAsking(members) {
  return members.some(({state}) => state === "unknown");
}

/* Explains why no proposer leads. It blames the acceptors only if too many are known to be down. The client
 * may watch only some of them, so their own member list gives the total. */
function explainNoLeader(members) {
  const acceptors = members.filter(({role}) => role === "acceptor");
  const answering = acceptors.filter(({state}) => state === "up");
  const down = acceptors.filter(({state}) => state === "down");
  const total = Math.max(acceptors.length, ...answering.map(({status}) => status?.members?.length ?? 0));
  const majority = Math.floor(total / 2) + 1;

  if (down.length > 0 && total - down.length < majority) {
    return word("no_majority", answering.length, total, majority);
  }
  const hasProposer = members.some(({role, state}) => role === "proposer" && state === "up");
  return word(hasProposer ? "no_leader" : "no_proposer");
}

/* For each role: the state and the figures that a tile shows for a status. The keys are those of WORDS. */
const SUMMARIES = {
  proposer: (status) => ({
    state: ["leading", "preparing", "following"].includes(status.state) ? status.state : "up",
    figures: {
      ballot: formatBallot(status.ballot ?? status.highest),
      next_instance: formatNumber(status.nextInstance),
      in_flight: formatNumber((status.inFlight ?? 0) + (status.queued ?? 0)),
    },
  }),
  acceptor: (status) => ({
    state: "up",
    figures: {
      promised: formatBallot(status.promised),
      last_instance: formatNumber(status.lastInstance),
      held: formatNumber(status.held),
    },
  }),
  learner: (status) => ({
    state: status.stranded ? "serves_not" : "up",
    figures: {
      applied: formatNumber(status.applied),
      checkpoint: formatNumber(status.checkpoint),
      resources: formatNumber(status.resources),
    },
  }),
  store: (status) => ({
    state: status.serves ? "serves" : "serves_not",
    figures: {
      version: formatNumber(status.version),
      resources: formatNumber(status.resources),
      pending: formatNumber(status.pending),
    },
  }),
  client: (status) => ({
    state: status.running ? "load_on" : "up",
    figures: {
      done: formatNumber(status.done),
      failed: formatNumber(status.failed),
      median: status.done > 0 ? formatTime(status.p50Us) : "–",
    },
  }),
};

/* True for a running acceptor that has promised the leader's ballot. */
function supportsLeader({role, state, status}, leader) {
  return (
    leader !== null &&
    role === "acceptor" &&
    state === "up" &&
    sameBallot(status?.promised, leader.status.ballot)
  );
}

class Tile {
  constructor(member, onOpen) {
    this.state = make("span", {className: "state"});
    this.figures = make("dl");
    this.element = make(
      "button",
      {type: "button", className: "tile", onclick: () => onOpen(member.name)},
      make("span", {className: "name"}, member.name),
      this.state,
      this.figures,
    );
    this.element.dataset.name = member.name;
    this.rows = [];
  }

  /* When a process stops answering, its last figures stay, in a faint colour. */
  update(member, {leader, self}) {
    const isUp = member.state === "up";
    const summary = member.status !== null ? SUMMARIES[member.role](member.status) : {state: "up"};
    const supports = supportsLeader(member, leader);

    let shown = summary.state;
    if (!isUp) shown = member.state;
    else if (supports) shown = "in_majority";
    else if (shown === "up" && member.name === self) shown = "this_one";

    this.element.className = `tile ${member.role} ${member.state} ${isUp ? summary.state : ""}`;
    this.element.classList.toggle("leader", member === leader);
    this.element.classList.toggle("promised", supports);
    this.element.title = [member.address, member.error].filter((text) => text !== "").join("\n");
    setText(this.state, word(shown));
    if (summary.figures) this.showFigures(Object.entries(summary.figures));
  }

  showFigures(figures) {
    while (this.rows.length < figures.length) {
      const row = {name: make("dt"), value: make("dd")};
      this.figures.append(make("div", {}, row.name, row.value));
      this.rows.push(row);
    }
    figures.forEach(([name, value], i) => {
      setText(this.rows[i].name, word(name));
      setText(this.rows[i].value, value);
    });
  }
}

class Cluster {
  constructor(onOpen) {
    this.onOpen = onOpen;
    this.tiles = new Map(); /* by the name of the process */
    this.rows = new Map(); /* by role */
    this.lastLeader = null; /* {name, since}: the most recent leader, and the time that it reports */
    this.earlierLeader = null; /* the name of the one that this page saw before that election */
    this.commands = null; /* {count, at}: the previous sample of applied commands */
    this.speed = null; /* commands per second, smoothed */
    this.headline = make("p", {className: "headline", id: "leader", role: "status"});
    this.facts = make("p", {className: "facts"});
    this.change = make("p", {className: "change", id: "change", hidden: true});
    this.stage = make("div", {className: "stage", id: "stage"});
    this.links = new Links(this.stage);
    this.element = make(
      "section",
      {className: "cluster"},
      make("div", {className: "now"}, this.headline, this.facts, this.change),
      this.stage,
    );
  }

  rowOf(role) {
    if (!this.rows.has(role)) {
      const tiles = make("div", {className: "tiles"});
      this.rows.set(role, tiles);
      this.stage.append(
        make(
          "div",
          {className: `row ${role}`},
          make("h2", {}, word(role), make("small", {}, word(`${role}_does`))),
          tiles,
        ),
      );
    }
    return this.rows.get(role);
  }

  update({name: self, members}) {
    const leader = findLeader(members);
    for (const member of members.filter(({role}) => ROLES.includes(role))) {
      if (!this.tiles.has(member.name)) {
        const tile = new Tile(member, this.onOpen);
        this.tiles.set(member.name, tile);
        this.rowOf(member.role).append(tile.element);
      }
      this.tiles.get(member.name).update(member, {leader, self});
    }
    this.showLeader(leader, members);
    this.showFacts(members);
    this.links.update(leader, members, this.tiles);
  }

  showLeader(leader, members) {
    if (leader !== null) {
      this.noteLeader(leader);
      setText(this.headline, word("leads", leader.name, formatBallot(leader.status.ballot)));
    } else {
      setText(this.headline, isAsking(members) ? word("asking_members") : explainNoLeader(members));
    }
    this.headline.classList.toggle("leads", leader !== null);
    this.headline.classList.toggle("bad", leader === null && !isAsking(members));
    setText(this.change, this.describeChange(leader, members));
    this.change.hidden = this.change.textContent === "";
  }

  /* Notices an election, and highlights the tile of another leader for a while. */
  noteLeader({name, status}) {
    const last = this.lastLeader;
    if (last !== null && (name !== last.name || status.leadsSince !== last.since)) {
      this.earlierLeader = last.name;
      if (name !== last.name) this.highlight(this.tiles.get(name).element);
    }
    this.lastLeader = {name, since: status.leadsSince};
  }

  /* The page may have missed any number of elections, so it shows no time of its own. */
  describeChange(leader, members) {
    if (this.lastLeader === null) return "";
    const {name, since} = this.lastLeader;
    if (leader === null) return isAsking(members) ? "" : word("leader_last", name);
    if (this.earlierLeader === null) return "";
    const sentence = name === this.earlierLeader ? "leader_again" : "leader_now";
    return word(sentence, name, formatClock(since, false), this.earlierLeader);
  }

  highlight(element) {
    this.stage.classList.add("fresh");
    element.classList.add("fresh");
    setTimeout(() => {
      this.stage.classList.remove("fresh");
      element.classList.remove("fresh");
    }, FRESH_MS);
  }

  /* Shows the progress and rate of the most advanced learner. */
  showFacts(members) {
    const learners = members.filter(
      ({role, state, status}) => role === "learner" && state === "up" && status !== null,
    );
    const applied = Math.max(-1, ...learners.map(({status}) => status.applied ?? -1));
    const commands = Math.max(-1, ...learners.map(({status}) => status.commands ?? -1));
    const at = performance.now();
    if (commands >= 0) {
      if (this.commands !== null && at > this.commands.at && commands >= this.commands.count) {
        const speed = ((commands - this.commands.count) / (at - this.commands.at)) * 1000;
        this.speed = this.speed === null ? speed : (this.speed + speed) / 2;
      }
      this.commands = {count: commands, at};
    }
    const up = members.filter(({state}) => state === "up").length;
    const facts = [];
    if (applied >= 0) facts.push(word("applied_to", formatNumber(applied)));
    if (this.speed !== null)
      facts.push(word("per_second", formatNumber(this.speed, this.speed < 10 ? 1 : 0)));
    if (!isAsking(members)) facts.push(word("up_count", up, members.length));
    setText(this.facts, facts.join(" · "));
  }
}
