import assert from "node:assert/strict";
import { fileURLToPath } from "node:url";
import { MiB } from "../../../../../shared/base/limits.ts";
import { createMemoryStore } from "../../../shared/blocks/memory_store.ts";
import { BlockDriver } from "../../../../../server/engine/blocks/block_driver.ts";
import { makeBlock } from "./made_block.ts";
import { until, withHosts } from "../../platform/net/test_hosts.ts";

const count = 24;
const wantMsMax = 60_000;

Deno.test("want() of a process killed in mid-block is unreachable, and nothing hangs", () =>
  withHosts(async (make) => {
    // Hashing between the requests would use up their timeouts on a busy machine.
    const cids = Array.from({ length: count }, (_, seed) => makeBlock(MiB, seed).cid);
    const child = new Deno.Command(Deno.execPath(), {
      args: [
        "run",
        "-A",
        fileURLToPath(new URL("block_child.ts", import.meta.url)),
        `${count}`,
        `${MiB}`,
      ],
      stdin: "piped",
      stdout: "piped",
    }).spawn();
    try {
      const reader = child.stdout.pipeThrough(new TextDecoderStream()).getReader();
      const address = (await reader.read()).value?.trim() ?? "";
      await reader.cancel();
      const { host } = await make();
      const store = createMemoryStore({ capacityBytes: MiB, now: Date.now });
      const driver = new BlockDriver({
        streams: host.streams,
        group: "test",
        store,
        public: false,
      });
      await host.start();
      const peer = await host.dial(address);
      const want = async (cid: (typeof cids)[number]) => {
        const outcome = await driver.want(peer, cid, { timeoutMs: wantMsMax });
        if (outcome.ok) done += 1;
        return outcome;
      };
      let done = 0;
      const asked = Array.from({ length: 8 }, () => cids).flat().map(want);
      await until(() => done > 0, { what: "blocks are moving" });
      child.kill("SIGKILL");
      const outcomes = await Promise.all(asked);
      // A request that missed the end of the connection would report "timeout".
      const codes = new Set(outcomes.map((outcome) => outcome.ok ? "ok" : outcome.code));
      assert.deepEqual([...codes].toSorted(), ["ok", "unreachable"]);
      const bytes = outcomes.flatMap((outcome) => outcome.ok ? [outcome.bytes.length] : []);
      assert.ok(bytes.every((each) => each === MiB));
      assert.equal(driver.rating(peer).inFlight, 0);
      assert.deepEqual(await driver.want(peer, makeBlock(MiB, 1).cid, { timeoutMs: wantMsMax }), {
        ok: false,
        code: "unreachable",
      });
      driver.stop();
    } finally {
      await child.stdin.close().catch(() => undefined);
      await child.status;
    }
  }));
