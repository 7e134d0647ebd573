"use strict";
/* Reads the data of the page: texts, runs, and events, which are inflated block by block. html_summary.c
 * and html_blocks.c write them, and describe the format. An event's rank is its index in the whole run. */

const BLOCKS_AT_ONCE = 5; /* a view that needs more blocks shows density */
const BLOCKS_KEPT = 12; /* of one run */
const FLAG_REPEATED = 1;
const FLAG_LOST = 2;
const STATUS = ["", "ok", "error", "unknown"];

/* ---- texts ---- */

let words = {};

/* A text of the page in its reader's language; {0} and so on are replaced by the arguments. */
function word(name, ...values) {
  return words[name].replace(/\{(\d)\}/g, (_, i) => values[i]);
}

/* Keeps right-to-left text in a log from reordering its surroundings. */
const isolated = (text) => `\u2068${text}\u2069`;

const language = document.documentElement.lang;
const formatNumber = (number, digits = 0) =>
  number.toLocaleString(language, { maximumFractionDigits: digits });
const formatShare = (share) => share.toLocaleString(language, { style: "percent", maximumFractionDigits: 2 });

/* Formats microseconds, with enough decimals that times `step` apart look different. */
function formatTime(us, step = Infinity) {
  const size = Math.abs(us);
  const decimals = (unit, least) => Math.max(least, Math.ceil(Math.log10(unit / step)));
  if (size < 1000) return `${formatNumber(us)} µs`;
  if (size < 1e6) return `${formatNumber(us / 1000, decimals(1000, size < 1e5 ? 2 : 1))} ms`;
  return `${formatNumber(us / 1e6, decimals(1e6, 3))} s`;
}

const formatRoundedTime = (us) => formatTime(Number(us.toPrecision(3)));

/* ---- the packed elements of the page ---- */

/* Returns the bytes in the element with that id, or null if there is no such element. */
async function inflate(id) {
  const element = document.getElementById(id);
  if (element === null) return null;
  const text = atob(element.textContent);
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) bytes[i] = text.charCodeAt(i);
  const stream = new Blob([bytes]).stream().pipeThrough(new DecompressionStream("deflate"));
  return new Uint8Array(await new Response(stream).arrayBuffer());
}

async function inflateJson(id) {
  const bytes = await inflate(id);
  return bytes === null ? null : JSON.parse(new TextDecoder().decode(bytes));
}

/* ---- a block ---- */

/* Reads the bytes of a block from its start to its end. */
class BlockReader {
  constructor(bytes) {
    this.bytes = bytes;
    this.at = 0;
  }

  /* A number in LEB128. It multiplies instead of shifting, because a shift has only 32 bits. */
  next() {
    let byte = this.bytes[this.at++];
    if (byte < 0x80) return byte;
    let number = byte & 0x7f;
    let scale = 128;
    do {
      byte = this.bytes[this.at++];
      number += (byte & 0x7f) * scale;
      scale *= 128;
    } while (byte >= 0x80);
    return number;
  }

  raw(count) {
    this.at += count;
    return this.bytes.subarray(this.at - count, this.at);
  }

  /* Fills the array with numbers, and returns it. */
  column(array) {
    for (let i = 0; i < array.length; i++) array[i] = this.next();
    return array;
  }

  /* Decodes differences from the same process's previous value. A missing value is NaN. */
  distances(count, process) {
    const array = new Float64Array(count);
    const previous = [];
    for (let i = 0; i < count; i++) {
      const coded = this.next();
      if (coded === 0) {
        array[i] = NaN;
      } else {
        previous[process[i]] = (previous[process[i]] ?? 0) + unzigzag(coded - 1);
        array[i] = previous[process[i]];
      }
    }
    return array;
  }
}

/* Maps 0, 1, 2, 3, … back to 0, -1, 1, -2, …. */
const unzigzag = (number) => (number % 2 === 0 ? number / 2 : -(number + 1) / 2);

/* A reference to a text is its index in the block plus 1, or 0. Returns null for 0. */
const textOf = (block, reference) => block.texts[reference - 1] ?? null;

/* The texts come last in a block, so these commands still hold references to them. */
function readCommands(reader, count) {
  const commands = [];
  let number = 0;
  for (let i = 0; i < count; i++) {
    number += unzigzag(reader.next());
    const command = { number, sender: reader.next(), key: reader.next(), value: reader.next() };
    command.type = reader.next();
    commands.push(command);
  }
  for (const command of commands) command.uuid = readUuid(reader);
  return commands;
}

