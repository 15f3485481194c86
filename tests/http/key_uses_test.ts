import assert from "node:assert/strict";
import { until } from "../e2e/until.ts";
import { keyUseRecords } from "../../server/engine/access/people/account_records.ts";
import { createFixture, now, testAccounts } from "./app_fixture.ts";

Deno.test("a key's later uses stay in memory until the disks are awake", async () => {
  const { own } = createFixture().services;
  let at = now;
  const accounts = testAccounts({ own, now: () => at });
  const stored = async () => (await own.peek(keyUseRecords, "k"))?.value.at;
  accounts.noteUse("k");
  await until("the first use", stored);
  at += 3_600_000;
  accounts.noteUse("k");
  assert.deepEqual([await accounts.usedAt("k"), await stored()], [at, now]);
  await accounts.storeUses();
  assert.equal(await stored(), at);
  // Storing opens the maintenance window, which must then close again.
  at++;
  accounts.noteUse("k");
  await accounts.storeUses();
  assert.equal(await stored(), at - 1);
});
