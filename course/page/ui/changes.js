/* Shows how a step has changed a value, which is a text as its language prints it. */

/** @param {string | undefined} old
 * @param {string | undefined} value */
export function drawChange(old, value) {
  const removed = old === undefined ? [] : [make("del", {}, old)];
  const added = value === undefined ? [] : [make("ins", {}, value)];
  return [...removed, ...(removed.length > 0 && added.length > 0 ? [" → "] : []), ...added];
}

/** Splits "Map(2) { a, b }" or "[a,b]" at its outer commas. Returns null for any other text.
 * @param {string} text */
function splitEntries(text) {
  const [, opening, inner, closing] = text.match(/^([^'"[{]*[[{] ?)(.*?)( ?[\]}])$/s) ?? [];
  const entries = [""];
  let depth = 0;

  if (inner === undefined) {
    return null;
  }
  for (const [token] of inner.matchAll(/'(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*"|./gs)) {
    depth += Number("([{".includes(token)) - Number(")]}".includes(token));
    if (token === "," && depth === 0) {
      entries.push("");
    } else {
      entries[entries.length - 1] += token;
    }
  }
  return { opening, entries: entries.map((entry) => entry.trim()), closing };
}

/** Marks only the entries that differ. Returns null unless both are collections with a common entry.
 * @param {string} oldText
 * @param {string} text */
export function drawChangedEntries(oldText, text) {
  const [old, value] = [splitEntries(oldText), splitEntries(text)];
  if (old === null || value === null) {
    return null;
  }
  /** @type {[string | undefined, string | undefined][]} */
  const pairs = [];
  const [before, after] = [[...old.entries], [...value.entries]];

  while (before.length + after.length > 0) {
    if (before[0] === after[0] || before.length === after.length) {
      pairs.push([before.shift(), after.shift()]);
    } else if (before.length > after.length) {
      pairs.push([before.shift(), undefined]);
    } else {
      pairs.push([undefined, after.shift()]);
    }
  }
  if (!pairs.some(([a, b]) => a === b)) {
    return null;
  }
  const drawn = pairs.flatMap(([a, b]) => [", ", ...(a === b ? [String(a)] : drawChange(a, b))]);
  return [value.opening, ...drawn.slice(1), value.closing];
}
