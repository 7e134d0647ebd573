/* The system calls of the engine's C library (WASI): its output, and whole files that it reads or writes. */
import { decoder, normalise } from "./files.js";

const ERRNO = { ok: 0, badDescriptor: 8, noEntry: 44, notSupported: 52 };
const DESCRIPTOR = { output: 1, errors: 2, root: 3 };
const CREATES = 1; // a flag of path_open
const ALL_RIGHTS = 0xffffffffffffffffn;

/** Unwinds the module when it calls exit(). */
export class Exit extends Error {}

class OpenFile {
  /** @type {Uint8Array[]} */
  written = [];

  /** @param {string} path
   * @param {Uint8Array | null} unread null for a file that is written */
  constructor(path, unread) {
    this.path = path;
    this.unread = unread;
  }

  content() {
    const whole = new Uint8Array(this.written.reduce((sum, part) => sum + part.length, 0));
    let at = 0;
    for (const part of this.written) {
      whole.set(part, at);
      at += part.length;
    }
    return whole;
  }
}

export class Wasi {
  #output = new OpenFile("", null);
  #errors = new OpenFile("", null);
  #open = new Map([
    [DESCRIPTOR.output, this.#output],
    [DESCRIPTOR.errors, this.#errors],
  ]);
  #lastDescriptor = DESCRIPTOR.root;

  /** @param {FileMap} files
   * @param {() => ArrayBuffer} memory
   * @param {(path: string, content: Uint8Array) => void} onWritten */
  constructor(files, memory, onWritten) {
    this.files = files;
    this.memory = memory;
    this.onWritten = onWritten;
  }

  printed() {
    return { output: decoder.decode(this.#output.content()), errors: decoder.decode(this.#errors.content()) };
  }

  /** The module's imports. Each other call fails as not supported. */
  imports() {
    /** @type {Record<string | symbol, (...values: any[]) => number>} */
    const calls = {
      environ_sizes_get: (count, size) => this.#store(count, 0) + this.#store(size, 0),
      fd_prestat_get: (descriptor, status) => this.#describeRoot(descriptor, status),
      fd_prestat_dir_name: (_descriptor, name) => this.#nameRoot(name),
      fd_fdstat_get: (_descriptor, status) => this.#allowAll(status),
      path_open: (_root, _lookup, path, length, flags, _rights, _inherited, _modes, result) =>
        this.#openFile(decoder.decode(new Uint8Array(this.memory(), path, length)), flags, result),
      fd_read: (descriptor, list, count, result) => this.#read(descriptor, this.#parts(list, count), result),
      fd_write: (descriptor, list, count, result) =>
        this.#write(descriptor, this.#parts(list, count), result),
      fd_close: (descriptor) => this.#close(descriptor),
      proc_exit: () => {
        throw new Exit(this.printed().errors);
      },
    };
    return new Proxy(calls, { get: (_, name) => calls[name] ?? (() => ERRNO.notSupported) });
  }

  /** @param {number} address
   * @param {number} value */
  #store(address, value) {
    new DataView(this.memory()).setUint32(address, value, true);
    return ERRNO.ok;
  }

  /** The buffers of a `struct iovec[]`.
   * @param {number} list
   * @param {number} count */
  #parts(list, count) {
    const words = new Uint32Array(this.memory(), list, 2 * count);
    return Array.from(
      { length: count },
      (_, i) => new Uint8Array(this.memory(), words[2 * i], words[2 * i + 1]),
    );
  }

  /** The library asks which folders are open at the start. The root is, and its name has one byte.
   * @param {number} descriptor
   * @param {number} status */
  #describeRoot(descriptor, status) {
    return descriptor === DESCRIPTOR.root
      ? this.#store(status, 0) + this.#store(status + 4, 1)
      : ERRNO.badDescriptor;
  }

  /** @param {number} name */
  #nameRoot(name) {
    new Uint8Array(this.memory())[name] = "/".charCodeAt(0);
    return ERRNO.ok;
  }

  /** @param {number} status */
  #allowAll(status) {
    new BigUint64Array(this.memory(), status, 3).set([0n, ALL_RIGHTS, ALL_RIGHTS]);
    return ERRNO.ok;
  }

  /** @param {string} name
   * @param {number} flags
   * @param {number} result */
  #openFile(name, flags, result) {
    const path = normalise(name);
    const unread = flags & CREATES ? null : this.files.get(path);
    if (unread === undefined) {
      return ERRNO.noEntry;
    }
    this.#open.set(++this.#lastDescriptor, new OpenFile(path, unread));
    return this.#store(result, this.#lastDescriptor);
  }

  /** @param {number} descriptor
   * @param {Uint8Array[]} parts
   * @param {number} result */
  #read(descriptor, parts, result) {
    const file = this.#open.get(descriptor);
    if (!file?.unread) {
      return ERRNO.badDescriptor;
    }
    const before = file.unread.length;
    for (const part of parts) {
      part.set(file.unread.subarray(0, part.length));
      file.unread = file.unread.subarray(part.length);
    }
    return this.#store(result, before - file.unread.length);
  }

  /** @param {number} descriptor
   * @param {Uint8Array[]} parts
   * @param {number} result */
  #write(descriptor, parts, result) {
    const file = this.#open.get(descriptor);
    if (!file) {
      return ERRNO.badDescriptor;
    }
    file.written.push(...parts.map((part) => part.slice()));
    const length = parts.reduce((sum, part) => sum + part.length, 0);
    return this.#store(result, length);
  }

  /** @param {number} descriptor */
  #close(descriptor) {
    const file = this.#open.get(descriptor);
    if (file?.unread === null) {
      const content = file.content();
      this.files.set(file.path, content);
      this.onWritten(file.path, content);
    }
    return this.#open.delete(descriptor) ? ERRNO.ok : ERRNO.badDescriptor;
  }
}
