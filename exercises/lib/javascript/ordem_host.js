/* Hosts all nodes of a solution in one process: reads the lab's events, and writes one answer for each. */
"use strict";

const fs = require("fs");
const { StringDecoder } = require("string_decoder");
const { Solution } = require("./ordem_solution");
const { step, Forbidden, Misuse } = require("./ordem_step");
const { WRAPPER, unwrap } = require("./ordem_values");
const { TopLevel, Undeclared } = require("./ordem_variables");
const { watch } = require("./ordem_watch");

/** A node that the lab can give an event. The lab keeps several for each name, in different states. */
class Copy {
    constructor(start) {
        this.node = null;
        this.program = null;
        this.globals = null; // its undeclared variables
        this.history = []; // the lines of its events, while it runs the shared program
        this.start = start;
        this.disk = new Map(Object.entries(start.disk).map(([key, value]) => [key, JSON.stringify(value)]));
    }
}

class Host {
    constructor(file) {
        this.solution = new Solution(file, (source) => this.undeclared.suspect(source));
        this.copies = new Map();
        this.shared = null; // the program that all nodes run, and the watch on its top level
        this.canShare = true;
        this.failure = null; // the first exception of the step
        this.answers = []; // not yet written
        this.countEvent = watch((stack) => this.reportStuck(stack));
        this.undeclared = new Undeclared();
        step.place = (stack) => this.solution.place(stack);
    }

    async serve() {
        process.on("unhandledRejection", (error) => this.fail(error));
        process.on("uncaughtException", (error) => this.fail(error));
        const chunk = Buffer.alloc(1 << 16);
        const decoder = new StringDecoder("utf8");
        let unfinished = "";
        for (let length; (length = fs.readSync(0, chunk)) > 0;) {
            const lines = (unfinished + decoder.write(chunk.subarray(0, length))).split("\n");
            unfinished = lines.pop();
            for (const line of lines) {
                await this.answer(line);
            }
            this.flush();
        }
    }

    flush() {
        fs.writeFileSync(1, this.answers.join(""));
        this.answers = [];
    }

    /** Answers an event. An idle timer that may tick again does so, with an answer for each tick. */
    async answer(line) {
        const event = JSON.parse(line);
        const copy = this.copies.get(keyOf(event));
        if (event.event !== "start" && copy.history.length > 0 && !this.shared) {
            for (const earlier of copy.history) {
                this.begin(JSON.parse(earlier), earlier);
                await promisesSettled();
                this.finish(earlier);
            }
        }
        for (let ticksLeft = event.ticks || 1, hasMore = true; hasMore;) {
            this.begin(event, line);
            if (this.solution.isAsynchronous) {
                await promisesSettled();
            }
            this.finish(line);
            hasMore = --ticksLeft > 0 && isIdle();
            this.answers.push(`[${(hasMore ? [...step.actions, '["more"]'] : step.actions).join()}]\n`);
        }
    }

    fail(error) {
        this.failure = this.failure || { error };
    }

    /** Calls the node's method for an event. */
    begin(event, line) {
        this.countEvent();
        step.event = event;
        step.actions = [];
        step.hasReadClock = false;
        step.position = step.refusal = this.failure = null;
        try {
            if (event.event === "start") {
                this.start(event);
                return;
            }
            const { node, globals } = (step.copy = this.copies.get(keyOf(event)));
            this.undeclared.putBack(globals);
            if (event.event === "message") {
                node.onMessage(event.sender, line.includes(WRAPPER) ? unwrap(event.body) : event.body);
            } else if (event.event === "timer") {
                node.onTimer(event.name);
            } else {
                node.onRequest(event.body);
            }
        } catch (error) {
            this.fail(error);
        }
    }

    start(event) {
        const copy = (step.copy = new Copy(event));
        this.copies.set(keyOf(event), copy);
        copy.program = this.shared ? this.shared.program : this.load();
        copy.node = new copy.program.nodeClass();
        copy.node.onStart();
    }

    load() {
        const program = this.solution.load();
        step.actions = []; // only some starts would have the prints of the files' top level
        if (this.canShare) {
            const globals = this.undeclared.takeAway();
            const topLevel = new TopLevel(program);
            this.undeclared.putBack(globals);
            this.canShare = topLevel.isVisible && !globals && !step.hasReadClock && step.position === null;
            this.shared = this.canShare ? { program, topLevel } : null;
        }
        return program;
    }

    /** Completes the step's actions. The first node that changes a top-level variable keeps the shared
     * program. Each other node gets a new one before its next event, and repeats its history. */
    finish(line) {
        const { copy } = step;
        copy.globals = this.undeclared.takeAway();
        if (this.shared && this.shared.topLevel.hasChanged()) {
            this.shared = null;
            this.canShare = false;
            copy.history = [];
        } else if (this.shared) {
            copy.history.push(line);
        }
        if (step.refusal) {
            step.actions.length = Math.min(step.actions.length, step.refusal.actionCount);
        }
        if (step.refusal || this.failure) {
            step.actions.push(JSON.stringify(this.explain(step.refusal || this.failure.error)));
        }
        if (step.hasReadClock) {
            step.actions.push('["clock"]');
        }
        if (step.position !== null) {
            step.actions.push('["random"]');
        }
    }

    /** The action that reports an exception, with the solution's innermost line. */
    explain(error) {
        const where = this.solution.place(error && error.stack);
        if (error instanceof Forbidden) {
            return ["forbidden", error.message, where];
        }
        if (error instanceof Misuse) {
            return ["error", error.message, where, error.portuguese];
        }
        return ["error", String(error).split("\n")[0], where];
    }

    reportStuck(stack) {
        this.answers.push(`${JSON.stringify([["stuck", this.solution.place(stack)]])}\n`);
        this.flush();
    }
}

function keyOf(event) {
    return event.copy || event.node;
}

/** The callbacks of promises belong to the step that has made them ready. */
function promisesSettled() {
    return new Promise(setImmediate);
}

/** Whether the step has set a timer, and has done nothing else but print. */
function isIdle() {
    const others = step.actions.filter((action) => !action.startsWith('["print"'));
    return others.length === 1 && others[0].startsWith('["timer"');
}

function main() {
    if (process.argv.length !== 3) {
        console.error("usage: node ordem.js FILE. To test a solution, use: lab try EXERCISE FILE");
        process.exit(2);
    }
    Error.stackTraceLimit = 100; // the solution's line may be below many of the library's
    new Host(process.argv[2]).serve().then(
        () => process.exit(0),
        (error) => {
            console.error(error);
            process.exit(1);
        }
    );
}

module.exports = { Host, main };
