// Measures the commands on a large encrypted backup. The backup is real, but its leaves are tiny
// (backup_model.ts). The pool and the bucket are mocks, so the node's own work is not included.
// The model is kept in this process's memory.

import assert from "node:assert/strict";
import { dirname, join } from "node:path";
import { BackupKey } from "../../../server/backup/packs/backup_key.ts";
import { PackBackup } from "../../../server/backup/packs/pack_backup.ts";
import { PackWriter } from "../../../server/backup/packs/pack_writer.ts";
import { mergeIndexes } from "../../../server/backup/packs/merged_indexes.ts";
import { filesIn } from "../../pool/backup_fixture.ts";
import { lastRelease, presentProgram, programOf } from "../../release/releases.ts";
import { MemoryStore, modelFile, ModelPool } from "../../unit/server/backup/backup_model.ts";
import { measureSkyring } from "../measured_command.ts";
import type { Model, ModelRows } from "./model_row.ts";
import { fillThinModel } from "./thin_backup.ts";
import { element, text } from "../../../server/api/http/xml.ts";

type Scene = Awaited<ReturnType<typeof buildScene>>;
type TargetKind = "folder" | "bucket" | "versioned bucket" | "thin bucket" | "thin folder";

const leavesPerPack = 16;
const comparisonRounds = 3;
const pageObjects = 1_000;
const onLoopback = { hostname: "127.0.0.1", port: 0, onListen() {} };

export const backupRows: ModelRows = {
  async backup(model) {
    await using scene = await buildScene(model, "bucket");
    await scene.measure("one new file", scene.withNewFile("backup TARGET"));
    await scene.measure("the same with --keep", scene.withNewFile("backup --keep 2 TARGET"));
    const cache = join(scene.folder, "backup-cache");
    const cacheBytes = filesIn(cache).reduce((sum, path) => sum + Deno.statSync(path).size, 0);
    model.add("backup cache", cacheBytes / 2 ** 20, "MiB");
    await Deno.remove(cache, { recursive: true });
    await scene.measure("restore a photo, no cache", "backup --restore TARGET photos/0/0");
    await Deno.remove(cache, { recursive: true });
    await scene.measure("rescue a photo, no cache", "rescue TARGET --folder photos/0/0 --to out");
  },
  async "backup-versioned"(model) {
    await using scene = await buildScene(model, "versioned bucket");
    await scene.measure("one new file", scene.withNewFile("backup TARGET"));
  },
  async "backup-thin"(model) {
    await using scene = await buildScene(model, "thin bucket");
    await scene.measure("one new file", scene.withNewFile("backup TARGET"));
    await scene.measure("rescue a photo", "rescue TARGET --folder photos/0/0 --to out");
    await Deno.remove(join(scene.folder, "backup-cache"), { recursive: true });
    await scene.measure("restore a photo, no cache", "backup --restore TARGET photos/0/0");
    await scene.measure("check", "backup --check TARGET");
  },
  async "backup-read-all"(model) {
    await using scene = await buildScene(model, "folder");
    await readAll(scene);
  },
  async "backup-thin-read-all"(model) {
    await using scene = await buildScene(model, "thin folder");
    await readAll(scene);
  },
  async "backup-release"(model) {
    for (const kind of ["bucket", "folder"] as const) {
      await using scene = await buildScene(model, kind);
      await compareWithRelease(model, scene);
    }
  },
};

async function readAll({ measure }: Scene) {
  await measure("check", "backup --check TARGET");
  await measure("restore all", "backup --restore TARGET");
  await measure("rescue all", "rescue TARGET --to out");
}

async function compareWithRelease(model: Model, { measure, run, withNewFile }: Scene) {
  const { version } = lastRelease;
  const program = await programOf(lastRelease);
  // This fills Deno's code cache, as the first run has done for this checkout.
  await run("backup --list TARGET", program);
  for (let round = 0; round < comparisonRounds; round++) {
    const current = await measure("one new file", withNewFile("backup TARGET"));
    const previous = await measure(`the same by ${version}`, withNewFile("backup TARGET"), program);
    model.add(`CPU time against ${version}`, current.cpuSeconds / previous.cpuSeconds, "x");
  }
}

