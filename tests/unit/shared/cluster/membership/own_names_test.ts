// Names of members, when several machines have the same one.

import assert from "node:assert/strict";
import { isNamed, withOwnNames } from "../../../../../shared/cluster/membership/netmap.ts";
import { node } from "../../../../http/app_fixture.ts";

Deno.test("withOwnNames() adds the end of the id only where machines share a name", () => {
  const rows = [
    ["12D3KooWaaaaaaaa", "pi"],
    ["12D3KooWbbbbbbbb", "pi"],
    ["12D3KooWcccccccc", "desk"],
  ]
    .map(([id = "", name = ""]) => ({ ...node, id, name }));
  const shown = withOwnNames(rows);
  assert.deepEqual(shown.map(({ name }) => name), ["pi-aaaaaaaa", "pi-bbbbbbbb", "desk"]);
  assert.deepEqual(shown.map((row) => isNamed(row, "pi")), [true, true, false]);
  assert.deepEqual(shown.map((row) => isNamed(row, "pi-bbbbbbbb")), [false, true, false]);
});
