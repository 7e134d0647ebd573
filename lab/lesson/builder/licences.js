/* Collects the licences of all that the page contains. Some texts come from Debian's packages. */
import fs from "node:fs";

const read = (/** @type {string} */ path) => fs.readFileSync(path, "utf8");

/** @param {string} folder of a package from npm */
function describePackage(folder) {
  const { name, version } = JSON.parse(read(`${folder}/package.json`));
  const file = fs.readdirSync(folder).find((each) => /^licen[cs]e/i.test(each));
  if (file === undefined) {
    throw new Error(`${name} has no file with its licence`);
  }
  return { name: `${name} ${version}`, text: read(`${folder}/${file}`) };
}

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

/** @param {string} modules the folder node_modules
 * @param {string[]} inputs the files in the bundles
 * @param {{name: string, text: string}[]} others the licences of what is not in a bundle */
export function collectLicences(modules, inputs, others) {
  const names = new Set(
    inputs.flatMap((path) => path.match(/node_modules\/((?:@[^/]+\/)?[^/]+)/)?.[1] ?? []),
  );
  names.delete("pyodide");
  return [
    { name: "Ordem", text: read("LICENSE") },
    ...others,
    { name: "wasi-libc, musl", text: read("/usr/share/doc/wasi-libc/copyright") },
    ...[...names].sort().map((name) => describePackage(`${modules}/${name}`)),
  ];
}
