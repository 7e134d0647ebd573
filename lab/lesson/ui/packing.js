/* The page stores its files in Base64, and compresses the large ones with gzip first. */

/** @param {string} text
 * @returns {Uint8Array<ArrayBuffer>} */
export function fromBase64(text) {
  if ("fromBase64" in Uint8Array) {
    return /** @type {any} */ (Uint8Array).fromBase64(text);
  }
  const characters = atob(text);
  const bytes = new Uint8Array(characters.length);
  for (let i = 0; i < bytes.length; i++) {
    bytes[i] = characters.charCodeAt(i);
  }
  return bytes;
}

/** @param {string} packed */
export async function unpack(packed) {
  const compressed = /** @type {ReadableStream} */ (new Response(fromBase64(packed)).body);
  const stream = compressed.pipeThrough(new DecompressionStream("gzip"));
  return new Uint8Array(await new Response(stream).arrayBuffer());
}
