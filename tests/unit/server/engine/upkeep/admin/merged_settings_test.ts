import assert from "node:assert/strict";
import { OwnRecords } from "../../../../../../server/engine/files/own/own_records.ts";
import { createPool } from "../../../../../../server/engine/files/pool_service.ts";
import { carryOverSettings } from "../../../../../../server/engine/upkeep/admin/merged_settings.ts";
import { settingRecords } from "../../../../../../shared/upkeep/admin/pool_settings.ts";
import { createPoolPorts } from "../../files/real_pool.ts";
import { storeUnchecked } from "../../../../../unchecked_records.ts";

Deno.test("carryOverSettings() keeps the former pool's retention, if it had files", async () => {
  const ports = createPoolPorts(Date.now);
  const pool = createPool({ ...ports, isOwn: true });
  const own = new OwnRecords(pool, ports);
  const live = { own: () => ({ value: 1, isPinned: false }) };
  async function carriedRetention(): Promise<number | undefined> {
    await carryOverSettings({ self: "n", live, own, hasSettings: false }, async function* (prefix) {
      const entries = ports.catalog.names("file", { prefix, after: undefined, limit: 10 });
      yield* entries.map(({ key: { name }, value }) => ({ name, value }));
    });
    return (await own.get(settingRecords, "n"))?.value["keep-versions"]?.value;
  }
  await own.change(settingRecords, { id: "old", edit: () => ({ "keep-versions": { value: 90 } }) });
  assert.equal(await carriedRetention(), undefined);
  await pool.push(new Blob(["a"]).stream(), { name: "a" });
  assert.equal(await carriedRetention(), 90);
  const edit = () => ({ "keep-versions": { value: "long" } });
  await storeUnchecked(own, { kind: settingRecords, id: "old", edit });
  assert.equal(await carriedRetention(), 3_650 * 86_400_000, "an unreadable period is ten years");
});
