// Two machines change their copies of a folder at random, and `sync` brings them in step. The model
// knows what each machine changed, and nothing of how the merge works. Every text is written once,
// so a text shows where a version went. SKYRING_SEED repeats a run.

import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { infoAt } from "../../../../server/transfer/local/local_entry.ts";
import { createPrng } from "../../../../shared/base/prng.ts";
import {
  change,
  changeUnseen,
  contentsOf,
  failureOf,
  ignoringCase,
  storedNames,
  syncBoth,
  withDeno,
  withInfo,
} from "./synced_folders.ts";
import { type VerbBench, withVerbs } from "../apps/cli/verb_bench.ts";
import { testSeed } from "../../../seed.ts";
import { repetitions } from "../../../repetitions.ts";

type Contents = Map<string, string>;

interface Machine {
  readonly root: string;
  readonly pick: <T>(items: readonly T[]) => T;
  /** A text that no file has had, always of the same length. */
  readonly fresh: () => string;
}

const rounds = repetitions({ gate: 10, exhaustive: 30 });
const segments = ["a.txt", "b", "d", "constructor", "B\u00fcro"];

const isLitter = (name: string) => name.endsWith(".DS_Store");

/** What `sync` should carry, by names in NFC. */
function syncedOf(root: string): Contents {
  const all = [...contentsOf(root)].filter(([name]) => !isLitter(name));
  const composed = new Map(all.map(([name, text]) => [name.normalize("NFC"), text]));
  assert.equal(composed.size, all.length, "a file exists in two Unicode forms");
  return composed;
}

function foldersOf(root: string, inner = ""): string[] {
  return [...Deno.readDirSync(join(root, inner))].filter(({ isDirectory }) => isDirectory)
    .flatMap(({ name }) => [join(inner, name), ...foldersOf(root, join(inner, name))]);
}

/** A name in an existing folder, or one level below, at which nothing lies. */
function freeName({ root, pick }: Machine): string | undefined {
  const folder = pick(["", "", ...foldersOf(root).filter((name) => name.split("/").length < 3)]);
  const segment = pick(segments);
  const forms = [segment, segment.normalize("NFD")].map((form) => join(folder, form));
  if (forms.some((form) => infoAt(join(root, form)) !== undefined)) return undefined;
  return join(pick(forms), pick(["", "", pick(segments)]));
}

function someFile({ root, pick }: Machine): string | undefined {
  const files = [...contentsOf(root)].filter(([name, text]) => !isLitter(name) && text[0] !== "-");
  return pick(files)?.[0];
}

function someEntry(machine: Machine): string | undefined {
  return machine.pick([someFile(machine), machine.pick(foldersOf(machine.root))]);
}

function at(name: string | undefined, act: (name: string) => void): void {
  if (name !== undefined) act(name);
}

function create(m: Machine): void {
  at(freeName(m), (name) => change(m.root, name, m.fresh()));
}

function rename(m: Machine): void {
  const [from, to] = [someEntry(m), freeName(m)];
  if (from === undefined || to === undefined || to.startsWith(`${from}/`)) return;
  Deno.mkdirSync(dirname(join(m.root, to)), { recursive: true });
  Deno.renameSync(join(m.root, from), join(m.root, to));
}

const moves: Readonly<Record<string, (machine: Machine) => void>> = {
  create,
  "create another": create,
  "create one more": create,
  rename,
  "rename another": rename,
  "edit": (m) => at(someFile(m), (name) => change(m.root, name, m.fresh())),
  "edit and keep the date": (m) =>
    at(someFile(m), (name) => changeUnseen(join(m.root, name), m.fresh())),
  "delete": (m) =>
    at(someEntry(m), (name) => Deno.removeSync(join(m.root, name), { recursive: true })),
  "turn a file into a folder": (m) =>
    at(someFile(m), (name) => {
      change(m.root, name, undefined);
      change(m.root, `${name}/b`, m.fresh());
    }),
  "turn a folder into a file": (m) =>
    at(m.pick(foldersOf(m.root)), (name) => {
      Deno.removeSync(join(m.root, name), { recursive: true });
      change(m.root, name, m.fresh());
    }),
  "make an empty folder": (m) =>
    at(freeName(m), (name) => Deno.mkdirSync(join(m.root, name), { recursive: true })),
  "make a link": (m) =>
    at(freeName(m), (name) => {
      Deno.mkdirSync(dirname(join(m.root, name)), { recursive: true });
      Deno.symlinkSync(m.fresh(), join(m.root, name));
    }),
  "leave litter": (m) => change(m.root, join(m.pick(["", ...foldersOf(m.root)]), ".DS_Store"), "x"),
  "set an odd date": (m) =>
    at(someFile(m), (name) => {
      Deno.utimeSync(join(m.root, name), new Date(), new Date(m.pick([-1e11, 0, 4e12])));
    }),
  "change permissions": (m) =>
    at(someEntry(m), (name) => Deno.chmodSync(join(m.root, name), m.pick([0o700, 0o755]))),
};

/** The texts that must exist of one name, after one or both machines changed it or not. */
function expected([base, ...sides]: readonly (string | undefined)[]): string[] {
  const changed = sides.filter((text) => text !== base);
  return [...new Set(changed.length === 0 ? [base] : changed)].flatMap((text) => text ?? []);
}

/**
 * A rename takes along what the other machine did under the old name. So the model then knows which
 * texts must remain, and which may, but not their names.
 */
