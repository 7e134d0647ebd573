/* Replaces Node.js' clocks, random numbers, timers and console for a solution. The lab must be able
 * to repeat a run. A refusal explains a mistake at its line; this is not a sandbox. */
/* global BigInt */
"use strict";

const util = require("util");
const { Node } = require("./ordem");
const { Forbidden, act, nowMs, random } = require("./ordem_step");

function refusing(reason) {
    return function () {
        throw new Forbidden(reason);
    };
}

/** An object whose functions all refuse. */
function refusingModule(reason) {
    return new Proxy({}, { get: () => refusing(reason) });
}

/** A copy of `original` with some members replaced. */
function replacing(original, members) {
    return Object.create(original, Object.getOwnPropertyDescriptors(members));
}

function ignore() {}

// ---- Printing ----

function print(...values) {
    for (const line of util.format(...values).split("\n")) {
        act(JSON.stringify(["print", line]));
    }
}

const printer = { write: (text) => print(String(text).replace(/\n$/, "")) };

/** Indentation, counts and stopwatches would be shared between the nodes, so this console keeps none. */
const storyConsole = Object.assign(
    new console.Console({ stdout: printer, ignoreErrors: false, colorMode: false }),
    {
        log: print,
        group: print,
        groupCollapsed: print,
        count: print,
        countReset: ignore,
        time: ignore,
        timeLog: print,
        timeEnd: print,
    }
);

// ---- Clocks ----

const SimulatedDate = new Proxy(Date, {
    apply: () => new Date(nowMs()).toString(),
    construct: (_, values, made) =>
        Reflect.construct(Date, values.length > 0 ? values : [nowMs()], made === SimulatedDate ? Date : made),
    get: (_, name) => (name === "now" ? nowMs : Date[name]),
});

function hrtime([seconds, nanoseconds] = [0, 0]) {
    const ms = nowMs() - seconds * 1000 - nanoseconds / 1e6;
    return [Math.floor(ms / 1000), (ms % 1000) * 1e6];
}

const performance = { now: nowMs, timeOrigin: 0 };

// ---- Random numbers ----

function randomInt(least, above) {
    return above === undefined ? randomInt(0, least) : least + Math.floor(random() * (above - least));
}

function getRandomValues(array) {
    const bytes = new Uint8Array(array.buffer, array.byteOffset, array.byteLength);
    bytes.forEach((_, at) => (bytes[at] = randomInt(256)));
    return array;
}

function randomUUID() {
    const digits = (count) =>
        randomInt(16 ** count)
            .toString(16)
            .padStart(count, "0");
    const variant = randomInt(8, 12).toString(16);
    return `${digits(8)}-${digits(4)}-4${digits(3)}-${variant}${digits(3)}-${digits(12)}`;
}

const webcrypto = { getRandomValues, randomUUID };
const cryptoMembers = {
    ...webcrypto,
    webcrypto,
    randomInt,
    randomBytes: (size) => getRandomValues(Buffer.alloc(size)),
    randomFillSync: getRandomValues,
};

// ---- What the files get ----

const GLOBALS = {
    Node,
    console: storyConsole,
    Date: SimulatedDate,
    Math: replacing(Math, { random }),
    Atomics: replacing(Atomics, { wait: refusing("sleep") }),
    performance,
    crypto: webcrypto,
    fetch: refusing("network"),
    setTimeout: refusing("sleep"),
    setInterval: refusing("sleep"),
    setImmediate: refusing("thread"),
    process: {
        env: {},
        argv: [],
        stdout: printer,
        stderr: printer,
        stdin: refusingModule("input"),
        exit: refusing("exit"),
        nextTick: (call, ...values) => process.nextTick(call, ...values),
        uptime: () => nowMs() / 1000,
        hrtime: Object.assign(hrtime, { bigint: () => BigInt(nowMs()) * 1000000n }),
    },
};

const MODULES = new Map([
    ["console", () => GLOBALS.console],
    ["process", () => GLOBALS.process],
    ["perf_hooks", () => ({ performance })],
    ["crypto", () => replacing(require("crypto"), cryptoMembers)],
    ["child_process", () => refusingModule("thread")],
    ["worker_threads", () => refusingModule("thread")],
    ["dgram", () => refusingModule("network")],
    ["http", () => refusingModule("network")],
    ["net", () => refusingModule("network")],
    ["fs", () => refusingModule("file")],
    ["readline", () => refusingModule("input")],
    ["timers", () => refusingModule("sleep")],
]);

/** A module of Node.js, as a solution gets it. */
function requireBuiltIn(name) {
    const make = MODULES.get(name.replace(/^node:/, "").split("/")[0]);
    return make ? make() : require(name);
}

module.exports = { GLOBALS, requireBuiltIn };
