/* Updates elements in place. An element that stays keeps its focus and its animation. */

/** @typedef {object} Sketch An element as it should be.
 * @property {string} tag
 * @property {Record<string, any>} attributes with `key`, which identifies it among its siblings, and handlers
 * @property {(Sketch | string)[]} children */

/** @typedef {Sketch | string | false | null | undefined | (Sketch | string | false | undefined)[]} Content */

/** @type {WeakMap<Node, {key: unknown, attributes: Sketch["attributes"]}>} */
const drawn = new WeakMap();

/** @param {Content[]} contents */
const present = (contents) => /** @type {(Sketch | string)[]} */ (contents.flat().filter(Boolean));

/** @param {string} tag
 * @param {Sketch["attributes"]} attributes
 * @param {Content[]} children
 * @returns {Sketch} */
export const sketch = (tag, attributes, ...children) => ({ tag, attributes, children: present(children) });

/** @param {unknown[]} names */
export const classes = (...names) => names.filter(Boolean).join(" ");

/** @param {Element} element
 * @param {Sketch["attributes"]} old
 * @param {Sketch["attributes"]} attributes */
function setAttributes(element, old, attributes) {
  for (const name in { ...old, ...attributes }) {
    const value = attributes[name];
    if (name.startsWith("on")) {
      Object.assign(element, { [name]: value });
    } else if (value === undefined || value === false) {
      element.removeAttribute(name);
    } else if (name !== "key" && value !== old[name]) {
      element.setAttribute(name, value);
    }
  }
}

/** Makes these the children of an element.
 * @param {Element} parent
 * @param {Content[]} contents */
export function patch(parent, ...contents) {
  const old = new Map([...parent.childNodes].map((node) => [drawn.get(node)?.key ?? node, node]));
  const nodes = present(contents).map((child, index) => {
    const isText = typeof child === "string";
    const key = isText ? `${index}:${child}` : `${child.tag}:${child.attributes.key ?? index}`;
    const node =
      old.get(key) ?? (isText ? new Text(child) : document.createElementNS(parent.namespaceURI, child.tag));
    old.delete(key);
    if (!isText) {
      setAttributes(/** @type {Element} */ (node), drawn.get(node)?.attributes ?? {}, child.attributes);
      patch(/** @type {Element} */ (node), child.children);
    }
    drawn.set(node, { key, attributes: isText ? {} : child.attributes });
    return node;
  });

  old.forEach((node) => node.remove());
  for (const [index, node] of nodes.entries()) {
    if (parent.childNodes[index] !== node) {
      parent.insertBefore(node, parent.childNodes[index] ?? null);
    }
  }
}
