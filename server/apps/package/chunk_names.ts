// Gives the files of a split bundle names that depend only on their content. The bundler's names
// also depend on the path of Deno's cache. Behind a gateway, a page may get each file from another
// node, so all nodes of a release must use the same names.

import { createHash } from "node:crypto";

/** The end of a name that the bundler has chosen. */
const hashedName = /-[A-Z0-9]{8}\.js\b/g;

/** The same scripts by their new names. Entries keep theirs. */
export function withStableNames(scripts: ReadonlyMap<string, string>): Map<string, string> {
  const hashOf = (text: string) => createHash("sha256").update(text).digest("hex");
  const hashes = [...scripts].map(([name, text]) =>
    [name, hashOf(text.replace(hashedName, ""))] as const
  );
  // A file's name must also change when that of a file it imports does.
  const build = hashes.map(([, hash]) => hash).sort().join();
  const endings = new Map(
    hashes.map(([name, hash]) => [name.match(hashedName)?.[0], hashOf(build + hash).slice(0, 12)]),
  );
  const rename = (text: string) =>
    text.replace(hashedName, (old) => endings.has(old) ? `-${endings.get(old)}.js` : old);
  return new Map([...scripts].map(([name, text]) => [rename(name), rename(text)]));
}
