// Compares every query of the file index with the result of reading the whole catalog.

import assert from "node:assert/strict";
import { foldName } from "../../../../../../shared/base/name.ts";
import { decodeEntry, type FileEntry } from "../../../../../../shared/files/file_entry.ts";
import { countedIn } from "../../../../../../shared/files/quota.ts";
import { type TrashRow, trashRows } from "../../../../../../shared/files/trash_level.ts";
import { LevelCount, levelOrders, sortLevel } from "../../../../../../shared/names/folder_level.ts";
import { joinHours, RecentChanges } from "../../../../../../shared/names/recent_changes.ts";
import { visitorName } from "../../../../../../shared/access/people/account_forms.ts";
import { compareAsListed } from "../../../../../../shared/access/people/rights.ts";
import type { TrashCursor } from "../../../../../../server/engine/files/version_queries.ts";
import type { Pool } from "../../../../../../server/engine/files/pool.ts";
import { guardedLists } from "../../../../../../server/engine/access/people/guarded_lists.ts";
import { cids, type IndexedNode, keepVersionsMs } from "./indexed_node.ts";

type Named = FileEntry & { readonly name: string };
interface View {
  readonly pool: Omit<ReturnType<typeof guardedLists>, "keptList"> | Pool;
  readonly prefix: string;
  /** The records below the prefix that the caller may see, in catalog order. */
  readonly records: readonly Named[];
  readonly cutoff: number;
}

const granted = ["a/a/", "a/b/a/", "b/"];
const sum = (values: readonly number[]) => values.reduce((all, value) => all + value, 0);
const namesOf = (rows: readonly { name: string }[]) => rows.map(({ name }) => name);

/** Checks several folders as an admin, and the top folder as a member. */
export async function assertMatchesScan(node: IndexedNode): Promise<void> {
  const all = node.catalog.page({ after: null, limit: 1e6 })
    .map(({ key: { name }, value }) => ({ name, ...decodeEntry(value) }));
  const below = (...prefixes: string[]) =>
    all.filter(({ name }) => prefixes.some((prefix) => name.startsWith(prefix)));
  const grants = granted.map((folder) => ({ folder, access: "write" as const }));
  const member = { kind: "user", name: "b", role: "member", mayWrite: true, grants } as const;
  const cutoff = node.now() - keepVersionsMs;
  const views: View[] = ["", "a/", "a/a/", "Été 9/", "a/a"].map((prefix) => {
    const records = below(prefix).filter(({ name }) => !name.startsWith(".skyring/"));
    return { pool: node.pool, prefix, records, cutoff };
  });
  const pool = guardedLists(node.pool, member, "list");
  for (const view of [...views, { pool, prefix: "", records: below(...granted), cutoff }]) {
    for (const check of [checkLevel, checkSearch, checkTrash, checkRecent]) await check(view);
  }
  for (const view of views.slice(0, -1)) await checkSpace(view);
  assert.equal(node.catalog.userFiles, liveFiles(views[0] ?? assert.fail()).length);
  assert.equal((await node.pool.totals(".skyring/secret/")).files, 0);
  const [files, parts] = [usageOf(below("a/")), usageOf(below(".skyring/uploads/a/"))];
  const usage = { ...files, bytes: files.bytes + parts.bytes, partBytes: parts.bytes };
  assert.deepEqual(await node.usage.of("a"), usage);
}

function usageOf(records: readonly Named[]) {
  const counts = records.map(countedIn);
  const renamed = new Set(counts.flatMap((one) => one.renamed.map(({ size }) => size)));
  const bytes = sum([...counts.map((one) => one.bytes), ...renamed]);
  return { bytes, spareBytes: sum(counts.map((one) => one.spareBytes)) };
}

function liveFiles({ records }: View) {
  return records.flatMap(({ name, current }) => current ? { ...current, name } : []);
}

function deletedFiles({ records, cutoff }: View) {
  return records.flatMap(({ name, current, gone, expiring, changedAt }) => {
    const kept = current ? [] : expiring.filter(({ replacedAt }) => replacedAt > cutoff);
    const file = kept.find(({ cid }) => cid === gone?.cid) ?? kept[0];
    return file ? { ...file, name, changedAt, deletedAt: (kept[0] ?? file).replacedAt } : [];
  });
}

async function checkLevel(view: View): Promise<void> {
  const { pool, prefix } = view;
  const count = new LevelCount(prefix.replace(/[^/]*$/, ""));
  for (const file of liveFiles(view)) count.add({ ...file, changedAt: file.mtime ?? 0 });
  for (const order of levelOrders) {
    const { folders, files } = sortLevel(count.result(true), order);
    const rows = [];
    for (let from = 0, end = 1; from < end; from += 4) {
      const page = await pool.level(prefix, { order, from, limit: 4 });
      // A member also sees granted folders that do not exist yet.
      rows.push(...page.folders.filter((row) => row.changedAt > 0), ...namesOf(page.files));
      end = page.folderCount + page.fileCount;
    }
    assert.deepEqual(rows, [...folders, ...namesOf(files).filter((name) => !name.endsWith("._x"))]);
  }
  const { files, bytes } = await pool.totals(prefix);
  assert.equal(files, liveFiles(view).filter(({ name }) => !name.endsWith("/")).length);
  assert.equal(bytes, sum(liveFiles(view).map(({ size }) => size)));
}

