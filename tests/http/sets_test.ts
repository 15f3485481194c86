// /api/sets over a real set service: bodies, codes, batches, ranges and streams.

import assert from "node:assert/strict";
import { assertSameBytes } from "../e2e/content.ts";
import { provesMember } from "../../shared/files/merkle/proof.ts";
import { leafHash } from "../../shared/files/merkle/tree.ts";
import { bytesOfHex, hexOf } from "../../server/api/http/hex.ts";
import { testBytes } from "../unit/server/engine/blocks/test_pool.ts";
import { openSetNodes } from "../unit/server/engine/files/sets/set_nodes.ts";
import { createFixture, type Fixture } from "./app_fixture.ts";

async function withSets(body: (ask: Fixture["ask"]) => Promise<void>): Promise<void> {
  const nodes = await openSetNodes(1);
  try {
    await body(createFixture({}, { sets: nodes.node(0).sets }).ask);
  } finally {
    await nodes.stop();
  }
}

const post = (value: unknown, type = "application/json") => ({
  method: "POST",
  headers: { "content-type": type },
  body: JSON.stringify(value),
});

interface Answer {
  readonly file: string;
  readonly proof: {
    readonly proof: readonly string[];
    readonly index: number;
    readonly treeSize: number;
  };
}

function assertProven({ file, proof }: Answer, root: string): void {
  const { index, treeSize } = proof;
  const path = proof.proof.map(bytesOfHex);
  const leaf = leafHash(bytesOfHex(file));
  assert.ok(provesMember(leaf, { index, treeSize, path }, { root: bytesOfHex(root) }));
}

Deno.test("sets take members as hex and as bytes, and answer with proofs", () =>
  withSets(async (ask) => {
    const large = new Uint8Array(testBytes(700_001));
    const contents = [Uint8Array.of(1, 2, 255), new Uint8Array(), large];
    const first = await ask("/api/sets/a%20b/files/0", post({ content: "0x0102FF", setCount: 3 }));
    const wanted = { success: true, hash: hexOf(leafHash(contents[0] as Uint8Array)) };
    assert.deepEqual([first.status, await first.json()], [200, wanted]);
    assert.deepEqual(await (await ask("/api/sets/a%20b")).json(), {
      id: "a b",
      setCount: 3,
      present: 1,
      root: null,
      missing: [1, 2],
      modifiedAt: (await (await ask("/api/sets")).json()).items[0].modifiedAt,
    });
    assert.equal((await ask("/api/sets/a%20b/files/0")).status, 409);
    await ask("/api/sets/a%20b/files/1", post({ content: "0x", setCount: 3, more: 1 }));
    const put = await ask("/api/sets/a%20b/files/2?count=3", { method: "PUT", body: large });
    assert.equal((await put.json()).hash, hexOf(leafHash(large)));
    const { root, missing } = await (await ask("/api/sets/a%20b")).json();
    assert.deepEqual(missing, []);
    for (const [index, content] of contents.entries()) {
      const answer = await ask(`/api/sets/a%20b/files/${index}`);
      const text = await answer.text();
      assert.equal(answer.headers.get("content-length"), String(text.length));
      const member: Answer = JSON.parse(text);
      assert.equal(member.file, hexOf(content));
      assertProven(member, root);
    }
    const accept = { accept: "application/octet-stream" };
    const bytes = await ask("/api/sets/a%20b/files/2", { headers: accept });
    assertSameBytes(await bytes.bytes(), large);
    const proof = JSON.parse(bytes.headers.get("skyring-proof") ?? "");
    assertProven({ file: hexOf(large), proof }, root);
    const range = { ...accept, range: "bytes=262140-262150" };
    const part = await ask("/api/sets/a%20b/files/2", { headers: range });
    assert.deepEqual([part.status, await part.bytes()], [206, large.slice(262_140, 262_151)]);
    const head = await ask("/api/sets/a%20b/files/2", { method: "HEAD", headers: accept });
    assert.equal(head.headers.get("content-length"), "700001");
    const cached = { "if-none-match": head.headers.get("etag") ?? "" };
    assert.equal((await ask("/api/sets/a%20b/files/2", { headers: cached })).status, 304);
    assert.equal((await ask("/api/sets/a%20b", { method: "DELETE" })).status, 204);
    assert.equal((await ask("/api/sets/a%20b")).status, 404);
  }));

