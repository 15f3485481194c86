// The S3 face over a pool in memory, asked by a client that signs as the specification says.

import assert from "node:assert/strict";
import { dropIdleUploads } from "../../server/engine/files/buckets/uploads.ts";
import { createFixture, now } from "./app_fixture.ts";
import { s3Client as client } from "./s3_client.ts";

const dayMs = 86_400_000;
const codeOf = ({ text }: { readonly text: string }) => /<Code>(\w+)</.exec(text)?.[1];
const all = (text: string, tag: string) =>
  [...text.matchAll(new RegExp(`<${tag}>([^<]*)</${tag}>`, "g"))].map(([, value]) => value);

Deno.test("a key does what its id says, until it is revoked", async () => {
  const fixture = createFixture();
  const admin = await client(fixture);
  assert.equal((await admin("PUT", "/photos")).status, 200);
  assert.equal((await admin("PUT", "/photos/a", { body: "abc" })).status, 200);
  assert.equal((await admin("PUT", "/secrets")).status, 200);
  const reader = await client(fixture, { bucket: "photos", rights: "read", expires: now + 9_000 });
  assert.equal((await reader("GET", "/photos/a")).text, "abc");
  assert.deepEqual(all((await reader("GET", "/")).text, "Name"), ["photos"]);
  assert.equal(codeOf(await reader("DELETE", "/photos/a")), "AccessDenied");
  assert.equal(codeOf(await reader("GET", "/secrets")), "AccessDenied");
  assert.equal(codeOf(await reader("PUT", "/photos/b", { body: "" })), "AccessDenied");
  const gone = await fixture.ask(`/api/access/${reader.key.id}`, { method: "DELETE" });
  assert.equal(gone.status, 204);
  assert.equal(codeOf(await reader("GET", "/photos/a")), "InvalidAccessKeyId");
  assert.equal((await admin("GET", "/photos/a")).status, 200);
});

Deno.test("a signed header that a proxy has dropped is named in the refusal", async () => {
  const ask = await client(createFixture());
  await ask("PUT", "/photos");
  const dropped = "x-amz-meta-realm_id";
  const put = await ask("PUT", "/photos/a", { headers: { [dropped]: "7" }, body: "a", dropped });
  assert.equal(codeOf(put), "SignatureDoesNotMatch");
  assert.match(all(put.text, "Message")[0], /missing: x-amz-meta-realm_id\. A proxy such as Caddy/);
  assert.equal((await ask("HEAD", "/photos/a")).status, 404);
});

Deno.test("objects keep their headers, and writes follow their conditions", async () => {
  const ask = await client(createFixture());
  await ask("PUT", "/photos");
  const headers = { "content-type": "text/x-odd", "x-amz-meta-mtime": "12.5" };
  const put = await ask("PUT", "/photos/a%20b", { headers, body: "abc" });
  const etag = '"900150983cd24fb0d6963f7d28e17f72"';
  assert.equal(put.headers.get("etag"), etag);
  const head = await ask("HEAD", "/photos/a%20b");
  assert.deepEqual(
    ["content-type", "x-amz-meta-mtime", "content-length", "etag"].map((name) =>
      head.headers.get(name)
    ),
    ["text/x-odd", "12.5", "3", etag],
  );
  const once = { headers: { "if-none-match": "*" }, body: "new" };
  assert.equal((await ask("PUT", "/photos/a%20b", once)).status, 412);
  assert.equal((await ask("PUT", "/photos/c", once)).status, 200);
  const match = (tag: string) => ({ headers: { "if-match": tag }, body: "more" });
  assert.equal((await ask("PUT", "/photos/a%20b", match('"other"'))).status, 412);
  assert.equal(codeOf(await ask("PUT", "/photos/none", match(etag))), "NoSuchKey");
  assert.equal((await ask("PUT", "/photos/a%20b", match(etag))).status, 200);
  const range = await ask("GET", "/photos/a%20b", { headers: { range: "bytes=1-2" } });
  assert.deepEqual([range.status, range.text], [206, "or"]);
  const copy = { headers: { "x-amz-copy-source": "photos/a%20b" } };
  assert.equal((await ask("PUT", "/photos/copy", copy)).status, 200);
  assert.equal((await ask("GET", "/photos/copy")).text, "more");
  assert.equal(codeOf(await ask("GET", "/photos/none")), "NoSuchKey");
  assert.equal(codeOf(await ask("GET", "/nothing/none")), "NoSuchBucket");
  assert.equal(codeOf(await ask("PUT", "/photos/a?annotation", { body: "x" })), "NotImplemented");
});

Deno.test("lists have each key and common prefix once over all pages", async () => {
  const ask = await client(createFixture());
  await ask("PUT", "/photos");
  const keys = ["a/1", "a/2", "b", "c/x/y", "c/z", "d&e"];
  for (const key of keys) await ask("PUT", `/photos/${encodeURIComponent(key)}`, { body: key });
  const walk = async (query: string) => {
    const found: (string | undefined)[] = [];
    for (let token = "";;) {
      const page = await ask("GET", `/photos?list-type=2&max-keys=2${query}${token}`);
      const entries = page.text.replace(/<Prefix><\/Prefix>/, "");
      found.push(...all(entries, "Key"), ...all(entries, "Prefix"));
      const [next] = all(page.text, "NextContinuationToken");
      if (next === undefined) return found.sort();
      token = `&continuation-token=${next}`;
    }
  };
  assert.deepEqual(await walk(""), [...keys.slice(0, 5), "d&#38;e"]);
  assert.deepEqual(await walk("&delimiter=%2F&encoding-type=url"), ["a/", "b", "c/", "d%26e"]);
  assert.equal(codeOf(await ask("DELETE", "/photos")), "BucketNotEmpty");
  const objects = keys.map((key) => `<Object><Key>${key.replace("&", "&amp;")}</Key></Object>`);
  const deleted = await ask("POST", "/photos?delete", {
    body: `<Delete xmlns="http://s3.amazonaws.com/doc/2006-03-01/">${objects.join("")}</Delete>`,
  });
  assert.equal(all(deleted.text, "Key").length, keys.length);
  assert.equal((await ask("DELETE", "/photos")).status, 204);
  assert.equal((await ask("HEAD", "/photos")).status, 404);
});

