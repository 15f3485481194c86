// The client library and the command line, when an upload in parts is interrupted.

import assert from "node:assert/strict";
import { join } from "node:path";
import { MiB } from "../../shared/base/limits.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { assertSameBytes, bytesOf } from "../e2e/content.ts";
import { openLine } from "../e2e/cut_line.ts";
import { until } from "../e2e/until.ts";
import { runVerb } from "../pool/local_verbs.ts";
import { type S3Server, withS3Server } from "./s3_server.ts";
import { testToken as token } from "./token_fetch.ts";

const size = 12 * MiB + 5;
const partBytes = MiB;

async function storedParts({ ports: { own } }: S3Server): Promise<number> {
  const { items } = await own.files.entries({ prefix: ".skyring/uploads/", limit: 1_000 });
  return items.filter((one) => one.kind === "file" && one.info.size > 0).length;
}

/** Eight parts and one byte, then nothing until `end` is called. */
function stalled(bytes: Uint8Array) {
  const { promise, reject: end } = Promise.withResolvers<never>();
  async function* pieces() {
    yield bytes.subarray(0, 8 * MiB + 1);
    yield await promise;
  }
  return { end, content: { size, stream: () => ReadableStream.from(pieces()) } };
}

for (const words of [["upload", "--as", "in/film", "in/film"], ["sync", "--once", "in"]]) {
  Deno.test(`${words[0]} goes on with the stored parts, but not with one that has changed`, () =>
    withS3Server(async (server) => {
      const folder = await Deno.makeTempDir();
      await using line = await openLine(server.endpoint);
      const { files } = new SkyringClient(server.endpoint, { token });
      try {
        const [bytes, mtime, stop] = [bytesOf(1, size), 1e12, new AbortController()];
        const options = { partBytes, mtime, resume: true, signal: stop.signal };
        const first = files.put("in/film", stalled(bytes).content, options);
        await until("eight parts", async () => await storedParts(server) === 8);
        stop.abort(new Error("stopped"));
        await assert.rejects(first, /stopped/);
        bytes.fill(9, 2 * MiB, 2 * MiB + 9);
        await Deno.mkdir(join(folder, "in"));
        await Deno.writeFile(join(folder, "in/film"), bytes);
        await Deno.utime(join(folder, "in/film"), new Date(mtime), new Date(mtime));
        const place = { url: line.url, token, folder };
        assert.match((await runVerb([...words, "--part-size=1MB"], place)).text, /number of MiB/);
        const { code, text } = await runVerb([...words, "--part-size=1MiB"], place);
        assert.equal(code, 0, text);
        assert.equal(Math.floor(line.sent / MiB), 5, "the changed part, and the last four");
        assertSameBytes(await (await files.get("in/film")).bytes(), bytes);
        assert.equal(await storedParts(server), 0);
      } finally {
        await Deno.remove(folder, { recursive: true });
      }
    }));
}

Deno.test("an upload that cannot be resumed leaves no part when it is aborted or its source fails", () =>
  withS3Server(async (server) => {
    for (const how of ["abort", "source"]) {
      const stop = new AbortController();
      const { files } = new SkyringClient(server.endpoint, { token, signal: stop.signal });
      const { content, end } = stalled(bytesOf(1, size));
      const put = files.put("film", content, { partBytes, resume: how === "source" });
      await until("eight parts", async () => await storedParts(server) === 8);
      if (how === "abort") stop.abort(new Error(how));
      else end(new Error(how));
      await assert.rejects(put, { message: how });
      assert.equal(await storedParts(server), 0);
      assert.equal((await server.api("GET /api/files/film")).status, 404);
    }
  }));

Deno.test("a stream survives a cut line, and gives up on one that stays cut", () =>
  withS3Server(async (server) => {
    await using line = await openLine(server.endpoint);
    const { files } = new SkyringClient(line.url, { token });
    const bytes = bytesOf(2, size);
    line.after(10 * MiB, () => line.isCut = true);
    const onWait = () => line.isCut = false;
    await files.put("stream", ReadableStream.from([bytes]), { partBytes, onWait });
    assert.ok(line.sent < size + 4 * MiB, `${line.sent} bytes were sent`);
    assertSameBytes(await (await files.get("stream")).bytes(), bytes);
    line.after(line.sent + 2 * MiB, () => line.isCut = true);
    const put = files.put("lost", bytes, { partBytes, patienceMs: 300 });
    await assert.rejects(put, { code: "unreachable" });
  }));

Deno.test("two programs that resume the same upload with other bytes each store their own", () =>
  withS3Server(async ({ endpoint }) => {
    const { files } = new SkyringClient(endpoint, { token });
    const contents = [bytesOf(3, 5 * MiB), bytesOf(4, 5 * MiB)];
    const put = (bytes: Uint8Array) => files.put("film", bytes, { partBytes, resume: true });
    const stored = await Promise.all(contents.map(put));
    for (const [index, bytes] of contents.entries()) {
      assert.equal(stored[index]?.cid, (await files.put("whole", bytes)).cid);
    }
  }));

Deno.test("a source may fill the same buffer for each of its pieces", () =>
  withS3Server(async ({ endpoint }) => {
    const { files } = new SkyringClient(endpoint, { token });
    for (const length of [MiB / 2, 10 * MiB]) {
      const bytes = bytesOf(5, length);
      const pieces = function* () {
        const buffer = new Uint8Array(MiB / 16);
        for (let at = 0; at < length; at += buffer.length) {
          buffer.set(bytes.subarray(at, at + buffer.length));
          yield buffer;
        }
      };
      await files.put("film", ReadableStream.from(pieces()), { partBytes });
      assertSameBytes(await (await files.get("film")).bytes(), bytes);
    }
  }));
