// When a record may name a new form, which lets the collector delete the old one.

import assert from "node:assert/strict";
import { MiB } from "../../../../../shared/base/limits.ts";
import { noEntry } from "../../../../../shared/files/file_entry.ts";
import {
  converted,
  isFormWhole,
  targetOf,
} from "../../../../../shared/upkeep/policies/conversion.ts";
import { parseForm } from "../../../../../shared/upkeep/policies/form.ts";

const file = { cid: "content", size: 8 * MiB, blocks: 8, replicas: 3 };
const ruleOf = (policy: string, members = 6) => ({
  policy: parseForm(policy),
  now: 1,
  keptSince: 0,
  members,
});

Deno.test("a new form is complete only with all of its copies or shards", () => {
  const isWhole = (form: string, need: number, least: number, members = 6) =>
    isFormWhole(parseForm(form), { need, least, members });
  assert.deepEqual([isWhole("3", 1, 3), isWhole("3", 1, 2)], [true, false]);
  assert.equal(isWhole("3", 1, 2, 2), true, "two nodes cannot have more");
  assert.deepEqual([isWhole("4+2", 4, 3), isWhole("4+2", 4, 2)], [true, false]);
  assert.equal(isWhole("4+2", 1, 3), false, "the upload fell back to copies");
});

Deno.test("a record gets a form only for the content and the policy that it was stored for", () => {
  const needAfter = (cid: string, policy: string) =>
    converted({ ...noEntry, current: file }, { cid, to: parseForm("4+2"), rule: ruleOf(policy) })
      ?.current.need;
  assert.equal(needAfter("content", "4+2"), 4);
  assert.equal(needAfter("replaced", "4+2"), undefined);
  assert.equal(needAfter("content", "2+1"), undefined);
});

Deno.test("a locked version is not converted if the pool is too small to keep it as safe", () => {
  const locked = { ...file, legalHold: true };
  assert.deepEqual(targetOf(locked, ruleOf("4+1")), parseForm("4+2"));
  assert.equal(targetOf(locked, ruleOf("4+1", 5)), undefined);
});
