/* The licences of Pyodide and of what it contains. Some texts come from Debian's packages. */
import fs from "node:fs";
import { read } from "../../../lab/lesson/builder/embedding.js";

/** Pyodide's package has no file with a licence.
 * @param {string} modules */
export function describePyodide(modules) {
  const { version } = JSON.parse(read(`${modules}/pyodide/package.json`));
  const python = fs
    .readdirSync("/usr/lib")
    .find((name) => fs.existsSync(`/usr/lib/${name}/LICENSE.txt`) && /^python3/.test(name));
  const mit = read(`${modules}/acorn/LICENSE`).replace(/^.*?(?=Permission is hereby)/s, "");
  return [
    {
      name: `Pyodide ${version}`,
      text: `Its source: https://github.com/pyodide/pyodide\n\n${read("/usr/share/common-licenses/MPL-2.0")}`,
    },
    {
      name: "Python",
      text:
        "Pyodide contains Python. This page adds bytecode to its library. The notices of the software that " +
        "Python incorporates: https://docs.python.org/3/license.html\n\n" +
        read(`/usr/lib/${python}/LICENSE.txt`),
    },
    {
      name: "Emscripten",
      text: `Pyodide contains its runtime.\n\nCopyright (c) 2010-2014 Emscripten authors\n\n${mit}`,
    },
  ];
}
