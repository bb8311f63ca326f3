// Finds the binary for the command and the test library of the npm package. npm_packages.py puts this file into `bin`.
"use strict";

const { existsSync } = require("node:fs");
const { dirname, join } = require("node:path");

const platform = `${process.platform}-${process.arch}`;

/**
 * Returns the directory of a package, if code in the directory `from` can import it.
 * @param {string} name
 * @param {string} from
 * @returns {string | undefined}
 */
function packageDirectory(name, from) {
  try {
    return dirname(require.resolve(`${name}/package.json`, { paths: [from] }));
  } catch (error) {
    if (/** @type {NodeJS.ErrnoException} */ (error).code === "MODULE_NOT_FOUND") return undefined;
    throw error;
  }
}

/**
 * Returns the path of the installed binary for this machine. One with SQL takes precedence.
 * @returns {string | undefined}
 */
function packagedBinary() {
  const library = dirname(__dirname);

  // With pnpm or a global installation, the binary with SQL may be visible only to the package that depends on it.
  const sql = packageDirectory("kt-kafka-sql", library) ?? library;
  const directories = [
    packageDirectory(`kt-kafka-sql-${platform}`, sql),
    library,
    packageDirectory(`kt-kafka-${platform}`, library),
  ];

  const suffix = process.platform === "win32" ? ".exe" : "";
  return directories
    .filter((directory) => directory !== undefined)
    .map((directory) => join(directory, "bin", `kt-${platform}${suffix}`))
    .find(existsSync);
}

module.exports = { packagedBinary, platform };
