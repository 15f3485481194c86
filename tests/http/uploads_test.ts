// Several files in one request: the route, and the client library with nodes that lack or break it.

import assert from "node:assert/strict";
import { setImmediate as turn } from "node:timers/promises";
import { SkyringError } from "../../shared/base/errors.ts";
import { connect } from "../../web/client/connection.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { UploadBatches } from "../../web/client/upload_batches.ts";
import { type Ask, withTeam } from "./team.ts";
import { testToken } from "./token_fetch.ts";
import { simulatedTest } from "../sim/world/simulate.ts";

interface Listed {
  readonly name: string;
  readonly text: string;
  readonly query?: Record<string, string>;
  readonly headers?: Record<string, string>;
}

function bodyOf(files: readonly Listed[]): string {
  const listed = files.map(({ text, ...rest }) => ({ ...rest, size: text.length }));
  return `${JSON.stringify({ files: listed })}\n${files.map(({ text }) => text).join("")}`;
}

/** The status of each file, or the code of its problem. */
async function upload(ask: Ask, files: readonly Listed[]): Promise<unknown[]> {
  const { status, json, text } = await ask("POST /api/uploads", { body: bodyOf(files) });
  assert.equal(status, 200, text);
  return json.items.map((item: { status: number; problem?: { code: string } }) =>
    item.problem?.code ?? item.status
  );
}

Deno.test("each file of a batch follows the rules of a single upload", () =>
  withTeam(async ({ admin, add, keyOf, stranger }) => {
    const absent = { "If-None-Match": "*" };
    const outcomes = await upload(admin, [
      { name: "a", text: "first", query: { mtime: "5", mode: "100600" } },
      { name: "a", text: "refused", headers: absent },
      { name: "b", text: "one" },
      { name: "b", text: "two\n" },
      { name: "empty/", text: "", query: { mode: "40755" } },
      ...["x/../a", "", "\ud800"].map((name) => ({ name, text: "bad" })),
      { name: "c", text: "c", query: { replicas: "99" } },
    ]);
    const bad = ["bad_name", "bad_name", "bad_name", "bad_setting"];
    assert.deepEqual(outcomes, [201, "precondition_failed", 201, 200, 201, ...bad]);
    const { json } = await admin("GET /api/files/a?view=info");
    assert.deepEqual([json.size, json.mtime, json.mode], [5, 5, 0o100600]);
    assert.equal((await admin("GET /api/files/b")).text, "two\n");
    const own = await admin("PUT /api/files/.skyring/x", { body: "x" });
    assert.deepEqual(await upload(admin, [{ name: ".skyring/x", text: "x" }]), [own.json.code]);

    const anna = await add("anna");
    const hers = [{ name: "anna/x", text: "x" }, { name: "a", text: "x" }];
    assert.deepEqual(await upload(anna, hers), [201, "forbidden"]);
    const body = bodyOf(hers);
    assert.equal((await stranger("POST /api/uploads", { body })).status, 401);
    const reader = await keyOf("anna", { access: "read" });
    assert.equal((await reader("POST /api/uploads", { body })).status, 403);

    await admin("PUT /api/buckets/small", { body: { quota: 10 } });
    const three = ["1", "2", "3"].map((name) => ({ name: `small/${name}`, text: name.repeat(4) }));
    assert.deepEqual(await upload(admin, three), [201, 201, "full"]);
  }));

Deno.test("a batch that is broken stores nothing", () =>
  withTeam(async ({ admin }) => {
    const whole = bodyOf([{ name: "a", text: "aa" }, { name: "b", text: "bb" }]);
    const many = bodyOf(Array.from({ length: 65 }, (_, at) => ({ name: `${at}`, text: "" })));
    const large = bodyOf([{ name: "a", text: "a".repeat(4 * 2 ** 20) }]);
    const statuses: number[] = [];
    for (const body of [whole.slice(0, -1), `${whole}c`, "", "{\n", many, large]) {
      statuses.push((await admin("POST /api/uploads", { body })).status);
    }
    assert.deepEqual(statuses, [400, 400, 400, 400, 422, 413]);
    assert.deepEqual((await admin("GET /api/files")).json.items, []);
  }));

simulatedTest("batched uploads wait for a pool that is down only once", async () => {
  const options = { hostname: "127.0.0.1", port: 0, onListen: () => undefined };
  await using node = Deno.serve(options, async (request) => {
    await request.arrayBuffer();
    return new Response(null, { status: 503, headers: { "retry-after": "0.1" } });
  });
  const { files } = new SkyringClient([`http://127.0.0.1:${node.addr.port}`]);
  const waited = new Set<number>();
  const codes = await Promise.all(Array.from({ length: 40 }, (_, at) => {
    const wish = { batch: true, patienceMs: 500, onWait: () => void waited.add(at) };
    return files.put(`${at}`, new Uint8Array(1), wish).catch(({ code }) => code);
  }));
  assert.deepEqual(codes, Array(40).fill("unavailable"));
  assert.deepEqual([...waited].filter((at) => at >= 32), []);
});

