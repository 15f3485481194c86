// Transfers that skip the blocks which both sides have. A line counts the bytes of the client.

import assert from "node:assert/strict";
import { join } from "node:path";
import { joined } from "../../shared/base/bytes.ts";
import { sha256 } from "../../shared/base/hash.ts";
import { KiB, MiB } from "../../shared/base/limits.ts";
import { createPrng } from "../../shared/base/prng.ts";
import { cidOfDigest } from "../../shared/blocks/cid.ts";
import { nextRequest } from "../../web/client/part_cutter.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { assertSameBytes, bytesOf } from "../e2e/content.ts";
import { type CutLine, openLine } from "../e2e/cut_line.ts";
import { runVerb } from "../pool/local_verbs.ts";
import { type Forge, withVerbs } from "../unit/server/apps/cli/verb_bench.ts";
import type { FixturePool } from "./fixture_pool.ts";
import { type Ask, withTeam } from "./team.ts";
import { testToken as token } from "./token_fetch.ts";
import { testSeed } from "../seed.ts";
import { repetitions } from "../repetitions.ts";

const partBytes = 2 * MiB;
/** Requests, answers and inner blocks. */
const overhead = 64 * KiB;

async function traffic(line: CutLine, work: () => Promise<unknown>): Promise<number> {
  const before = line.sent + line.received;
  await work();
  return line.sent + line.received - before;
}

function edited(bytes: Uint8Array, ...offsets: number[]): Uint8Array<ArrayBuffer> {
  const copy = new Uint8Array(bytes);
  for (const at of offsets) copy[at] = (bytes[at] ?? 0) ^ 0xff;
  return copy;
}

Deno.test("sync, upload and download move only the changed blocks of a member's large file", () =>
  withTeam(async ({ add, endpoint }) => {
    const anna = await add("anna");
    await using line = await openLine(endpoint);
    const folder = await Deno.makeTempDir();
    const run = async (blocks: number, ...words: string[]) => {
      let text = "";
      const bytes = await traffic(line, async () => {
        const ran = await runVerb(words, { url: line.url, token: anna.key.secret, folder });
        assert.equal(ran.code, 0, text = ran.text);
      });
      assert.ok(bytes < blocks * MiB + 2 * overhead, `${words.join(" ")}: ${bytes} bytes`);
      return text;
    };
    const [one = "", two = ""] = ["one", "two"].map((side) => join(folder, side, "disk"));
    try {
      let bytes = bytesOf(1, 36 * MiB + 5);
      await Deno.mkdir(join(folder, "one"));
      await Deno.writeFile(one, bytes);
      for (const side of ["one", "two"]) await run(37, "sync", "--once", side, "anna");
      await Deno.writeFile(one, bytes = edited(bytes, 15 * MiB, 20 * MiB));
      for (const side of ["one", "two"]) await run(2, "sync", "--once", side, "anna");
      assertSameBytes(await Deno.readFile(two), bytes);

      await Deno.writeFile(one, bytes = joined([bytes, bytesOf(2, MiB)]));
      const summary = /only 1\.05 MB transferred; 37\.7 MB unchanged/;
      assert.match(await run(1, "upload", "--force", "--as", "anna/disk", "one/disk"), summary);
      assert.match(await run(1, "download", "--force", "anna/disk", "two/disk"), summary);
      assertSameBytes(await Deno.readFile(two), bytes);
    } finally {
      await Deno.remove(folder, { recursive: true });
    }
  }));

Deno.test("random edits give the right bytes, and the CID of a plain upload", () =>
  withVerbs(async ({ url, pool }) => {
    const seed = testSeed();
    const prng = createPrng(seed);
    const { files } = new SkyringClient(url, { token });
    let bytes = bytesOf(0, 5 * MiB);
    await files.put("file", bytes);
    for (let round = 1; round <= repetitions({ gate: 6, exhaustive: 16 }); round++) {
      const [old, story] = [bytes, `seed ${seed}, round ${round}`];
      // Most places are at the end of a leaf or a part, or next to one.
      const place = (most: number) => {
        const edge = prng.int(Math.floor(most / MiB) + 1) * MiB + prng.int(3) - 1;
        return Math.min(most, Math.max(0, prng.int(4) === 0 ? prng.int(most + 1) : edge));
      };
      for (let count = 1 + prng.int(2); count > 0; count--) {
        const [at, fresh] = [place(bytes.length), bytesOf(2 * round + count, 1 + place(2 * MiB))];
        const [head, tail] = [bytes.subarray(0, at), bytes.subarray(at)];
        const edits = [
          [head, fresh, tail.subarray(fresh.length)],
          [head, fresh.subarray(0, 1), tail.subarray(1)],
          [head, fresh, tail],
          [bytes, fresh],
          [head, tail.subarray(fresh.length)],
          [head],
        ];
        const [from, to] = bytes.length > 7 * MiB
          ? [4, 6]
          : bytes.length < 3 * MiB
          ? [2, 4]
          : [0, 6];
        bytes = joined(edits[from + prng.int(to - from)] ?? []);
      }
      const chunkSize = prng.int(4) === 0 ? "256KiB" : undefined;
      const stored = await files.put("file", bytes, { partBytes, chunkSize });
      const plain = await files.put(`plain ${round}`, bytes, { chunkSize });
      assert.equal(stored.cid, plain.cid, story);
      await pool.remove(plain.name);
      const start = prng.int(2) * place(Math.max(0, bytes.length - 1));
      const end = prng.int(2) === 0 ? undefined : start + 1 + place(bytes.length);
      const got = await files.get("file", { old: new Blob([old]), start, end });
      assertSameBytes(await got.bytes(), bytes.subarray(start, end), story);
    }
  }));