/* Returns a UUID, or for any other id the reference to its text. */
function readUuid(reader) {
  const [isUuid] = reader.raw(1);
  if (!isUuid) return reader.next() + 1;
  let hex = "";
  for (const byte of reader.raw(16)) hex += byte.toString(16).padStart(2, "0");
  return hex.replace(/^(.{8})(.{4})(.{4})(.{4})/, "$1-$2-$3-$4-");
}

function readTexts(reader, count) {
  const lengths = reader.column(new Float64Array(count));
  const decoder = new TextDecoder();
  return Array.from(lengths, (length) => decoder.decode(reader.raw(length)));
}

function resolveTexts(block, command) {
  for (const field of ["sender", "key", "value"]) command[field] = textOf(block, command[field]);
  if (typeof command.uuid === "number") command.uuid = textOf(block, command.uuid);
  command.type = textOf(block, command.type) ?? "";
}

/* Gives each command the sequence number that its events have. */
function numberCommands(block) {
  for (let i = 0; i < block.count; i++) {
    if (block.command[i] >= 0 && block.seq[i] > 0) block.commands[block.command[i]].seq ??= block.seq[i];
  }
}

/* Returns an object with an array for each column. `first` is the rank of the block's first event. A missing
 * command, cause or life is -1. */
function readBlock(bytes, first) {
  const reader = new BlockReader(bytes);
  const count = reader.next();
  const commandCount = reader.next();
  const textCount = reader.next();
  const readColumn = (ArrayType) => reader.column(new ArrayType(count));
  const rankOfCause = (distance, i) => (distance === 0 ? -1 : first + i - unzigzag(distance - 1));

  const block = { first, count };
  block.kind = reader.raw(count);
  block.process = readColumn(Uint32Array);
  block.t = readColumn(Float64Array);
  for (let i = 1; i < count; i++) block.t[i] += block.t[i - 1];
  block.command = readColumn(Int32Array).map((number) => number - 1);
  block.cause = readColumn(Float64Array).map(rankOfCause);
  block.flags = reader.raw(count);
  block.file = readColumn(Uint32Array);
  for (const name of ["line", "seq", "epoch", "ordem_local", "place"]) {
    block[name] = reader.distances(count, block.process);
  }
  block.life = readColumn(Int32Array).map((number) => number - 1);
  for (const name of ["a", "b", "c"]) block[name] = readColumn(Float64Array);
  const batches = Array.from({ length: count }, () => reader.column(new Array(reader.next())));
  block.commands = readCommands(reader, commandCount);
  block.batch = batches.map((batch) => batch.map((number) => block.commands[number - 1]));
  block.texts = readTexts(reader, textCount);
  for (const command of block.commands) resolveTexts(block, command);
  numberCommands(block);
  return block;
}

/* The index of the first event at or after a time. */
function firstAt(block, time) {
  let low = 0;
  let high = block.count;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (block.t[middle] < time) low = middle + 1;
    else high = middle;
  }
  return low;
}

/* The text by which the tables name a command: SET x="3". */
function describeCommand(command) {
  const key = command.key === null ? "" : ` ${command.key}`;
  const value = command.value === null ? "" : `=${command.value}`;
  return command.type + key + value;
}

/* ---- a run ---- */

/* A run has all members of its summary, and loads its blocks of events on demand. */
class Run {
  constructor(summary, number) {
    Object.assign(this, summary);
    this.blocks = summary.blocks.map(([from, to, firstPlace, lastPlace]) => {
      return { from, to, firstPlace, lastPlace };
    });
    this.columns = summary.columns.map(([life, process, lifeNumber, lastPlace, comparable]) => {
      return { life, process, lifeNumber, lastPlace, isComparable: comparable === 1 };
    });
    this.kind = Object.fromEntries(this.kinds.map((name, index) => [name, index]));
    this.number = number;
    this.origin = 0; /* the time of its first command */
    this.loaded = new Map(); /* blocks by their numbers, the oldest first */
    this.loading = new Map(); /* promises of blocks */
  }

  /* ---- blocks ---- */

  blockOf(rank) {
    return Math.floor(rank / this.block);
  }

  /* Returns a block, and inflates it if necessary. */
  async load(number) {
    if (this.loaded.has(number)) return this.loaded.get(number);
    if (!this.loading.has(number)) this.loading.set(number, this.inflateBlock(number));
    return this.loading.get(number);
  }

  async inflateBlock(number) {
    const block = readBlock(await inflate(`run${this.number}-${number}`), number * this.block);
    this.loading.delete(number);
    this.loaded.set(number, block);
    if (this.loaded.size > BLOCKS_KEPT) {
      const [oldest] = this.loaded.keys();
      this.loaded.delete(oldest);
    }
    return block;
  }

