import assert from "node:assert/strict";
import { emptyCid } from "../../../../shared/files/timeline.ts";
import {
  depthIn,
  frozenRootOf,
  headersOfLabel,
  labelOf,
  markerLabelOf,
} from "../../../../shared/files/frozen.ts";

Deno.test("labelOf() reads what headersOfLabel() wrote", () => {
  const content = { cid: emptyCid, files: 3, bytes: 17 };
  for (const label of [{ id: "a", depth: 2 }, { id: "a", depth: 0, content }]) {
    const file = { headers: headersOfLabel(label) };
    assert.deepEqual(labelOf(file), label);
    assert.deepEqual(markerLabelOf(file), label.depth === 0 ? label : undefined);
  }
  assert.equal(labelOf({ headers: { "content-type": "text/csv" } }), undefined);
});

Deno.test("frozenRootOf() finds the data set's folder from a name and its depth", () => {
  for (const name of ["a/set/", "a/set/x", "a/set/x/", "a/set/x/y.csv"]) {
    assert.equal(frozenRootOf(name, { depth: depthIn("a/set/", name) }), "a/set/");
  }
});
