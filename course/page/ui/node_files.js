/* Tells the files of a solution from other attempts in the same workspace. */

const EXTENDS_NODE = /^class \w+\(.*\bNode\)|\bextends\s+(\w+\.)?Node\b/m;
const DEFINES_HANDLER = /^\s+(def on_(request|message)|on(Request|Message))\s*\(/m;

/** @param {string} text */
export const definesNode = (text) => EXTENDS_NODE.test(text) || DEFINES_HANDLER.test(text);

/** @param {string} text
 * @param {string} name of another file */
function mayImport(text, name) {
  const stem = name.replace(/^.*\/|\.\w+$/g, "");
  const imports = text.match(/^\s*(import|from)\b.*|\b(require|import)\s*\(.*|\bfrom\s*["'].*/gm) ?? [];
  return imports.some((line) => line.split(/[^\p{L}\p{N}_-]+/u).includes(stem));
}

/** The files that define a node, and that `main` does not use.
 * @param {Record<string, string>} texts
 * @param {string} main */
export function findRivals(texts, main) {
  const names = Object.keys(texts);
  const used = new Set([main]);
  for (const name of used) {
    names.filter((other) => mayImport(texts[name], other)).forEach((other) => used.add(other));
  }
  const hasNode = [...used].some((name) => definesNode(texts[name]));
  return hasNode ? names.filter((name) => !used.has(name) && definesNode(texts[name])) : [];
}