/** Builds a backup with one run, and this computer's cache of it. */
async function buildScene(model: Model, kind: TargetKind) {
  const folder = await Deno.makeTempDir({ dir: model.folder });
  const key = new BackupKey();
  await key.save(join(folder, "key"));
  await Deno.writeTextFile(join(folder, "secret"), "unused");
  const isThin = kind.startsWith("thin");
  const isFolder = kind.endsWith("folder");
  const { pool, store } = await (isThin ? fillThinModel : fillModel)(model.gib, key);
  if (isFolder) moveToFolder(store, join(folder, "vault"));
  const bucket = new ModelBucket(store, kind === "versioned bucket");
  const poolServer = Deno.serve(onLoopback, (request) => pool.answer(request));
  const bucketServer = Deno.serve(onLoopback, (request) => bucket.answer(request));
  const url = `http://127.0.0.1:${poolServer.addr.port}`;
  const target = isFolder
    ? "vault"
    : `--id model --secret-file secret http://127.0.0.1:${bucketServer.addr.port}/bucket`;
  const run = (line: string, program = presentProgram) =>
    measureSkyring(line.replace("TARGET", `--key-file key ${target}`), { program, url, folder });
  async function measure(name: string, line: string, program = presentProgram) {
    bucket.requests = 0;
    const cost = await run(line, program);
    model.add(`backup in a ${kind}, ${name}`, cost.cpuSeconds, "s CPU");
    model.add(`  ${name}: peak`, cost.peakMib, "MiB");
    if (!isFolder) model.add(`  ${name}: requests`, bucket.requests, "");
    return cost;
  }
  if (kind === "thin bucket") await measure("resume and prune, no cache", "backup --keep 1 TARGET");
  else await measure("resume, no cache", "backup TARGET");
  return {
    folder,
    run,
    measure,
    withNewFile(line: string): string {
      pool.add(modelFile(`new/${pool.records.length}`, 1));
      return line;
    },
    async [Symbol.asyncDispose]() {
      await Promise.all([poolServer.shutdown(), bucketServer.shutdown()]);
      await Deno.remove(folder, { recursive: true });
    },
  };
}

/** Each GiB stands for one film of 896 MiB and 32 photos of 4 MiB. */
async function fillModel(gib: number, key: BackupKey) {
  const pool = new ModelPool();
  const store = new MemoryStore();
  using backup = new PackBackup(store, key);
  await backup.create();
  await backup.loadIndex();
  const writer = new PackWriter(backup);
  let leafCount = 0;
  for (let at = 0; at < gib; at++) {
    const photos = Array.from({ length: 32 }, (_, one) => modelFile(`photos/${at}/${one}`, 4));
    for (const { record, inner, leaves } of [modelFile(`films/${at}`, 896), ...photos]) {
      pool.records.push(record);
      for (const { cid, bytes } of inner) await writer.add(cid, bytes);
      for (const { cid, bytes } of leaves) {
        await writer.add(cid, bytes);
        if (++leafCount % leavesPerPack === 0) await writer.flush();
      }
    }
  }
  await mergeIndexes(backup);
  return { pool, store };
}

function moveToFolder(store: MemoryStore, folder: string): void {
  const folders = new Set<string>();
  for (const name of store.names("")) {
    const path = join(folder, name);
    if (!folders.has(dirname(path))) Deno.mkdirSync(dirname(path), { recursive: true });
    folders.add(dirname(path));
    Deno.writeFileSync(path, store.get(name).bytes);
  }
  store.objects.clear();
}

/** Serves a store as a bucket, and counts the requests. Each object has one version. */
class ModelBucket {
  requests = 0;
  readonly #listings = new Map<string, string[]>();

  constructor(readonly store: MemoryStore, readonly isVersioned: boolean) {}

  async answer(request: Request): Promise<Response> {
    this.requests++;
    const { store } = this;
    const { pathname, searchParams: query } = new URL(request.url);
    const name = pathname.slice("/bucket/".length);
    if (query.has("list-type") || query.has("versions")) return new Response(this.#page(query));
    if (query.has("versioning") && this.isVersioned) {
      return new Response(element("VersioningConfiguration", text("Status", "Enabled")));
    }
    if (request.method === "PUT") {
      const { writtenAt } = await store.write(name, await request.bytes());
      const version = this.isVersioned && { "x-amz-version-id": etagOf(writtenAt) };
      return new Response(null, { headers: { etag: `"${etagOf(writtenAt)}"`, ...version } });
    }
    if (!store.has(name)) return new Response(null, { status: 404 });
    if (request.method === "GET") return new Response(store.get(name).bytes);
    assert.ok(store.objects.delete(name), `${name} is still needed`);
    return new Response(null, { status: 204 });
  }

  #page(query: URLSearchParams): string {
    const prefix = query.get("prefix") ?? "";
    const start = Number(query.get("continuation-token") ?? query.get("key-marker"));
    if (start === 0) this.#listings.set(prefix, this.store.names(prefix).sort());
    const names = this.#listings.get(prefix) ?? [];
    const end = start + pageObjects;
    const items = names.slice(start, end).map((name) => {
      const { bytes, writtenAt } = this.store.describe(name);
      const fields = `<Key>${name}</Key><Size>${bytes}</Size>` +
        `<LastModified>${new Date(writtenAt).toISOString()}</LastModified>` +
        `<ETag>&quot;${etagOf(writtenAt)}&quot;</ETag><StorageClass>STANDARD</StorageClass>`;
      return this.isVersioned
        ? element("Version", fields, text("VersionId", etagOf(writtenAt)), text("IsLatest", true))
        : element("Contents", fields);
    });
    const next = text(this.isVersioned ? "NextKeyMarker" : "NextContinuationToken", end);
    return element("ListBucketResult", text("IsTruncated", end < names.length), next, ...items);
  }
}

function etagOf(writtenAt: number): string {
  return String(writtenAt).padStart(32, "0");
}
