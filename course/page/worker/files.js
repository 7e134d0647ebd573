/* The files that the engine and the programs see. A folder exists as long as it has a file. */

export const encoder = new TextEncoder();
export const decoder = new TextDecoder("utf-8", { ignoreBOM: true });

/** Resolves "." and "..". The working directory is the root.
 * @param {string} path */
export function normalise(path) {
  const names = [];
  for (const name of path.split("/")) {
    if (name === "..") {
      names.pop();
    } else if (name !== "" && name !== ".") {
      names.push(name);
    }
  }
  return `/${names.join("/")}`;
}

/** The paths below a folder, at any depth.
 * @param {FileMap} files
 * @param {string} folder */
function pathsBelow(files, folder) {
  const prefix = normalise(folder).replace(/\/?$/, "/");
  return [...files.keys()].filter((path) => path.startsWith(prefix));
}

/** The names in a folder, sorted, without those that begin with a point.
 * @param {FileMap} files
 * @param {string} folder */
export function listFolder(files, folder) {
  const depth = normalise(folder).replace(/\/$/, "").split("/").length;
  const names = new Set(pathsBelow(files, folder).map((path) => path.split("/")[depth]));
  return [...names].filter((name) => !name.startsWith(".")).sort();
}

/** @param {FileMap} files
 * @param {string} folder */
export function removeFolder(files, folder) {
  pathsBelow(files, folder).forEach((path) => files.delete(path));
}
