import assert from "node:assert/strict";
import { keepHostName } from "../../../../../server/sync/computer/lasting_name.ts";

Deno.test("keepHostName() outlasts a change of network, but not a move to another Mac", () => {
  const home = Deno.makeTempDirSync();
  try {
    const nameAt = (name: string, ...adapters: string[]) => keepHostName(home, { name, adapters });
    assert.equal(nameAt("anna.local", "a"), "anna.local");
    assert.equal(nameAt("anna.fritz.box", "a", "b"), "anna.local");
    assert.equal(nameAt("hotel-17"), "anna.local");
    assert.equal(nameAt("ben.local", "c"), "ben.local");
  } finally {
    Deno.removeSync(home, { recursive: true });
  }
});