Deno.test("nextRequest() covers a part exactly, however few bytes a request may have", () => {
  const bytes = bytesOf(1, 1_000);
  const part = { pieces: [bytes], size: bytes.length, isLast: true, release: () => undefined };
  const kept = Array.from(
    { length: 200 },
    (_, at) => ({ start: 5 * at, end: 5 * at + 3 + at % 3 }),
  );
  for (const limit of [1, 7, Infinity]) {
    let [start, sent] = [0, 0];
    while (start < part.size) {
      const request = nextRequest(part, { start, bytes: limit, kept });
      const isKept = (at: number) => request.kept.some((one) => one.start <= at && at < one.end);
      const expected = bytes.subarray(start, request.end).filter((_, at) => !isKept(start + at));
      assert.deepEqual(joined(request.body.pieces), expected);
      assert.ok(request.end > start && request.body.size <= limit && request.kept.length <= 64);
      [start, sent] = [request.end, sent + request.body.size];
    }
    assert.equal(sent, kept.reduce((rest, one) => rest - (one.end - one.start), part.size));
  }
});

const base = bytesOf(1, 6 * MiB);
const troubles: Record<string, (pool: FixturePool, request: Request) => ReturnType<Forge>> = {
  "the base is replaced": async (pool) =>
    void await pool.push(ReadableStream.from([bytesOf(2, 6 * MiB)]), { name: "file" }),
  "the base is deleted": async (pool) => void await pool.remove("file"),
  "the base loses a block": async (pool) => {
    await pool.lose([cidOfDigest(sha256(base.subarray(5 * MiB)), "raw")]);
  },
  "a node reports other content": async (_, request) => {
    await request.arrayBuffer();
    const number = Number(new URL(request.url).pathname.split("/").at(-1));
    const cid = "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku";
    return Response.json({ number, cid, size: partBytes });
  },
};
for (const [what, trouble] of Object.entries(troubles)) {
  Deno.test(`an upload sends whole parts when ${what}`, async () => {
    let forge: Forge = () => undefined;
    await withVerbs(async ({ url, pool }) => {
      const { files } = new SkyringClient(url, { token });
      await files.put("file", base);
      let first: Promise<Response | undefined> | undefined;
      forge = async (request) => {
        if (!request.url.includes("keep=")) return undefined;
        if (first !== undefined) return void await first;
        return await (first = Promise.resolve(trouble(pool, request)));
      };
      const bytes = edited(base, 1, 3 * MiB);
      await files.put("file", bytes, { partBytes, patienceMs: 0 });
      assert.ok(first !== undefined, "no request used the base");
      assertSameBytes(await (await files.get("file")).bytes(), bytes);
    }, (request) => forge(request));
  });
}

Deno.test("a download is right when the old copy changes, shrinks or cannot be read", () =>
  withVerbs(async ({ url }) => {
    await using line = await openLine(url);
    const { files } = new SkyringClient(line.url, { token });
    const { cid } = await files.put("file", base);
    const reads = [edited(base, MiB).buffer, base.buffer.slice(0, 2 * MiB + 1), undefined];
    const slice = (start: number, end: number) => {
      const source = start === 0 || start > 3 * MiB ? base.buffer : reads[start / MiB - 1];
      const bytes = source?.slice(start, end);
      return {
        arrayBuffer: () => bytes ? Promise.resolve(bytes) : Promise.reject(new Error("I/O")),
      };
    };
    const old = { size: base.length, slice };
    const bytes = await traffic(line, async () => {
      assertSameBytes(await (await files.get("file", { old, cid })).bytes(), base);
    });
    assert.equal(Math.floor(bytes / MiB), 3);
    assert.equal((await files.get("file", { old, cid: "other", start: 5 })).start, 0);
    await assert.rejects(files.get("file", { old, start: base.length }), /file has 6291456 bytes/);
    await assert.rejects(files.get("none", { old }), { code: "not_found" });
    await files.put("file", new Uint8Array());
    assert.equal(await (await files.get("file", { old, end: 5 })).text(), "");
  }));

