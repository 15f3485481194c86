import assert from "node:assert/strict";
import { fc } from "../../../../property.ts";
import { foldName } from "../../../../../shared/base/name.ts";
import { searchNamesMax } from "../../../../../shared/base/limits.ts";
import { foldForSearch } from "../../../../../shared/names/search_fold.ts";
import { findNames } from "../../../../../server/engine/names/name_search.ts";

const value = { stamp: [0, 0], body: new Uint8Array() };
/** A file index that is never ready, which forces searches to fall back to scanning the catalog. */
const index = { tryRead: () => undefined };

/** A catalog that has only names, sorted like the table. */
function shelf(names: readonly string[]) {
  const sorted = [...new Set(names)].sort();
  const entry = (name: string) => ({ name, value });
  let looked = 0;
  const page = ({ prefix, after, limit }: { prefix: string; after?: string; limit: number }) =>
    sorted.filter((name) => name.startsWith(prefix) && (after === undefined || name > after))
      .slice(0, limit);
  return {
    index,
    looked: () => looked,
    whenCached: <Result>(reads: () => Result) => reads(),
    level: (_kind: unknown, query: Parameters<typeof page>[0]) => page(query).map(entry),
    namesOnly: (_kind: unknown, query: Parameters<typeof page>[0]) => {
      const names = page(query);
      looked += names.length;
      return names;
    },
    get: ({ name }: { name: string }) => entry(name),
  } as unknown as Parameters<typeof findNames>[0] & { looked(): number };
}

async function all(
  catalog: ReturnType<typeof shelf>,
  query: { prefix: string; words: string[] },
): Promise<string[]> {
  const found: string[] = [];
  let after: string | undefined;
  for (;;) {
    const { entries, next } = await findNames(catalog, { ...query, after, limit: 3 });
    found.push(...entries.map(({ name }) => name));
    if (next === null) return found;
    after = next;
  }
}

Deno.test("findNames() finds what a walk over all names finds, each once, in order", async () => {
  const name = fc.string({ unit: fc.constantFrom("a", "B", "é", "ß", "/", "1"), minLength: 1 });
  const query = fc.record({ names: fc.array(name, { maxLength: 30 }), word: name, prefix: name });
  await fc.assert(fc.asyncProperty(query, async ({ names, word, prefix }) => {
    const catalog = shelf(names);
    const sorted = [...new Set(names)].sort();
    const holds = (text: string) => foldName(text).includes(foldName(word));
    assert.deepEqual(await all(catalog, { prefix: "", words: [word] }), sorted.filter(holds));
    assert.deepEqual(
      await all(catalog, { prefix, words: [] }),
      sorted.filter((text) => text.startsWith(prefix)),
    );
  }));
});

Deno.test("findNames() needs every word, and ignores capitals and accents", async () => {
  const catalog = shelf(["Photos/Été 2025.JPG", "photos/hiver 2025.jpg", "été.txt"]);
  const find = (...words: string[]) => all(catalog, { prefix: "", words });
  assert.deepEqual(await find("ETE", "jpg"), ["Photos/Été 2025.JPG"]);
  assert.deepEqual(await find("2025"), ["Photos/Été 2025.JPG", "photos/hiver 2025.jpg"]);
  assert.deepEqual(await find("%"), []);
});

Deno.test("findNames() ends after a bounded number of names and goes on from there", async () => {
  const names = Array.from({ length: searchNamesMax + 1_000 }, (_, index) => String(1e6 + index));
  // Already sorted: otherwise the test would measure its own filter.
  const catalog = {
    namesOnly: (_kind: unknown, { after, limit }: { after?: string; limit: number }) => {
      const from = after === undefined ? 0 : Number(after) - 1e6 + 1;
      return names.slice(from, from + limit);
    },
    index,
    whenCached: (read: () => unknown) => read(),
    get: () => ({ value }),
  } as unknown as Parameters<typeof findNames>[0];
  const query = { prefix: "", words: [String(1e6 + searchNamesMax + 7)], limit: 10 };
  const first = await findNames(catalog, { ...query, after: undefined });
  assert.deepEqual([first.entries.length, first.next], [0, names[searchNamesMax - 1]]);
  const second = await findNames(catalog, { ...query, after: first.next ?? undefined });
  assert.equal(second.entries.length, 1);
});

Deno.test("findNames() folds Latin, Greek and Turkish names", async () => {
  const wordsByName = {
    "ΟΔΟΣ.pdf": ["ΟΔΟΣ", "οδός"],
    "Łódź": ["lodz", "ŁÓDŹ"],
    "Straße": ["STRASSE", "STRAẞE"],
    "Işık İzmir": ["IŞIK", "isik", "ızmır"],
    "Ærø proﬁle": ["aero", "profile"],
  };
  const catalog = shelf(Object.keys(wordsByName));
  for (const [name, words] of Object.entries(wordsByName)) {
    assert.deepEqual(await all(catalog, { prefix: "", words }), [name]);
  }
});

Deno.test("foldForSearch() is idempotent, since search words are folded more than once", () => {
  const text = Array.from({ length: 0x20000 }, (_, code) => String.fromCodePoint(code)).join(" ");
  const folded = foldForSearch(text);
  assert.ok(foldForSearch(folded) === folded);
});
