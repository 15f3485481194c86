// A running `sync` of the last release, while its user has too many long polls open.

import assert from "node:assert/strict";
import { openRequestsMax } from "../../shared/access/memory/open_requests.ts";
import { metricOf } from "../e2e/load_steps.ts";
import type { NodeChild, Program } from "../e2e/node_child.ts";
import { until } from "../e2e/until.ts";
import { rawSocket } from "../http/socket.ts";
import { testToken } from "../http/token_fetch.ts";
import { BusySync } from "./busy_sync.ts";

/** Its polls get 429, and it must keep syncing in both directions. It needs a new `folder`. */
export async function syncDespiteRefusedPolls(
  old: Program,
  { node, folder }: { readonly node: NodeChild; readonly folder: string },
): Promise<void> {
  await using cleanup = new AsyncDisposableStack();
  const { cursor } = await node.json("/api/changes?prefix=quiet/");
  const query = new URLSearchParams({ prefix: "quiet/", wait: "50", cursor });
  const poll = `GET /api/changes?${query} HTTP/1.1\r\nHost: localhost\r\n` +
    `Authorization: Bearer ${testToken}\r\n\r\n`;
  for (let count = 0; count < openRequestsMax / 2; count++) {
    const raw = cleanup.adopt(await rawSocket(node.options.port), ({ socket }) => {
      socket.destroy();
    });
    raw.write(poll);
  }
  const polls = () => metricOf(node, 'skyring_open_requests{kind="poll"}');
  await until("the polls", async () => await polls() === openRequestsMax / 2);
  const refusals = () => metricOf(node, "skyring_budget_refusals_total");
  assert.equal(await refusals(), 0);
  await Deno.mkdir(folder);
  await using sync = new BusySync(old, { url: node.url, folder, name: "refused" });
  await until("a refused poll", async () => await refusals() > 0);
  await sync.goOn();
  await cleanup.disposeAsync();
  await sync.assertAllAt(node);
}
