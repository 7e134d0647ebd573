/* Takes files from the student's disk, and gives them back in a form that `lab grade` accepts. */
import { strToU8, unzipSync, zipSync } from "fflate";
import { decodeText } from "../../../lab/lesson/ui/files.js";

const FILE_MAX = 1024 * 1024; // SOLUTION_FILE_MAX of the engine
const NO_PART_OF_A_SOLUTION = /(^|\/)(\.|__MACOSX\/|__pycache__\/|node_modules\/|ordem\.(py|js)$)/;
const URL_LIFE_MS = 60000;

/** @param {string} name */
export function isFileName(name) {
  return name.split("/").every((each) => /^[\p{L}\p{N}_][\p{L}\p{M}\p{N}_ .()-]*$/u.test(each));
}

/** An archive often has one folder around its files, which is left out.
 * @param {File} archive
 * @param {RegExp} wanted
 * @returns {Promise<[string, Uint8Array][]>} */
async function readArchive(archive, wanted) {
  const filter = (/** @type {import("fflate").UnzipFileInfo} */ { name, originalSize }) =>
    wanted.test(name) && !NO_PART_OF_A_SOLUTION.test(name) && isFileName(name) && originalSize <= FILE_MAX;
  let entries = Object.entries(unzipSync(new Uint8Array(await archive.arrayBuffer()), { filter }));
  const topOf = (/** @type {string} */ path) => path.slice(0, path.indexOf("/") + 1);

  while (
    entries.length > 0 &&
    entries.every(([path]) => topOf(path) && topOf(path) === topOf(entries[0][0]))
  ) {
    entries = entries.map(([path, bytes]) => [path.slice(topOf(path).length), bytes]);
  }
  return entries;
}

/** @param {File} file
 * @param {RegExp} wanted
 * @returns {Promise<[string, Uint8Array][]>} */
async function readFile(file, wanted) {
  if (/\.zip$/i.test(file.name)) {
    return readArchive(file, wanted);
  }
  const name = file.name.replace(/ ?\(\d+\)(?=\.\w+$)/, ""); // a second download is "raft (1).py"
  const isUsable = wanted.test(name) && isFileName(name) && file.size <= FILE_MAX;
  return isUsable ? [[name, new Uint8Array(await file.arrayBuffer())]] : [];
}

/** Returns the texts by name, and the names of the files that gave none.
 * @param {File[]} chosen
 * @param {RegExp} wanted */
export async function readFiles(chosen, wanted) {
  /** @type {Map<string, string>} */
  const texts = new Map();
  const refused = [];
  for (const file of chosen) {
    const entries = await readFile(file, wanted).catch(() => []); // a damaged archive, or a folder
    entries.forEach(([name, bytes]) => texts.set(name, decodeText(bytes)));
    if (entries.length === 0) {
      refused.push(file.name);
    }
  }
  return { texts, refused };
}

/** Downloads one file as it is, and several as an archive. Returns the name.
 * @param {Record<string, string>} texts
 * @param {string} archive */
export function download(texts, archive) {
  const entries = Object.entries(texts).map(([name, text]) => /** @type {const} */ ([name, strToU8(text)]));
  const [name, bytes] = entries.length === 1 ? entries[0] : [archive, zipSync(Object.fromEntries(entries))];
  const href = URL.createObjectURL(new Blob([new Uint8Array(bytes)], { type: "application/octet-stream" }));

  make("a", { href, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(href), URL_LIFE_MS);
  return name;
}
