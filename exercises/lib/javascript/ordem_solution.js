/* Loads the files of a solution. It can evaluate them many times, because each node needs its own copy of
 * their top-level variables. */
"use strict";

const fs = require("fs");
const path = require("path");
const vm = require("vm");
const { Node } = require("./ordem");
const { GLOBALS, requireBuiltIn } = require("./ordem_globals");
const { rewriteImports } = require("./ordem_imports");
const { Misuse } = require("./ordem_step");

const PARAMETERS = ["module", "exports", "require"];
const ASYNCHRONOUS = /\b(async|await|Promise|queueMicrotask|nextTick)\b/;

/** What one evaluation of the files has made. */
class Program {
    constructor() {
        this.nodeClass = null;
        this.files = new Map(); // by path: its source, its module, and a function that runs code in its scope
        this.libraries = []; // what the files have required from elsewhere
        this.classes = new Map(); // the results of findClass
    }

    /** A class at the top level of a file, or undefined. */
    findClass(name) {
        if (name && !this.classes.has(name)) {
            const candidates = [...this.files.values()].flatMap(({ module, evaluate }) => [
                ...exportedValues(module.exports),
                evaluate && name !== "default" && evaluate(`typeof ${name} === "function" && ${name}`),
            ]);
            const isNamed = (each) => typeof each === "function" && each.name === name;
            this.classes.set(name, candidates.find(isNamed));
        }
        return this.classes.get(name);
    }
}

function exportedValues(exported) {
    return [exported, ...Object.values(exported || {})];
}

class Solution {
    /** Calls onSource(source) once for each file. */
    constructor(file, onSource) {
        this.onSource = onSource;
        this.main = path.resolve(file);
        this.compiled = new Map(); // for each file, its source and a function that evaluates it; or null
        this.isAsynchronous = false; // a step may leave callbacks of promises behind
    }

    /** The solution's innermost line in a stack trace, as "raft.js:12"; "" if it has none. */
    place(stack) {
        for (const line of String(stack).split("\n")) {
            for (const file of this.compiled.keys()) {
                const at = line.indexOf(`${file}:`);
                if (at >= 0) {
                    const number = parseInt(line.slice(at + file.length + 1), 10);
                    return `${path.relative(path.dirname(this.main), file)}:${number}`;
                }
            }
        }
        return "";
    }

    /** Evaluates the files anew. */
    load() {
        const program = new Program();
        program.nodeClass = this.findNodeClass(this.evaluate(this.main, program));
        return program;
    }

    /** The subclass of Node that the main file exports, and that is not the base of another one. */
    findNodeClass(exported) {
        const file = path.basename(this.main);
        const isNode = (each) => typeof each === "function" && each.prototype instanceof Node;
        const main = [exported, Object(exported).default].find(isNode);
        const found = main ? [main] : [...new Set(exportedValues(exported).filter(isNode))];
        const leaves = found.filter((each) => !found.some((other) => other.prototype instanceof each));
        if (leaves.length === 0) {
            const example = file.endsWith(".mjs") ? "export default" : "module.exports =";
            throw new Misuse(
                `${file} exports no subclass of Node. Write: ${example} class extends Node {}`,
                `${file} não exporta uma subclasse de Node. Escreva: ${example} class extends Node {}`
            );
        }
        if (leaves.length > 1) {
            const names = leaves.map((each) => this.describe(each)).join(", ");
            throw new Misuse(
                `${file} exports several subclasses of Node: ${names}. Export only the one to run`,
                `${file} exporta várias subclasses de Node: ${names}. Exporte só a que deve rodar`
            );
        }
        return leaves[0];
    }

    /** Returns "Ring (ring.js:12)". */
    describe(nodeClass) {
        for (const [file, { source }] of this.compiled) {
            const at = source.indexOf(nodeClass.toString());
            if (at >= 0) {
                const line = source.slice(0, at).split("\n").length;
                return `${nodeClass.name} (${this.place(`${file}:${line}`)})`;
            }
        }
        return nodeClass.name;
    }

    /** Returns what a file exports. */
    evaluate(file, program) {
        if (!program.files.has(file)) {
            const { source, run } = this.compile(file);
            const module = { exports: {} };
            const entry = { source, module, evaluate: null };
            program.files.set(file, entry);
            const requireHere = (name) => this.require(name, path.dirname(file), program);
            const result = run.call(module.exports, module, module.exports, requireHere);
            entry.evaluate = typeof result === "function" ? result : null; // the file may return early
        }
        return program.files.get(file).module.exports;
    }

    compile(file) {
        if (!this.compiled.get(file)) {
            this.compiled.set(file, null);
            const source = this.read(file);
            this.isAsynchronous = this.isAsynchronous || ASYNCHRONOUS.test(source);
            this.onSource(source);
            // The source has a scope of its own, in which it may declare names such as Node again.
            const body = `${source}\n;return (ordemCode) => eval(ordemCode);`;
            const wrapped = `(${Object.keys(GLOBALS)}) => function (${PARAMETERS}) {${body}}`;
            const withGlobals = vm.runInThisContext(wrapped, { filename: file });
            this.compiled.set(file, { source, run: withGlobals(...Object.values(GLOBALS)) });
        }
        return this.compiled.get(file);
    }

    /** Returns a file as the body of a function. Throws a syntax error with its line. */
    read(file) {
        const text = fs.readFileSync(file, "utf8").replace(/^(\uFEFF)?(#!.*)?/, "");
        const checked = (source) => vm.compileFunction(source, PARAMETERS, { filename: file }) && source;
        try {
            return checked(file.endsWith(".json") ? `module.exports = ${text}` : text);
        } catch (error) {
            if (!/\b(import|export)\b/.test(text)) {
                throw error;
            }
            return checked(rewriteImports(text));
        }
    }

    require(name, folder, program) {
        if (name.startsWith(".") && !/\/ordem(\.m?js)?$/.test(name)) {
            return this.evaluate(require.resolve(path.resolve(folder, name)), program);
        }
        const library = /(^|\/)ordem(\.m?js)?$/.test(name) ? { Node } : requireBuiltIn(name);
        program.libraries.push(library);
        return library;
    }
}

module.exports = { Solution };
