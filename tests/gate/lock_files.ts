// The two lock files. `deno task` downloads every package in deno.lock before it runs any task, so
// that file lists only what the product needs. Tests run with a second one, which lists those
// packages too, and the ones that the files in tests/packages/ import.

/** The lock file of the tests, from the root of the checkout. */
export const testLockPath = "tests/deno.lock";

const referenceFields = ["dependencies", "optionalDependencies", "optionalPeers"] as const;

/** A locked package. It refers to another by its ID, or by its name if that has one version. */
type LockedPackage = Partial<Record<typeof referenceFields[number], readonly string[]>>;

/** The parts of Deno's lock file, version 5, that the gate reads. */
export interface LockFile {
  /** The version of each specifier, followed by the versions of its peers. */
  readonly specifiers: Readonly<Record<string, string>>;
  readonly npm: Readonly<Record<string, LockedPackage>>;
}

const root = new URL("../../", import.meta.url);

/** Reads a lock file by its path in the checkout. */
export function readLock(path: string): LockFile {
  return JSON.parse(Deno.readTextFileSync(new URL(path, root)));
}

/** The files that import the tests' own packages, from the root of the checkout. */
export function testPackageFiles(): string[] {
  const folder = "tests/packages/";
  return [...Deno.readDirSync(new URL(folder, root))].map(({ name }) => folder + name);
}

/** The packages that these files import, each as "npm:NAME@VERSION". */
export function specifiersIn(paths: readonly string[]): string[] {
  const found = paths.flatMap((path) =>
    Deno.readTextFileSync(new URL(path, root)).match(/(?<=")npm:@?[\w./-]+@[\d.]+/g) ?? []
  );
  // A key of the import map that ends in a slash repeats a package as "npm:/NAME".
  return [...new Set(found.map((specifier) => specifier.replace("npm:/", "npm:")))].sort();
}

/**
 * The lock file with only these specifiers and what they depend on. Deno can remove packages too,
 * but then updates those that remain.
 */
export function pruneLock(lock: LockFile, wanted: readonly string[]): LockFile {
  const specifiers = Object.entries(lock.specifiers).filter(([key]) => wanted.includes(key));
  const ids = new Set(
    specifiers.map(([key, version]) => `${nameOf(key.slice("npm:".length))}@${version}`),
  );
  const idOf = (reference: string): string => {
    const target = reference.replace(/^.+@npm:/, "");
    return Object.keys(lock.npm).find((id) => id === target || nameOf(id) === target) ?? target;
  };
  // The loop also visits the IDs that it adds. An optional peer stays only if something needs it.
  for (const id of ids) {
    const { dependencies = [], optionalDependencies = [], optionalPeers } = lock.npm[id] ?? {};
    for (const reference of [...dependencies, ...optionalDependencies]) {
      if (!optionalPeers?.includes(reference)) ids.add(idOf(reference));
    }
  }
  const versions = Map.groupBy(ids, nameOf);
  const shorten = (reference: string) =>
    ids.has(reference) && versions.get(nameOf(reference))?.length === 1
      ? nameOf(reference)
      : reference;
  const npm = Object.entries(lock.npm).filter(([id]) => ids.has(id)).map(([id, entry]) => {
    const fields = referenceFields.filter((field) => field in entry).map((field) => {
      const kept = entry[field]?.filter((reference) => ids.has(idOf(reference))) ?? [];
      return [field, kept.length > 0 ? kept.map(shorten) : undefined];
    });
    return [id, { ...entry, ...Object.fromEntries(fields) }];
  });
  const pruned = {
    ...lock,
    specifiers: Object.fromEntries(specifiers),
    npm: Object.fromEntries(npm),
  };
  // An ID ends with the IDs of its peers, each after underscores and with "+" for a slash.
  const removed = Object.keys(lock.npm).filter((id) => !ids.has(id));
  const withoutPeer = (text: string, id: string) =>
    text.replace(new RegExp(`_+${RegExp.escape(id.replace("/", "+"))}(?=["_])`, "g"), "");
  return JSON.parse(removed.reduce(withoutPeer, JSON.stringify(pruned)));
}

function nameOf(id: string): string {
  return id.replace(/(?<=.)@.*/, "");
}
