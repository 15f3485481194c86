import assert from "node:assert/strict";
import fc from "fast-check";
import {
  accessLevels,
  type Caller,
  limitedBy,
  may,
  readableBelow,
  roles,
} from "../../../../shared/people/rights.ts";

const segments = fc.array(fc.constantFrom("a", "ab", "b", ".skyring"), { maxLength: 3 });
const folder = segments.map((parts) => parts.map((part) => `${part}/`).join(""));
const name = folder.map((prefix) => `${prefix}a`);
const access = fc.constantFrom(...accessLevels);
const caller: fc.Arbitrary<Caller> = fc.record({
  role: fc.constantFrom(...roles),
  grants: fc.array(fc.record({ folder, access }), { maxLength: 4 }),
  maySeed: fc.boolean(),
  mayWrite: fc.constant(true),
});

Deno.test("limitedBy() gives what both the user and the key allow", () => {
  const limits = fc.record({ access, folder: fc.option(folder, { nil: undefined }) });
  fc.assert(fc.property(caller, limits, access, name, (user, key, wanted, name) => {
    fc.pre(!name.startsWith(".skyring/"));
    const keyAllows = name.startsWith(key.folder ?? "") &&
      (wanted === "read" || key.access === "write");
    assert.equal(may(limitedBy(user, key), wanted, name), may(user, wanted, name) && keyAllows);
  }));
});

Deno.test("readableBelow() covers each readable name once, and no other", () => {
  fc.assert(fc.property(caller, folder, name, (user, prefix, name) => {
    fc.pre(!name.startsWith(".skyring/"));
    const covering = readableBelow(user, prefix).filter((one) => name.startsWith(one));
    assert.equal(covering.length, Number(name.startsWith(prefix) && may(user, "read", name)));
  }));
});

Deno.test("may() opens none of the pool's own records to a member with the whole pool", () => {
  const grants = [{ folder: "", access: "write" }] as const;
  const member = { role: "member", grants, maySeed: false, mayWrite: true } as const;
  assert.equal(may(member, "read", "a"), true);
  assert.equal(may(member, "read", ".skyring/access/a"), false);
});