Deno.test("sets take many members at once, as JSON and as a form", () =>
  withSets(async (ask) => {
    const large = new Uint8Array(testBytes(300_000));
    const form = new FormData();
    form.set("1", "hello");
    form.append("then", new Blob([large]), "a name");
    form.set("0", new Blob([Uint8Array.of(7)]));
    const sent = await ask("/api/sets/s?count=5", { method: "POST", body: form });
    assert.deepEqual(await sent.json(), { success: true, added: 3 });
    const list = [{ index: 3, content: "0x03" }, { content: "0x04" }];
    assert.equal((await (await ask("/api/sets/s?count=5", post(list))).json()).added, 2);
    const { root } = await (await ask("/api/sets/s")).json();
    const contents = [Uint8Array.of(7), new TextEncoder().encode("hello"), large];
    for (const [index, content] of [...contents, Uint8Array.of(3), Uint8Array.of(4)].entries()) {
      const member: Answer = await (await ask(`/api/sets/s/files/${index}`)).json();
      assert.equal(member.file, hexOf(content));
      assertProven(member, root);
    }
  }));

Deno.test("each bad request to a set has its status and code", () =>
  withSets(async (ask) => {
    const member = (value: unknown, index = "0") => ask(`/api/sets/s/files/${index}`, post(value));
    await member({ content: "0x00", setCount: 2 });
    const put = { method: "PUT", body: "x" };
    const form = { method: "POST", headers: { "content-type": "multipart/form-data" }, body: "x" };
    const broken = "multipart/form-data; boundary=b";
    const cut = { ...form, headers: { "content-type": broken }, body: "--b\r\nno end" };
    const cases: [Promise<Response>, number, string][] = [
      [member({ content: "0x01", setCount: 2 }), 409, "set_index_taken"],
      [member({ content: "0x00", setCount: 3 }), 409, "set_count_mismatch"],
      [member({ content: "0x00", setCount: 2 }, "2"), 422, "set_index_out_of_range"],
      [member({ content: "0x00", setCount: 2 }, "-1"), 422, "set_index_out_of_range"],
      [member({ content: "0x00", setCount: 2 }, "one"), 400, "bad_request"],
      [member({ content: "0x0", setCount: 2 }), 400, "bad_hex"],
      [member({ content: "00", setCount: 2 }), 400, "bad_hex"],
      [member({ content: "0x00" }), 422, "bad_setting"],
      [member({ content: `0x${"0".repeat(8 * 1024 * 1024)}`, setCount: 2 }), 413, "too_large"],
      [ask("/api/sets/s/files/0", put), 422, "bad_setting"],
      [ask("/api/sets/s?count=2", form), 400, "bad_request"],
      [ask("/api/sets/s?count=2", cut), 400, "bad_request"],
      [ask("/api/sets/s", post([{ content: "0x00" }])), 422, "bad_setting"],
      [ask("/api/sets/a%2Fb"), 422, "bad_name"],
      [ask("/api/sets/no"), 404, "set_unknown"],
      [ask("/api/sets/no/files/0"), 404, "set_unknown"],
      [ask("/api/sets/s/files/0"), 409, "set_incomplete"],
    ];
    for (const [at, [asked, status, code]] of cases.entries()) {
      const answer = await asked;
      const problem = await answer.json();
      assert.deepEqual([answer.status, problem.code], [status, code], `${at}: ${problem.detail}`);
    }
  }));
