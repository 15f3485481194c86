// The precedence of settings saved in the dashboard.

import assert from "node:assert/strict";
import { resolveConfig } from "../../../../../../server/apps/launch/config.ts";
import { pathPlaces } from "../../../../../../server/platform/program/program.ts";
import { SavedSettings } from "../../../../../../server/apps/node/admin/saved_settings.ts";
import { createLog } from "../../../../../../server/platform/work/log.ts";
import { RecentLog } from "../../../../../../server/platform/work/recent_log.ts";
import { inFolder } from "../../../../../temp_folder.ts";
import { makeLiveSettings } from "../../../../../../server/apps/node/admin/node_settings.ts";

Deno.test("saved settings override skyring.json, but not a flag or a variable", () =>
  inFolder(async (folder) => {
    await Deno.writeTextFile(`${folder}/settings.json`, '{"away":"9s","grace":"9s","keep":"9s"}');
    const base = resolveConfig({
      ...pathPlaces(),
      home: folder,
      args: ["--away=1s"],
      environment: { SKYRING_GRACE: "2s" },
      readFile: () => '{"keep":"3s"}',
    });
    const output = createLog({ format: "text", level: "info", write() {}, now: Date.now });
    const settings = new SavedSettings(base, { folder, log: new RecentLog(() => output, "info") });
    const { awayMs, graceMs, keepMs } = settings.config();
    assert.deepEqual([awayMs, graceMs, keepMs], [1_000, 2_000, 9_000]);
    await assert.rejects(
      settings.save(
        { flag: "grace", value: "5s", isConfirmed: false },
        { live: makeLiveSettings(base) },
      ),
      /SKYRING_GRACE/,
    );
  }));