async function checkSearch(view: View): Promise<void> {
  const [{ pool, prefix }, names] = [view, namesOf(liveFiles(view))];
  for (const words of [["ÉTE", "jpg"], ['"ete"'], ["9/a"], ["x"], ["😀😀😀"], ["nothing\0"]]) {
    const found: string[] = [];
    let after: string | null | undefined;
    while (after !== null) {
      const page = await pool.list({ prefix, words, after, limit: 25, counted: false });
      found.push(...namesOf(page.items));
      after = page.next;
    }
    const matches = (name: string) => words.every((one) => foldName(name).includes(foldName(one)));
    assert.deepEqual(found, names.filter(matches));
  }
  const folders = names.flatMap((name) =>
    [...name.matchAll(/ \d+\//g)].map((match) => name.slice(0, match.index) + match[0])
  );
  const { items } = await pool.findFolders([prefix], { words: ["ete"], limit: 999 });
  assert.deepEqual(items.map((row) => row.prefix), [...new Set(folders)].sort(compareAsListed));
  for (const cid of cids) {
    const found = await Array.fromAsync(pool.filesByContent([prefix], cid));
    assert.equal(found.length, liveFiles(view).filter((file) => file.cid === cid).length);
  }
}

async function checkTrash(view: View): Promise<void> {
  const [{ pool, prefix, cutoff }, files] = [view, deletedFiles(view)];
  for (const [by, since] of [[], ["anna"], ["ben", cutoff + 3_600_000]] as const) {
    const some = files.filter((one) =>
      (!by || one.deletedBy === by) && one.deletedAt >= (since ?? 0)
    );
    const size = { files: some.length, bytes: sum(some.map(({ size }) => size)) };
    assert.deepEqual(await pool.trashSize(prefix, { by, since }), size);
  }
  const listed: string[] = [];
  let after: TrashCursor | null | undefined;
  while (after !== null) {
    const page = await pool.deleted({ prefix, after, limit: 7 });
    listed.push(...namesOf(page.items));
    after = page.next;
  }
  assert.deepEqual(listed.sort(compareAsListed), namesOf(files));
  const described = (rows: readonly TrashRow<{ cid: string }>[]) =>
    rows.map((row) => [row.name, row.files, row.bytes, [...row.deletedBy].sort(), row.file?.cid])
      .sort();
  for (const words of [[], ["jpg"]]) {
    const place = { folder: prefix.replace(/[^/]*$/, ""), words, home: "b/" };
    const [expected, rows] = [trashRows(files, place), [] as TrashRow<{ cid: string }>[]];
    for (let from = 0; from <= expected.length; from += 5) {
      const page = await pool.trashLevel([prefix], { ...place, from, limit: 5 });
      assert.equal(page.rowCount, expected.length);
      rows.push(...page.rows);
    }
    assert.deepEqual(described(rows), described(expected));
    assert.deepEqual(rows, rows.toSorted((one, other) => other.deletedAt - one.deletedAt));
  }
}

async function checkRecent(view: View): Promise<void> {
  const { pool, prefix } = view;
  if (/[^/]$/.test(prefix)) return;
  const [uploads, deletions] = [new RecentChanges(), new RecentChanges()];
  const isFile = ({ name }: { name: string }) => !name.endsWith("/");
  for (const file of liveFiles(view).filter(isFile)) {
    uploads.add({ ...file, at: file.writtenAt ?? 0 });
  }
  for (const { name, deletedAt: at, deletedBy: by } of deletedFiles(view).filter(isFile)) {
    deletions.add({ name, at, by });
  }
  const described = (changes) =>
    changes.map(({ folder, by, files, at, latest }) => [at, folder, by, files, namesOf(latest)])
      .sort();
  for (const [read, scanned] of [[pool.recent, uploads], [pool.recentDeletions, deletions]]) {
    const readAll = async (query) => {
      const { items, next } = await read([prefix], query);
      return next === undefined ? items : [...items, ...await readAll({ ...query, before: next })];
    };
    for (const by of [undefined, visitorName, ""]) {
      const expected = scanned.result({ by });
      assert.deepEqual(described(await readAll({ by, isDetailed: true })), described(expected));
      const grouped = joinHours(await readAll({ by }));
      assert.equal(sum(grouped.map(({ files }) => files)), sum(expected.map(({ files }) => files)));
      assert.ok(grouped.every(({ folder, latest }) => latest[0].name.startsWith(folder)));
    }
  }
}

async function checkSpace(view: View): Promise<void> {
  const { bytes, folders, largestFiles, authors } = await view.pool.space(view.prefix);
  for (
    const { name: folder, uploads: _, ...actual } of [{ ...bytes, name: view.prefix }, ...folders]
  ) {
    const expected = { files: 0, versions: 0, trash: 0, kept: 0 };
    for (const { name, current, expiring, objectVersions } of view.records) {
      if (!name.startsWith(folder)) continue;
      expected.files += current?.size ?? 0;
      expected.kept += sum(objectVersions.map(({ size }) => size));
      for (const { cid, size, replacedAt } of expiring) {
        if (replacedAt <= view.cutoff || objectVersions.some((one) => one.cid === cid)) continue;
        expected[current ? "versions" : "trash"] += size;
      }
    }
    assert.deepEqual(actual, expected, folder);
  }
  const stored = view.records.filter(({ name, current }) =>
    name.startsWith(view.prefix) && current?.size > 0
  );
  const byAuthor = Map.groupBy(stored, ({ current }) => current.author ?? current.by ?? "");
  assert.deepEqual(
    new Map(authors.map(({ author, bytes }) => [author, bytes])),
    new Map(
      [...byAuthor].map(([author, some]) => [author, sum(some.map(({ current }) => current.size))]),
    ),
  );
  const sizes = liveFiles(view).filter(({ name, size }) => size > 0 && !/(\/|\._x)$/.test(name))
    .map(({ size }) => size).sort((one, other) => other - one);
  assert.deepEqual(largestFiles.map(({ size }) => size), sizes.slice(0, 20));
}
