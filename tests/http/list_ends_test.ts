// Every list ends, and shows each name once, whatever characters the names have.

import { ListObjectsV2Command, ListObjectVersionsCommand } from "../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { allBuckets } from "../../server/engine/files/buckets/buckets.ts";
import { encodeName } from "../../shared/base/name.ts";
import { allPages } from "../../shared/base/paging.ts";
import { withOffice } from "./office.ts";

const last = "\u{10FFFF}";
/** In the order of lists. */
const inHome = ["a/1", `a/${last}`, `a/${last}${last}/2`, "a0", `${last}.txt`, `${last}/${last}`];
const names = inHome.map((name) => `bob/${name}`);
const level = ["bob/a/", "bob/a0", `bob/${last}.txt`, `bob/${last}/`];

async function store(ask) {
  for (const name of names) {
    assert.equal((await ask(`PUT /api/files/${encodeName(name)}`, { body: "x" })).status, 201);
  }
}

/** The names of a REST list, read with one item on each page. */
async function listed(ask, path) {
  const pages = allPages(async (cursor) => {
    const answer = await ask(`GET ${path}&limit=1${cursor ? `&cursor=${cursor}` : ""}`);
    assert.equal(answer.status, 200, answer.text);
    return answer.json;
  });
  return (await Array.fromAsync(pages)).flatMap(({ items }) => items.map(({ name }) => name))
    .filter((name) => !name.endsWith("/"));
}

Deno.test("names with the last code point appear once in each REST and WebDAV list", () =>
  withOffice(async ({ admin, bob }) => {
    await store(bob);
    for (const ask of [admin, bob]) {
      assert.deepEqual(await listed(ask, "/api/files?prefix=bob/"), names);
      assert.deepEqual(await listed(ask, "/api/files?prefix=bob/&words=txt"), [`bob/${last}.txt`]);
      const ninthWord = `words=${"txt+".repeat(8)}absent`;
      assert.deepEqual(await listed(ask, `/api/files?prefix=bob/&${ninthWord}`), []);
      const inFolder = async (folder) => {
        const { text } = await ask(`PROPFIND /dav/${folder}`, { headers: { depth: "1" } });
        const found = [...text.matchAll(/<D:href>\/dav\/([^<]*)/g)].slice(1);
        return found.map(([, href]) => decodeURIComponent(href));
      };
      assert.deepEqual(await inFolder("bob/"), level);
      assert.deepEqual((await inFolder("")).filter((name) => name === "bob/"), ["bob/"]);
      assert.match((await ask("GET /ui/files?prefix=bob/")).text, new RegExp(`${last}.txt`));
    }
    for (const path of ["/api/buckets", "/ui/buckets"]) {
      assert.equal((await admin(`GET ${path}`)).status, 200);
    }
    for (const name of names) await bob(`DELETE /api/files/${encodeName(name)}`);
    assert.deepEqual((await listed(bob, "/api/trash?prefix=bob/")).sort(), names.toSorted());
  }));

Deno.test("names with the last code point appear once in each S3 list", () =>
  withOffice(async ({ bob, s3 }) => {
    await store(bob);
    const query = { Bucket: "bob", Delimiter: "/", MaxKeys: 1 };
    const objects = async (ContinuationToken) => {
      const page = await s3.send(new ListObjectsV2Command({ ...query, ContinuationToken }));
      return { ...page, files: page.Contents, next: page.NextContinuationToken };
    };
    const versions = async (KeyMarker) => {
      const page = await s3.send(new ListObjectVersionsCommand({ ...query, KeyMarker }));
      return { ...page, files: page.Versions, next: page.NextKeyMarker };
    };
    for (const read of [objects, versions]) {
      const found = (await Array.fromAsync(allPages(read)))
        .flatMap(({ files = [], CommonPrefixes = [] }) => [...files, ...CommonPrefixes])
        .map(({ Key, Prefix }) => `bob/${Key ?? Prefix}`);
      assert.deepEqual(found.filter((name) => name !== "bob/"), level);
    }
  }));

Deno.test("a list of buckets lets other work run, and stops when its client leaves", async () => {
  const left = new AbortController();
  let pages = 0;
  const entries = () => {
    assert.ok(++pages < 100, "the list went on");
    if (pages === 1) setImmediate(() => left.abort());
    return Promise.resolve({ items: [], next: `folder${pages}/`, stale: false });
  };
  await assert.rejects(allBuckets({ pool: { entries } }, left.signal), { name: "AbortError" });
  assert.equal(pages, 2);
});
