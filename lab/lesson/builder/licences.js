/* Collects the licences of all that the page contains. Some texts come from Debian's packages. */
import fs from "node:fs";
import { read } from "./embedding.js";

/** @param {string} folder of a package from npm */
function describePackage(folder) {
  const { name, version } = JSON.parse(read(`${folder}/package.json`));
  const file = fs.readdirSync(folder).find((each) => /^licen[cs]e/i.test(each));
  if (file === undefined) {
    throw new Error(`${name} has no file with its licence`);
  }
  return { name: `${name} ${version}`, text: read(`${folder}/${file}`) };
}

/** @param {string} modules the folder node_modules
 * @param {string[]} inputs the files in the bundles
 * @param {{name: string, text: string}[]} others the licences of what is not in a bundle */
export function collectLicences(modules, inputs, others) {
  const names = new Set(
    inputs.flatMap((path) => path.match(/node_modules\/((?:@[^/]+\/)?[^/]+)/)?.[1] ?? []),
  );
  names.delete("pyodide"); // it has no file with a licence, so the caller describes it
  return [
    { name: "Ordem", text: read("LICENSE") },
    ...others,
    { name: "wasi-libc, musl", text: read("/usr/share/doc/wasi-libc/copyright") },
    ...[...names].sort().map((name) => describePackage(`${modules}/${name}`)),
  ];
}
