// The client's tests in Deno, from its sources.

import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import * as lib from "../../web/library/skyring.ts";
import { testToken as token } from "../http/token_fetch.ts";
import { allCases } from "./all_cases.ts";
import { withClientServer } from "./client_server.ts";
import { codeOf, madeBytes, same } from "./test_case.ts";

for (const { name, run } of allCases) {
  Deno.test(name, () => withClientServer((url) => run({ lib, url, token })));
}

Deno.test("client repeats an upload that broke off in the middle at the next node", () =>
  withClientServer(async (url) => {
    const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const breaking = (async () => {
      const connection = await listener.accept();
      await connection.read(new Uint8Array(1));
      connection.close();
      listener.close();
    })();
    const urls = [`http://127.0.0.1:${listener.addr.port}`, url];
    const { files } = new lib.SkyringClient(urls, { token });
    // The first time, the disk is slower than the break.
    const slow = new ReadableStream<Uint8Array>({ pull: () => new Promise(() => undefined) });
    const streams = [slow, new Blob([madeBytes(500_000)]).stream()];
    const content = { size: 500_000, stream: () => streams.shift() ?? slow };
    same((await files.put("broken", content)).size, 500_000);
    await breaking;
  }));

Deno.test("client believes a refusal when the node before was not there at all", () =>
  withClientServer(async (url) => {
    const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    listener.close();
    const urls = [`http://127.0.0.1:${listener.addr.port}`, url];
    const { keys } = new lib.SkyringClient(urls, { token });
    await keys.set("known", "old");
    const { keys: others } = new lib.SkyringClient(urls, { token });
    same(await codeOf(others.set("known", "new", { onlyIf: "absent" })), "precondition_failed");
  }));

Deno.test("openLink() verifies a file that has several levels of inner blocks", () =>
  withClientServer(async (url) => {
    const { files, links } = new lib.SkyringClient(url, { token });
    const content = new Uint8Array(175 * 2 ** 18);
    for (let leaf = 0; leaf < 175; leaf++) content[leaf * 2 ** 18] = leaf;
    await files.put("deep", content, { chunkSize: "256KiB" });
    const { address } = await links.toFiles("deep", { expires: new Date("2023-11-15") });
    const send = fetch;
    const offsets = [];
    globalThis.fetch = (target, init) => {
      offsets.push(.../(?<=offset=)\d+/.exec(target) ?? []);
      return send(target, init);
    };
    try {
      const blob = await (await lib.openLink(address)).blob();
      assert.equal(Buffer.compare(await blob.bytes(), content), 0);
    } finally {
      globalThis.fetch = send;
    }
    assert.deepEqual(offsets.map(Number), [0, 0, 174 * 2 ** 18]);
  }));