function assertTexts(found: Contents, sides: readonly Contents[], story: string): void {
  const [base, one, two] = sides.map((side) => new Set(side.values()));
  assert.ok(base && one && two);
  const texts = new Set(found.values());
  const needed = one.union(two).difference(base).union(one.intersection(two));
  assert.deepEqual([...needed.difference(texts)], [], `lost: ${story}`);
  const moved = sides.flatMap((side) => [...side]).filter(([name, text]) =>
    sides[0]?.get(name) !== text
  );
  const allowed = needed.union(new Set(moved.map(([, text]) => text)));
  assert.deepEqual([...texts.difference(allowed)], [], `came back: ${story}`);
}

/** The name without what `sync` adds to keep both versions. */
function stemOf(name: string): string {
  return name.replaceAll(/ \(conflict [^)]*\)/g, "");
}

/** Something happens to a folder that is in step, and is undone. No file may suffer from it. */
async function badDay(bench: VerbBench, kind: string): Promise<void> {
  const { folder, pool, run } = bench;
  const [one, away] = [join(folder, "one"), join(folder, "away")];
  const before = { here: contentsOf(one), there: storedNames(bench) };
  if (kind === "renamed root") {
    const state = Deno.readFileSync(join(one, ".skyring-sync"));
    Deno.renameSync(one, away);
    await run("sync", "--once", "--reset", "away", "away");
    Deno.renameSync(away, one);
    Deno.writeFileSync(join(one, ".skyring-sync"), state);
    for (const name of pool.files().keys()) {
      if (name.startsWith("away/")) {
        await pool.remove(name, { renamed: { to: undefined }, isMarker: true });
      }
    }
  } else if (kind === "unmounted" && foldersOf(one).includes("d")) {
    const disk = join(one, "d");
    const state = Deno.readFileSync(join(one, ".skyring-sync"));
    const mounted = withInfo((path) => `${path}/`.startsWith(`${disk}/`) ? { dev: 7 } : {});
    await withDeno(mounted, () => run("sync", "--once", "one", "shared"));
    Deno.renameSync(disk, away);
    Deno.mkdirSync(disk);
    const told = await failureOf(bench, "sync", "--once", "--force", "one", "shared");
    assert.match(told, /the disk that was at .* is not mounted/);
    Deno.renameSync(away, disk);
    Deno.writeFileSync(join(one, ".skyring-sync"), state);
  } else if (kind === "other capitals" && infoAt(join(one, "b")) !== undefined) {
    for (const [from, to] of [["b", "B"], ["B", "b"]] as const) {
      Deno.renameSync(join(one, from), join(one, to));
      await syncBoth(bench, "--force");
      assert.deepEqual(syncedOf(join(folder, "two")), syncedOf(one), kind);
    }
  } else if (kind === "excluded") {
    await run("sync", "--once", "--exclude", "d", "--exclude", "*.txt", "one", "shared");
    await run("sync", "--once", "--unexclude", "d", "--unexclude", "*.txt", "one", "shared");
  }
  assert.deepEqual({ here: contentsOf(one), there: storedNames(bench) }, before, kind);
}

async function play(bench: VerbBench, seed: number): Promise<void> {
  const prng = createPrng(seed);
  const pick = <T>(items: readonly T[]) => items[prng.int(Math.max(1, items.length))] as T;
  let texts = 0;
  const fresh = () => `text ${String(texts++).padStart(4, "0")}`;
  const roots = ["one", "two"].map((side) => join(bench.folder, side));
  for (let round = 0; round < rounds; round++) {
    const base = syncedOf(roots[0] ?? "");
    const done = roots.map((root) =>
      Array.from({ length: prng.int(5) }, () => {
        const move = pick(Object.keys(moves));
        moves[move]?.({ root, pick, fresh });
        return move;
      })
    );
    const sides = [base, ...roots.map(syncedOf)];
    const model = [...new Set(sides.flatMap((side) => [...side.keys()]))].flatMap((name) =>
      expected(sides.map((side) => side.get(name))).map((text) => `${stemOf(name)}: ${text}`)
    );
    const story = `seed ${seed}, round ${round}: ${JSON.stringify(done)}`;
    await syncBoth(bench, "--force").catch((cause) => {
      throw new Error(`${story} ${bench.warnings.join("; ")}`, { cause });
    });
    const [left = new Map<string, string>(), right] = roots.map(syncedOf);
    assert.deepEqual(left, right, story);
    const found = [...left].map(([name, text]) => `${stemOf(name)}: ${text}`);
    if (done.every((some) => some.length > 0) && done.join().includes("rename")) {
      assertTexts(left, sides, story);
    } else assert.deepEqual(found.sort(), model.sort(), story);
    const stored = storedNames(bench).map((name) => name.slice("shared/".length));
    assert.deepEqual(stored, [...left.keys()].sort(), story);
    for (const side of ["one", "two"]) {
      const again = await bench.run("sync", "--once", side, "shared");
      assert.deepEqual(again, { said: "", complaints: "" }, `no rest: ${story}`);
    }
    await badDay(bench, pick(["renamed root", "unmounted", "other capitals", "excluded", "", ""]));
  }
}

Deno.test("sync loses no change of two machines, and brings no deleted file back", async () => {
  // With an even seed, one machine ignores case.
  for (const seed of [testSeed(), testSeed() + 1]) {
    await withVerbs(async (bench) => {
      for (const side of ["one", "two"]) Deno.mkdirSync(join(bench.folder, side));
      await withDeno(seed % 2 === 0 ? ignoringCase(join(bench.folder, "two")) : {}, async () => {
        await play(bench, seed);
      });
    });
  }
});