Deno.test("a download does not trust the length in a proxy's answer to HEAD", async () => {
  let headers: Record<string, string> = {};
  await withVerbs(async ({ url }) => {
    const { files } = new SkyringClient(url, { token });
    const etag = `"${(await files.put("file", base)).cid}"`;
    const download = async () =>
      await (await files.get("file", { old: new Blob([edited(base, 5)]) })).bytes();
    for (headers of [{ etag }, { etag, "content-length": "0" }] as typeof headers[]) {
      assertSameBytes(await download(), base);
    }
    headers = { etag, "content-length": String(MiB) };
    await assert.rejects(download(), { code: "bad_block" });
  }, ({ method }) => method === "HEAD" ? new Response(null, { headers }) : undefined);
});

Deno.test("a member's download continues at a node that has not seen its replaced version", () =>
  withTeam(async ({ add, keyOf, endpoint }) => {
    // A node remembers CIDs for each key, so a second key stands for another node.
    const [anna, elsewhere] = [await add("anna"), await keyOf("anna")];
    const tokens = { [endpoint]: anna.key.secret };
    const { files } = new SkyringClient(endpoint, { tokens });
    const { cid } = await files.put("anna/file", base);
    const { body } = await files.get("anna/file", { old: new Blob([edited(base, 3 * MiB)]) });
    const pieces: Uint8Array[] = [];
    for await (const piece of body) {
      if (pieces.push(piece) > 1) continue;
      await anna("PUT /api/files/anna/file", { body: "replaced" });
      assert.equal((await elsewhere(`HEAD /ipfs/${cid}`)).status, 404);
      tokens[endpoint] = elsewhere.key.secret;
    }
    assertSameBytes(joined(pieces), base);
  }));

Deno.test("nobody gets content by naming its CID as the base", () =>
  withTeam(async ({ add, keyOf, admin, stranger, endpoint }) => {
    const [anna, ben] = [await add("anna"), await add("ben")];
    const secret = (await anna("PUT /api/files/anna/file", { body: "secret" })).json.cid;
    const own = (await ben("PUT /api/files/ben/file", { body: "public" })).json.cid;
    const begin = async (ask: Ask, name: string, path = "/api/parts") => {
      const { json, text } = await ask(`POST ${path}`, { body: { name, size: 6 } });
      assert.ok(json.id, text);
      const keep = (cid: string, ranges = "0-5", body = "") =>
        ask(`PATCH ${path}/${json.id}/1?base=${cid}&keep=${ranges}`, { body });
      return { base: json.base?.cid, keep };
    };
    const [replacing, fresh] = [await begin(ben, "ben/file"), await begin(ben, "ben/new")];
    assert.deepEqual([replacing.base, fresh.base], [own, undefined]);
    for (const { keep } of [replacing, fresh]) assert.equal((await keep(secret)).status, 412);
    assert.equal((await fresh.keep(own)).status, 412);
    assert.equal((await replacing.keep(own)).json.cid, own);
    for (const ranges of ["0-6", "3-4,0-1", "2-1", "4-5", "", "a-b", "0-5,"]) {
      assert.equal((await replacing.keep(own, ranges, "x")).status, 400, ranges);
    }
    assert.equal((await replacing.keep(own, "0-5", "too long")).status, 400);

    const grants = [{ prefix: "anna/", actions: ["create", "replace"] }];
    const writer = await keyOf("anna", { grants });
    const blind = await begin(writer, "anna/file");
    assert.deepEqual([blind.base, (await blind.keep(secret)).status], [undefined, 412]);
    const { files } = new SkyringClient(endpoint, { token: writer.key.secret });
    await files.put("anna/large", base);
    await files.put("anna/large", edited(base, 0), { partBytes });

    const wish = {
      kind: "upload",
      names: ["anna/"],
      bytesMax: 99,
      expires: Date.now() + 86_400_000,
    };
    const { url } = (await admin("POST /api/links", { body: wish })).json;
    const visitor = await begin(stranger, "file", `/s/parts${url.slice(2, -1)}`);
    assert.deepEqual([visitor.base, (await visitor.keep(secret)).status], [undefined, 422]);
  }));
