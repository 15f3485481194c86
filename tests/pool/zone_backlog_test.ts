// A node in another zone fetches its missing copies, while the repair bandwidth limit is changed.

import assert from "node:assert/strict";
import { KiB, MiB } from "../../shared/base/limits.ts";
import { until } from "../e2e/until.ts";
import { LocalPool } from "./local_pool.ts";
import { simulatedTest } from "../sim/world/simulate.ts";
import { randomBytes } from "../../server/platform/work/random.ts";
import { stamped } from "../http/html_forms.ts";

simulatedTest(
  "the zone backlog is shown while repair is limited, and clears once the limit is removed",
  async () => {
    await using pool = await LocalPool.start({ nodes: 2 });
    const [office, home] = [pool.node(0), await pool.add(["--zone=home"])];
    await pool.settled();
    const text = async (path: string, init?: RequestInit) =>
      (await office.fetch(path, init)).text();
    const submit = (rate: string) =>
      text("/ui/forms/settings/repair", { method: "POST", body: stamped({ rate }) });
    const backlog = async () => (await office.json("/api/health")).zoneBacklog?.bytes;

    assert.match(await submit("5Mb"), /bits or bytes/);
    assert.match(await submit("1kB/s"), /the minimum is/);
    await submit("64KiB/s");
    await until("the limit at every node", async () => {
      return (await home.json("/api/repair/limit")).bytesPerSecond === 64 * KiB;
    });
    await home.stop();
    // At the 64 KiB/s repair limit, copying this file to the other zone would take over six
    // minutes.
    await office.json("/api/files/film", { method: "PUT", body: randomBytes(24 * MiB) });
    await home.start();
    const bytes = await until("a backlog", async () => await backlog() > 16 * MiB && backlog());
    assert.ok(bytes <= 24 * MiB);
    await until("the overview", async () => /MB is waiting to be copied/.test(await text("/")));
    await until("the metrics", async () => {
      const metrics = await text("/metrics");
      return /^skyring_zone_backlog_bytes [1-9]/m.test(metrics) &&
        /^skyring_peer_round_trip_seconds\{/m.test(metrics);
    });

    await office.json("/api/repair/limit", {
      method: "PUT",
      headers: { "content-type": "application/json" },
      body: JSON.stringify({ bytesPerSecond: null }),
    });
    await until("an empty backlog", async () => await backlog() === 0);
  },
);
