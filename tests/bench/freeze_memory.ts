// `deno task bench --only freeze --files 100000`: how far a node's memory rises while it freezes
// one directory, beside a copy of that directory.

import assert from "node:assert/strict";
import { MiB } from "../../shared/base/limits.ts";
import { forEachConcurrent } from "../../server/platform/work/semaphore.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { testToken } from "../http/token_fetch.ts";
import { createFleet } from "./node_fleet.ts";
import { peakBytesOf, resetPeakOf, residentBytesOf } from "./process_meter.ts";
import type { Bench } from "./scenarios.ts";

const uploadsAtOnce = 256;

export async function freezeMemory(bench: Bench): Promise<void> {
  const { report, smallFiles } = bench;
  const fleet = createFleet(bench);
  try {
    const { url, pid } = await fleet.add();
    await fleet.untilReady(1);
    const { files, folders } = new SkyringClient(url, { token: testToken });
    const names = Array.from({ length: smallFiles }, (_, at) => `data/sample-${at}.csv`);
    await forEachConcurrent(names, uploadsAtOnce, async (name) => {
      await files.put(name, new TextEncoder().encode(name), { batch: true });
    });
    // The copy goes first, so that it fills the caches that both use.
    for (const verb of ["copy", "freeze"] as const) {
      const before = residentBytesOf(pid);
      resetPeakOf(pid);
      assert.equal((await folders[verb]("data", verb)).files, smallFiles);
      const rise = Math.round((peakBytesOf(pid) - before) / MiB);
      report.add(`memory rise to ${verb} ${smallFiles} files in one directory`, rise, "MiB");
    }
  } finally {
    await fleet.stop();
  }
}
