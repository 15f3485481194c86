// The process around a node: one that was forgotten starts once more, and one that has left never.

import assert from "node:assert/strict";
import { join } from "node:path";
import { runNodeProcess, type StartNode } from "../../../../../server/apps/node/node_process.ts";
import { serviceVariable } from "../../../../../server/apps/launch/start_command.ts";
import { markDeparted } from "../../../../../server/engine/cluster/membership/departed.ts";
import { tempFolder } from "../../../../temp_folder.ts";

Deno.test("runNodeProcess() starts a forgotten node again, once it has stopped", async () => {
  await using temp = await tempFolder();
  const folder = temp.path;
  const seen: string[] = [];
  const ends = ["again", 0] as const;
  const orders: boolean[][] = [];
  const start: StartNode = ({ config }) => {
    orders.push([config.renew, config.newPool]);
    const exited = Promise.resolve(ends[seen.filter((one) => one === "started").length] ?? 1);
    seen.push("started");
    const stop = () => Promise.resolve(void seen.push("stopped"));
    const addresses = { host: "127.0.0.1", http: "http://127.0.0.1:1", p2p: [], line: null };
    const shown = {
      dashboard: () => addresses.http,
      invite: () => "sky1",
      look: () => ({ nodes: [] }),
    };
    return Promise.resolve({ id: "n", bootId: "b", ...addresses, ...shown, exited, stop });
  };
  const args = [`--data=${join(folder, "node")}`, "--group=process-test", "--log-level=error"];
  assert.equal(await runNodeProcess(start, [...args, "--renew", "--new-pool"]), 0);
  assert.deepEqual(orders, [[true, true], [false, false]], "both count for one start");
  assert.deepEqual(seen, ["started", "stopped", "started"]);
});

Deno.test("runNodeProcess() ends the retries of a service whose node has left", async () => {
  await using temp = await tempFolder();
  await markDeparted(temp.path, "id");
  const args = [`--data=${temp.path}`, "--group=process-test"];
  const run = () => runNodeProcess(() => assert.fail("the node started"), args);
  assert.equal(await run(), 2);
  Deno.env.set(serviceVariable, "--system");
  try {
    assert.equal(await run(), 0);
    await Deno.remove(join(temp.path, "left"));
    assert.equal(await run(), 2, "other refusals may pass, such as that of a missing disk");
  } finally {
    Deno.env.delete(serviceVariable);
  }
});
