import assert from "node:assert/strict";
import { isLostValue, judgeCopy } from "../../../../shared/names/record_copies.ts";

const start = (round: number, n: number) => ({
  version: [1, round, "a", 1],
  n,
  stamp: [1_000 + n, 0],
  deleted: false,
});

Deno.test("isLostValue() refuses the previous version, even if a flipped bit has produced it", () => {
  const [previous, lost] = [start(4, 1), start(5, 2)];
  const flipped = { ...lost, version: previous.version };
  assert.ok(!isLostValue(previous, { accepted: lost.version, start: flipped }));
  assert.ok(isLostValue(lost, { accepted: lost.version, start: undefined }));
  // A read has accepted the value again, under a later ballot.
  assert.ok(isLostValue(lost, { accepted: [2, 9, "b", 1], start: { ...lost, n: 3 } }));
  assert.ok(!isLostValue(lost, { accepted: [2, 9, "b", 1], start: undefined }));
});

Deno.test("judgeCopy() counts only copies of the same change that have the differing part", () => {
  const own = { version: "5", moment: "2", head: 1, content: 1 };
  const [bare, other] = [{ ...own, content: null }, { ...own, content: 2 }];
  assert.equal(judgeCopy(own, [{ version: "6", moment: "3", head: 2, content: 2 }]), "confirmed");
  assert.equal(judgeCopy(own, [own, other]), "confirmed");
  assert.equal(judgeCopy(own, [bare, other]), "disputed");
  assert.equal(judgeCopy(own, [bare, bare, bare, other, other]), "outvoted");
  assert.equal(judgeCopy({ ...own, version: "4", head: 3 }, [own, own]), "outvoted");
});
