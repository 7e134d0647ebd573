/* Assembles a page from its scripts, its styles and its markup. */
import fs from "node:fs";
import { createRequire } from "node:module";
import path from "node:path";
import { read } from "./embedding.js";

export class Assembler {
  /** @param {string} out the folder that has node_modules */
  constructor(out) {
    this.modules = path.resolve(out, "node_modules");
    this.font = `${this.modules}/@fontsource-variable/inter/files/inter-latin-wght-normal.woff2`;
    /** @type {typeof import("esbuild")} */
    this.esbuild = createRequire(`${this.modules}/`)("esbuild");
  }

  /** @param {string} entry
   * @param {import("esbuild").BuildOptions} options */
  bundle(entry, options) {
    const { outputFiles, metafile } = this.esbuild.buildSync({
      entryPoints: [entry],
      nodePaths: [this.modules],
      tsconfigRaw: "{}",
      bundle: true,
      minify: true,
      ...options,
      write: false,
      metafile: true,
    });
    return { code: outputFiles[0].text, inputs: Object.keys(metafile.inputs) };
  }

  /** The content of a page's script element.
   * @param {string} entry */
  bundleScript(entry) {
    const banner = { js: read("common/web/elements.js") };
    const { code, inputs } = this.bundle(entry, { format: "iife", banner });
    return { script: code.replaceAll("<!--", "\\x3C!--"), inputs }; // it would change where the element ends
  }

  /** @param {string} markup the file with the page's skeleton
   * @param {string} policy its Content-Security-Policy
   * @param {string[]} styles the paths of its style sheets
   * @param {string[]} scripts whole elements */
  fill(markup, policy, styles, scripts) {
    const source = `url(data:font/woff2;base64,${fs.readFileSync(this.font).toString("base64")})`;
    const font = `@font-face { font-family: Inter; font-weight: 100 900; src: ${source} }\n`;
    const sheets = ["common/web/colours.css", ...styles];

    return read(markup)
      .replace("@POLICY@", policy)
      .replace("<!-- lesson -->", () => read("lab/lesson/ui/lesson/lesson.html"))
      .replace("<!-- style -->", () => `<style>${font}${sheets.map(read).join("")}</style>`)
      .replace("<!-- scripts -->", () => scripts.join(""));
  }
}