Deno.test("batched uploads wait for a silent pool only once, but not one for another", async () => {
  const silence = new SkyringError("timeout", "Cannot go on: silent", { retriable: true });
  const askJson = () => Promise.reject(silence);
  const run = async (isSilent: (at: number) => boolean) => {
    const batches = new UploadBatches({ ...connect(["http://127.0.0.1:1"], {}), askJson });
    let sent = 0;
    const codes = await Promise.all(Array.from({ length: 200 }, (_, at) => {
      const sendAlone = async () => {
        sent++;
        await turn();
        if (!isSilent(at)) return "stored";
        await turn();
        throw silence;
      };
      const upload = { name: `${at}`, query: {}, headers: {}, bytes: new Uint8Array(1), sendAlone };
      return batches.add(upload).catch(({ code }) => code);
    }));
    return { sent, failed: codes.filter((code) => code === "timeout").length };
  };
  assert.deepEqual(await run(() => true), { sent: 32, failed: 200 });
  assert.deepEqual(await run((at) => at === 0), { sent: 200, failed: 1 });
});

Deno.test("cancelled uploads are not sent, unless their batch has begun", async () => {
  const cancel = new AbortController();
  let requests = 0;
  const askJson = async () => {
    requests++;
    await turn();
    cancel.abort();
    return { value: { items: Array(4).fill({ status: 201, file: "stored" }) } } as never;
  };
  const batches = new UploadBatches({ ...connect(["http://127.0.0.1:1"], {}), askJson });
  const upload = { query: {}, headers: {}, bytes: new Uint8Array(200_000) };
  const sendAlone = () => Promise.resolve("alone");
  const results = await Promise.all(Array.from({ length: 41 }, (_, at) => {
    const signal = at < 40 ? cancel.signal : undefined;
    return batches.add({ ...upload, name: `${at}`, signal, sendAlone }).catch(({ name }) => name);
  }));
  assert.equal(requests, 4);
  assert.deepEqual(results, [
    ...Array(16).fill("stored"),
    ...Array(24).fill("AbortError"),
    "alone",
  ]);
});

Deno.test("the client sends batches, and single files when a batch fails", () =>
  withTeam(async ({ endpoint, admin }) => {
    for (const manner of ["whole", "old", "lost"]) {
      const methods: string[] = [];
      const keys = { listed: [] as unknown[], sent: [] as unknown[] };
      const options = { hostname: "127.0.0.1", port: 0, onListen: () => undefined };
      await using proxy = Deno.serve(options, async (request) => {
        const { method, url, headers } = request;
        if (url.endsWith("/health")) return await fetch(`${endpoint}/health`);
        const body = await request.bytes();
        methods.push(method);
        if (method === "PUT") keys.sent.push(headers.get("idempotency-key"));
        else {
          const list = JSON.parse(new TextDecoder().decode(body.subarray(0, body.indexOf(10))));
          for (const file of list.files) keys.listed.push(file.headers["idempotency-key"]);
        }
        if (method === "POST" && manner === "old") return new Response(null, { status: 404 });
        const target = endpoint + url.replace(/^http:\/\/[^/]*/, "");
        const answer = await fetch(target, { method, headers, body });
        if (method !== "POST" || manner !== "lost") return answer;
        await answer.body?.cancel();
        return new Response(null, { status: 502 });
      });
      const url = `http://127.0.0.1:${proxy.addr.port}`;
      const { files } = new SkyringClient([url], { token: testToken });
      await admin(`PUT /api/files/${manner}/0`, { body: "taken" });
      const put = (at: number) =>
        files.put(`${manner}/${at}`, new Uint8Array(at), {
          batch: true,
          onlyIf: at === 0 ? "absent" : undefined,
        })
          .then(({ size }) => size, ({ code }) => code);
      const results = await Promise.all([0, 1, 2, 3].map(put));
      // After a lost answer, nobody can tell whose file has the name.
      const refusal = manner === "lost" ? "outcome_unknown" : "precondition_failed";
      assert.deepEqual(results, [refusal, 1, 2, 3], manner);
      assert.deepEqual(methods, ["POST", ...Array(manner === "whole" ? 0 : 4).fill("PUT")]);
      // By these, nodes know a file that the batch has stored already.
      assert.deepEqual(keys.sent.toSorted(), manner === "whole" ? [] : keys.listed.toSorted());
      assert.equal(new Set(keys.listed).size, 4);
    }
  }));
