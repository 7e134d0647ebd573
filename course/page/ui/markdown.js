/* Shows a page of the docs. Commands for the terminal become buttons, and links stay inside this page. */
import { Marked } from "marked";
import { files } from "../../../lab/lesson/ui/files.js";
import { say } from "./words.js";

const PLAIN_RUN = /^\S*lab try( [\w-]+)? [\w./-]+\.\w+\n?$/; // without options
// The sentence before that command, which sends the reader to the folder with the skeletons.
const COPY_SKELETON =
  /\b((Copy|Copie)\s[^.`]*`(skeleton\/|\.\/)`|Complete \[[^\]]*\]\(README[\w.-]*\))[^`]*?:(?=\n\n```)/g;
const PICTURE_TYPES = { svg: "image/svg+xml", png: "image/png", jpg: "image/jpeg", webp: "image/webp" };

/** @typedef {object} Actions
 * @property {() => void} run
 * @property {(target: string) => (() => void) | undefined} resolve what a link does in this page */

const asText = (/** @type {string} */ text) => make("span", {}, text).innerHTML;

/** @param {string} folder
 * @param {import("marked").Tokens.Image} picture */
function drawPicture(folder, { href, text }) {
  const bytes = files.get(`${folder}/${href.replace(/^\.\//, "")}`);
  const type = Object.entries(PICTURE_TYPES).find(([ending]) => href.endsWith(`.${ending}`))?.[1];
  if (bytes === undefined) {
    return asText(text);
  }
  const base64 = btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
  return make("img", { src: `data:${type};base64,${base64}`, alt: text }).outerHTML;
}

/** @param {HTMLAnchorElement} link
 * @param {Actions} actions */
function adjustLink(link, actions) {
  const target = link.getAttribute("href") ?? "";
  const follow = actions.resolve(target);
  if (/^https?:\/\//.test(target)) {
    Object.assign(link, { target: "_blank", rel: "noreferrer" });
  } else if (follow) {
    link.href = "#";
    link.onclick = (event) => {
      event.preventDefault();
      follow();
    };
  } else {
    link.replaceWith(...link.childNodes);
  }
}

/** @param {Element} block
 * @param {Actions} actions */
function replaceCommand(block, actions) {
  block.replaceWith(make("p", {}, make("button", { class: "runs", onclick: actions.run }, say("run"))));
}

/** HTML in the text stays text.
 * @param {string} markdown
 * @param {string} folder of its pictures
 * @param {Actions} actions */
export function drawMarkdown(markdown, folder, actions) {
  const marked = new Marked({
    renderer: {
      html: ({ text }) => asText(text.replace(/<!--.*?-->/gs, "")),
      image: (picture) => drawPicture(folder, picture),
    },
  });
  const withoutNavigation = markdown.replace(/^\[(Português|English)\]\(.*?\n\n/ms, "");
  const text = withoutNavigation.replace(COPY_SKELETON, say("skeletonIsReady"));
  const { content } = make("template", { innerHTML: marked.parse(text) });

  content.querySelectorAll("a").forEach((link) => adjustLink(link, actions));
  for (const block of content.querySelectorAll("pre, table")) {
    /** @type {HTMLElement} */ (block).tabIndex = 0; // the keyboard can scroll it
  }
  for (const block of content.querySelectorAll("pre")) {
    if (PLAIN_RUN.test(String(block.textContent))) {
      replaceCommand(block, actions);
    }
  }
  return content;
}

/** The heading to which an anchor such as "crashes-and-time" leads.
 * @param {Element} page
 * @param {string} anchor */
export function findHeading(page, anchor) {
  const anchorOf = (/** @type {Element} */ heading) =>
    String(heading.textContent)
      .toLowerCase()
      .replace(/[^\p{L}\p{N} _-]/gu, "")
      .replaceAll(" ", "-");
  return [...page.querySelectorAll("h1, h2, h3")].find((heading) => encodeURI(anchorOf(heading)) === anchor);
}
