// `import URL` from one real pool to another, and the verbs for the versions that came along.
// tests/soak/minio_import_test.ts does the same with MinIO.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { gzipSync } from "node:zlib";
import {
  bucketRecords,
  type BucketSettings,
} from "../../../../../shared/files/buckets/bucket_settings.ts";
import type { PushOptions } from "../../../../../server/engine/files/write_options.ts";
import { versionPages } from "../../../../../server/engine/files/version_lists.ts";
import { pieces } from "../../engine/blocks/test_pool.ts";
import { failureOf } from "../../sync/synced_folders.ts";
import { type Store, withStore } from "./import_bench.ts";

async function versionsOf({ pool }: Store): Promise<readonly unknown[]> {
  const all = (await Array.fromAsync(versionPages(pool.kept, { prefix: "" }))).flat();
  return all.filter(({ name }) => name !== "box/").map(({ name, versionId, writtenAt, file }) => {
    const { cid, etag, headers, retention, legalHold } = file ?? {};
    return [name, versionId, writtenAt, cid, etag, headers, retention, legalHold];
  });
}

Deno.test("import takes versions, markers, locks and settings, and goes on when run again", () =>
  withStore((old) =>
    withStore(async (next) => {
      const settings: BucketSettings = { versioning: "Enabled", lock: {}, tags: [["team", "a"]] };
      await old.own.change(bucketRecords, {
        id: "box",
        edit: () => settings,
      });
      const put = async (
        name: string,
        bytes: Uint8Array,
        { etag = "ab-2", headers = {}, lock }: Pick<PushOptions, "lock"> & {
          etag?: string;
          headers?: object;
        } = {},
      ) => {
        const labels = () => ({ etag, headers: { "content-type": "text/x", ...headers } });
        return (await old.pool.push(pieces(bytes), { name, labels, lock })).info.versionId ?? "";
      };
      const retention = { mode: "GOVERNANCE", until: Date.now() + 3_600_000 } as const;
      const first = await put("box/a", Buffer.from("one"), {
        lock: { retention, legalHold: true },
        headers: { "x-amz-meta-by": "ann", "skyring-tags": "kind=cat%20food" },
      });
      await put("box/a", new Uint8Array(0));
      await old.pool.remove("box/a");
      await put("box/ä b+c (1)", gzipSync("packed"), { headers: { "content-encoding": "gzip" } });
      const { said } = await old.bench.run("access", "--read");
      const [, id = "", secret = ""] = /^id +(\S+)\nsecret +(\S+)/m.exec(said) ?? [];
      Deno.writeTextFileSync(`${next.bench.folder}/secret`, `${secret}\n`);
      const line = ["import", "--id", id, "--secret-file", "secret", `${old.bench.url}/box`];
      const { run } = next.bench;

      assert.match((await run(...line)).said, /^box: imported 4 versions/);
      assert.deepEqual(await versionsOf(next), await versionsOf(old));
      const { createdAt: _, ...copied } = (await next.own.get(bucketRecords, "box"))?.value ?? {};
      assert.deepEqual(copied, settings);
      await put("box/a", Buffer.from("late"));
      await put("box/rotten", Buffer.from("other bytes"), { etag: "0".repeat(32) });
      assert.match(await failureOf(next.bench, ...line), /box\/rotten.*does not match/);
      assert.deepEqual(await versionsOf(next), (await versionsOf(old)).toSpliced(4, 1));
      assert.equal((await run("access", "--list")).said, "", "its key is revoked");

      const listed = (await run("versions", "box/a")).said;
      assert.match(listed, /deleted[^]*governance until .*, legal hold/);
      assert.match((await run("versions", "box/")).said, /deleted.* box\/a\n[^]* box\/ä b/);
      const one = ["versions", "box/a", "--id", first];
      assert.match(await failureOf(next.bench, ...one, "--delete", "--bypass"), /legal hold/);
      await run("restore", "box/a", "--id", first);
      assert.equal((await next.pool.stat("box/a")).headers?.["x-amz-meta-by"], "ann");
      await run(...one, "--hold", "off");
      await run(...one, "--delete", "--bypass");
      await run("restore", "box/a");
      assert.equal((await next.pool.stat("box/a")).size, 4);
    })
  ));

/** A store that lists markers apart from versions, in pages that end inside of a key. */
function pagedStore(request: Request): Response {
  const { pathname, searchParams: query } = new URL(request.url);
  const entry = (kind: string, key: string, second: number) =>
    `<${kind}><Key>${key}</Key><VersionId>v${second}</VersionId>` +
    `<IsLatest>${
      second === 3
    }</IsLatest><LastModified>2020-01-01T00:00:0${second}Z</LastModified>` +
    `${kind === "Version" ? "<ETag>e-1</ETag><Size>1</Size>" : ""}</${kind}>`;
  const file = (key: string, second: number) => entry("Version", key, second);
  const pages = [
    file("a", 3) + file("a", 1) + file("b", 3) + entry("DeleteMarker", "a", 2),
    file("b", 2) + file("c", 3),
    file("d", 1) + entry("DeleteMarker", "d", 3),
  ];
  if (pathname !== "/box") return new Response("x", { headers: { etag: "e-1" } });
  if (query.has("versioning")) return new Response("<V><Status>Enabled</Status></V>");
  if (query.has("list-type")) return new Response("<List></List>");
  if (!query.has("versions")) return new Response(null, { status: 404 });
  const at = Number(query.get("key-marker") ?? 0);
  const more = `<IsTruncated>${at < 2}</IsTruncated><NextKeyMarker>${at + 1}</NextKeyMarker>`;
  return new Response(`<List>${more}${pages[at]}</List>`);
}

Deno.test("import keeps the order of versions across pages, and copies none twice", () =>
  withStore(async (next) => {
    await using old = Deno.serve({ hostname: "127.0.0.1", port: 0, onListen() {} }, pagedStore);
    Deno.writeTextFileSync(`${next.bench.folder}/secret`, "secret\n");
    const url = `http://127.0.0.1:${old.addr.port}/box`;
    const run = () => next.bench.run("import", "--id", "id", "--secret-file", "secret", url);
    assert.match((await run()).said, /imported 8 versions/);
    assert.match((await run()).said, /imported 0 versions.*; 8 were there/);
    const all = (await Array.fromAsync(versionPages(next.pool.kept, { prefix: "box/" }))).flat();
    const listed = all.slice(1).map(({ name, versionId }) => name.slice(4) + versionId);
    assert.equal(listed.join(" "), "av3 av2 av1 bv3 bv2 cv3 dv3 dv1");
  }));

Deno.test("import says what is wrong with the address of a store that has no http://", () =>
  withStore(async ({ bench }) => {
    for (const flag of ["--id=admin", "--dry-run"]) {
      assert.match(await failureOf(bench, "import", flag, "127.0.0.1:9"), /only to import http:/);
    }
  }));
