/* The files that the builder has put into the page. */
import { fromBase64 } from "./packing.js";

/** @param {string} attribute */
export function scriptsWith(attribute) {
  const scripts = [...document.querySelectorAll(`script[${attribute}]`)];
  return scripts.map((script) => [String(script.getAttribute(attribute)), String(script.textContent)]);
}

/** @type {Map<string, Uint8Array>} by their absolute paths */
export const files = new Map(scriptsWith("data-file").map(([path, text]) => [`/${path}`, fromBase64(text)]));

/** Reads a file as editors save it: in UTF-8, UTF-16 or CP1252.
 * @param {Uint8Array} bytes */
export function decodeText(bytes) {
  const marked = { "255,254": "utf-16le", "254,255": "utf-16be" }[bytes.subarray(0, 2).join()];
  let text;
  try {
    text = new TextDecoder(marked ?? "utf-8", { fatal: true }).decode(bytes);
  } catch {
    text = new TextDecoder("windows-1252").decode(bytes);
  }
  return text.replace(/\r\n?/g, "\n");
}

/** @param {string} path */
export function readText(path) {
  const bytes = files.get(path);
  return bytes && decodeText(bytes);
}
