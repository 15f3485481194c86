import assert from "node:assert/strict";
import { RequestMemory } from "../../../../../server/api/http/request_memory.ts";
import { createEdgeServer } from "../../../../../server/apps/edge/edge_server.ts";
import { createPublicService } from "../../../../../server/apps/edge/edge_service.ts";
import { FrequentBlocks } from "../../../../../server/apps/edge/frequent_blocks.ts";
import type { Config } from "../../../../../server/apps/launch/config.ts";
import { budgetLimitsOf } from "../../../../../shared/access/memory/request_shares.ts";
import { MiB } from "../../../../../shared/base/limits.ts";
import { until } from "../../../../e2e/until.ts";
import { shareFile } from "../../../../edge/shared_file.ts";
import { rawSocket } from "../../../../http/socket.ts";
import { asking, withTeam } from "../../../../http/team.ts";
import { unreadLog as log } from "../../../../http/test_logs.ts";

Deno.test("an edge node's stalled downloads stay within its memory budget", () =>
  withTeam(async ({ endpoint }) => {
    const { url } = await shareFile(endpoint, { size: 24 * MiB });
    const config = { host: "127.0.0.1", allowHosts: [] } as Partial<Config> as Config;
    const store = new FrequentBlocks(MiB);
    const service = createPublicService({ config, port: 0, nodes: [endpoint], store, log });
    const { clients, pages } = budgetLimitsOf(0);
    const memory = new RequestMemory({
      pages,
      clients: { ...clients, bytes: 4 * MiB, waitingMax: 0 },
    });
    const edge = createEdgeServer(service, { host: "127.0.0.1", port: 0, log, memory });
    const port = await edge.start();
    const stalled = await rawSocket(port);
    try {
      stalled.write(`GET ${url} HTTP/1.1\r\nHost: localhost\r\n\r\n`);
      await stalled.until(/200 OK/);
      stalled.socket.pause();
      const { status, headers } = await asking(`http://127.0.0.1:${port}`)(`GET ${url}`);
      assert.deepEqual([status, headers.get("retry-after")], [429, "2"]);
      stalled.socket.destroy();
      await until("the share is free", () => memory.lanes.clients.heldBytes === 0);
    } finally {
      stalled.socket.destroy();
      await edge.stop();
    }
  }));
