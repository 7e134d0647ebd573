/** A function that the lesson shows. Its module reports each `mark` that runs. */
interface Excerpt {
  file: string;
  lines: { number: number; text: string; mark: number }[];
}

/** From common/web/elements.js, which precedes the user interface's script. */
declare function make<Tag extends keyof HTMLElementTagNameMap>(
  tag: Tag,
  properties?: Record<string, unknown>,
  ...children: (Node | string)[]
): HTMLElementTagNameMap[Tag];

declare function svg(tag: string, properties?: Record<string, string>): SVGElement;
