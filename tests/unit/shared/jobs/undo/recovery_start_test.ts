import assert from "node:assert/strict";
import { asCid } from "../../../../../shared/base/ids.ts";
import { startAfterOrdinaryWork } from "../../../../../shared/jobs/undo/recovery_start.ts";

type Finding = Parameters<typeof startAfterOrdinaryWork>[1]["findings"][number];

const cid = asCid("bafkreifzjut3te7nhyekklss27nh3k72ysco7y32koao5eei66wof36n5e");
const before = { cid, size: 11, replicas: 3 };
const finding = (evidence: Finding["evidence"], at: number, renamedTo?: string): Finding => (
  { evidence, change: { name: "a.dat", at, before, renamedTo } }
);
const firstUndone = (...earlier: Finding[]) =>
  startAfterOrdinaryWork(0, {
    findings: [...earlier, finding("encrypted", 90_000)],
    additions: [],
  }) + 1;

Deno.test("a recovery includes the deletions that begin an attack", () => {
  assert.equal(firstUndone(finding("deleted", 1_000), finding("deleted", 89_000)), 89_000);
  const wipe = Array.from({ length: 50 }, (_, index) => finding("deleted", 1_000 + index));
  assert.equal(firstUndone(finding("intact", 500), ...wipe), 1_000);
});

Deno.test("a recovery skips a renamed file of unknown format only if it is unchanged", () => {
  const rename = finding("opaque", 1_000, "b.dat");
  assert.equal(firstUndone(finding("intact", 500), rename), 1_000);
  assert.equal(firstUndone({ ...rename, hasSameContent: true }), 90_000);
});
