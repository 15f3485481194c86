import assert from "node:assert/strict";
import { upgradeFreedFlags } from "../../../../server/sync/state_migrations.ts";
import { conditions, StateDatabase } from "../../../../server/sync/state_database.ts";
import { loadState } from "../../../../server/sync/sync_state.ts";

Deno.test("a file that 0.8.0 kept while freeing is tracked again, and a removed one is not", () => {
  using database = new StateDatabase(":memory:");
  const { synced, local } = database;
  for (const name of ["a/kept", "a/removed", "b/ignored"]) synced.set(name, { wasIgnored: true });
  for (const name of ["a/kept", "b/ignored"]) local.set(name, {});
  upgradeFreedFlags({ ...loadState(database), freed: ["a/"] });
  assert.deepEqual(synced.names(conditions.isTracked), ["a/kept"]);
  synced.set("a/removed", synced.get("a/removed"));
  assert.deepEqual(synced.get("a/removed"), { wasIgnored: true, isFreed: true });
});