Deno.test("an upload in parts gives one object, and its end can be asked for again", async () => {
  const fixture = createFixture();
  const ask = await client(fixture);
  await ask("PUT", "/photos");
  const begun = await ask("POST", "/photos/big?uploads", { headers: { "content-type": "a/b" } });
  const [id = ""] = all(begun.text, "UploadId");
  const bodies = ["x".repeat(5 * 2 ** 20), "end"];
  const tags: string[] = [];
  for (const [index, body] of bodies.entries()) {
    const part = await ask("PUT", `/photos/big?partNumber=${index + 3}&uploadId=${id}`, { body });
    tags.push(part.headers.get("etag") ?? "");
  }
  assert.deepEqual(all((await ask("GET", `/photos/big?uploadId=${id}`)).text, "PartNumber"), [
    "3",
    "4",
  ]);
  assert.deepEqual(all((await ask("GET", "/photos?uploads")).text, "Key"), ["big"]);
  const part = (number: number, tag = "") =>
    `<Part><PartNumber>${number}</PartNumber><ETag>${tag}</ETag></Part>`;
  const end = (...parts: string[]) =>
    ask("POST", `/photos/big?uploadId=${id}`, {
      body: `<CompleteMultipartUpload>${parts.join("")}</CompleteMultipartUpload>`,
    });
  assert.equal(codeOf(await end(part(4, tags[1]), part(3, tags[0]))), "InvalidPartOrder");
  assert.equal(codeOf(await end(part(3, tags[1]))), "InvalidPart");
  const whole = () => end(part(3, tags[0]), part(4, tags[1]));
  const done = await whole();
  assert.equal(done.status, 200);
  assert.deepEqual(all((await whole()).text, "ETag"), all(done.text, "ETag"));
  const object = await ask("GET", "/photos/big");
  assert.ok(object.text === bodies.join(""));
  assert.equal(object.headers.get("content-type"), "a/b");
  assert.equal(codeOf(await ask("GET", `/photos/big?uploadId=${id}`)), "NoSuchUpload");

  // Of two old uploads, one got a part lately. A start does not look at them.
  const uploads = async () => all((await ask("GET", "/photos?uploads")).text, "Key");
  for (const [key, body] of [["idle", "old"], ["slow", "late"]] as const) {
    const [begun = ""] = all((await ask("POST", `/photos/${key}?uploads`)).text, "UploadId");
    await ask("PUT", `/photos/${key}?partNumber=1&uploadId=${begun}`, { body });
  }
  const own = await fixture.services.own.files.entries({ prefix: ".skyring/", limit: 100 });
  for (const entry of own.items) {
    if (entry.kind !== "file" || entry.info.size === "late".length) continue;
    await fixture.pool.redate(entry.info.name, now - 8 * dayMs);
  }
  assert.deepEqual(await uploads(), ["idle", "slow"]);
  await ask("POST", "/photos/next?uploads");
  assert.deepEqual(await uploads(), ["idle", "next", "slow"]);
  await dropIdleUploads(fixture.services.own, fixture.services.own.clock.trusted());
  assert.deepEqual(await uploads(), ["next", "slow"]);
});

Deno.test("a name that XML cannot hold spoils no list, and its encoded form is exact", async () => {
  const fixture = createFixture();
  const ask = await client(fixture);
  await fixture.ask("/api/files/photos/a%EF%BF%BF%F0%9F%98%80", { method: "PUT", body: "x" });
  assert.deepEqual(all((await ask("GET", "/photos")).text, "Key"), ["a\ufffd\u{1f600}"]);
  const encoded = await ask("GET", "/photos?encoding-type=url");
  assert.deepEqual(all(encoded.text, "Key"), ["a%EF%BF%BF%F0%9F%98%80"]);
  const drive = await fixture.ask("/dav/photos", { method: "PROPFIND", headers: { depth: "1" } });
  assert.match(await drive.text(), /a%EF%BF%BF%F0%9F%98%80<.*<D:displayname>a\ufffd/);
});

Deno.test("the list of uploads follows its delimiter, marker and encoding", async () => {
  const ask = await client(createFixture());
  await ask("PUT", "/photos");
  for (const key of ["a/1", "a/2", "b%20c", "d"]) await ask("POST", `/photos/${key}?uploads`);
  const list = async (query: string) => {
    const { text } = await ask("GET", `/photos?uploads&${query}`);
    return [...all(text, "Prefix").slice(1), ...all(text, "Key")];
  };
  assert.deepEqual(await list("delimiter=%2F&encoding-type=url"), ["a/", "b%20c", "d"]);
  assert.deepEqual(await list("delimiter=%2F&key-marker=a%2F&max-uploads=1"), ["b c"]);
  assert.deepEqual(await list("key-marker=b%20c"), ["d"]);
});