  /* The numbers of the blocks with events between two times. */
  blocksBetween(from, to) {
    const numbers = [];
    this.blocks.forEach((block, number) => {
      if (block.to >= from && block.from <= to) numbers.push(number);
    });
    return numbers;
  }

  /* ---- events ---- */

  /* Returns {block, i}, or null if the rank is -1 or its block is not loaded. */
  find(rank) {
    const block = this.loaded.get(this.blockOf(rank));
    return block === undefined ? null : { block, i: rank - block.first };
  }

  /* Calls visit(block, i) for each loaded event between two times, in their order. */
  forEachEvent(from, to, visit) {
    for (const number of this.blocksBetween(from, to)) {
      const block = this.loaded.get(number);
      if (block === undefined) continue;
      for (let i = firstAt(block, from); i < block.count && block.t[i] <= to; i++) visit(block, i);
    }
  }

  /* Returns Infinity if a block between the two times is not loaded. */
  countEvents(from, to) {
    let count = 0;
    for (const number of this.blocksBetween(from, to)) {
      const block = this.loaded.get(number);
      if (block === undefined) return Infinity;
      count += firstAt(block, to + 1) - firstAt(block, from);
    }
    return count;
  }

  kindOf(block, i) {
    return this.kinds[block.kind[i]];
  }

  commandOf(block, i) {
    return block.command[i] < 0 ? null : block.commands[block.command[i]];
  }

  /* A message of Paxos, of the chat or between rules names no command, but may be about several. */
  commandsOf(block, i) {
    return block.command[i] < 0 ? block.batch[i] : [this.commandOf(block, i)];
  }

  /* ---- log lines ---- */

  /* The log line of an event: the original, or one rebuilt from its fields. */
  line(block, i) {
    const kind = this.kindOf(block, i);
    const isQuoted = block.command[i] < 0 && block.c[i] > 0;
    if (isQuoted) return { text: textOf(block, block.c[i]), rebuilt: false };
    const parts = [
      `"ts":"${this.timestamp(block.t[i])}"`,
      `"node":${JSON.stringify(this.processes[block.process[i]].name)}`,
      `"event":"${kind}"`,
    ];
    if (kind === "fault") parts.push(`"fault":${JSON.stringify(textOf(block, block.a[i]) ?? "")}`);
    const command = this.commandOf(block, i);
    if (command !== null) parts.push(...this.fieldsOf(command, kind, block, i));
    for (const name of ["seq", "epoch", "ordem_local"]) {
      if (!Number.isNaN(block[name][i])) parts.push(`"${name}":${block[name][i]}`);
    }
    if (kind === "deliver" && block.a[i] > 0) parts.push(`"stored":${textOf(block, block.a[i])}`);
    if (kind === "deliver" && block.b[i] > 0) parts.push(`"also_stored":${textOf(block, block.b[i])}`);
    if (kind === "fault" && block.b[i] > 0) parts.push(`"delay_ms":${block.b[i] - 1}`);
    if (kind === "complete" && block.b[i] > 0) parts.push(`"latency_us":${block.b[i] - 1}`);
    return { text: `{${parts.join(",")}}`, rebuilt: true };
  }

  fieldsOf(command, kind, block, i) {
    const parts = [`"message_uuid":${JSON.stringify(command.uuid)}`];
    const value = textOf(block, block.c[i]) ?? (kind === "complete" ? null : command.value);
    if (kind === "complete") parts.push(`"status":"${STATUS[block.a[i]] ?? ""}"`);
    else if (command.sender !== null) parts.push(`"sender_id":${JSON.stringify(command.sender)}`);
    parts.push(`"command_type":"${command.type}"`);
    if (command.key !== null) parts.push(`"key":${JSON.stringify(command.key)}`);
    if (value !== null) parts.push(`"value":${value}`);
    return parts;
  }

  timestamp(t) {
    const us = this.start + t;
    const date = new Date(Math.floor(us / 1000));
    if (Number.isNaN(date.getTime())) return String(us);
    const microseconds = ((us % 1000) + 1000) % 1000; /* not negative, even before 1970 */
    return date.toISOString().replace("Z", `${String(microseconds).padStart(3, "0")}Z`);
  }
}

async function loadRuns() {
  const runs = [];
  for (let number = 0; ; number++) {
    const summary = await inflateJson(`run${number}`);
    if (summary === null) return runs;
    const run = new Run(summary, number);
    if (run.events > 0) {
      const block = await run.load(0);
      const starts = new Set([run.kind.send, run.kind.invoke]);
      const first = block.kind.findIndex((kind) => starts.has(kind));
      run.origin = first < 0 ? 0 : block.t[first];
    }
    runs.push(run);
  }
}
