import assert from "node:assert/strict";
import { fc } from "../../../../property.ts";
import { asGrant, limitedBy } from "../../../../../shared/access/people/key_grants.ts";
import {
  accessLevels,
  actions,
  allowedBelow,
  type Caller,
  may,
  roles,
} from "../../../../../shared/access/people/rights.ts";

const segments = fc.array(fc.constantFrom("a", "ab", "b", ".skyring"), { maxLength: 3 });
const folder = segments.map((parts) => parts.map((part) => `${part}/`).join(""));
const name = folder.map((prefix) => `${prefix}a`);
const access = fc.constantFrom(...accessLevels);
const caller: fc.Arbitrary<Caller> = fc.record({
  kind: fc.constant("user" as const),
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
    const grants = key.folder === undefined ? undefined : [key];
    const limited = limitedBy(user, { access: key.access, grants });
    assert.equal(may(limited, wanted, name), may(user, wanted, name) && keyAllows);
  }));
});

const bucket = fc.constantFrom("a", "ab", "b", "a*", "*b", "*", "a*b", "*a*a*");
const keyGrant = fc.record({
  prefix: fc.oneof(
    fc.constant(""),
    fc.tuple(bucket, folder, fc.constantFrom("", "a")).map(([top, ...rest]) =>
      `${top}/${rest.join("")}`
    ),
  ),
  actions: fc.subarray([...actions], { minLength: 1 }),
});
const keyGrants = fc.array(keyGrant, { minLength: 1, maxLength: 3 });
const action = fc.constantFrom(...actions);
const runs = { numRuns: 3_000 };

Deno.test("limitedBy() gives what both the user and one of the key's grants allow", () => {
  fc.assert(
    fc.property(caller, keyGrants, action, name, (user, grants, wanted, name) => {
      fc.pre(!name.startsWith(".skyring/"));
      const keyAllows = grants.some(({ prefix, actions }) =>
        actions.includes(wanted) && new RegExp(`^${prefix.replaceAll("*", "[^/]*")}`).test(name)
      );
      const limited = limitedBy(user, { access: "write", grants: grants.map(asGrant) });
      assert.equal(may(limited, wanted, name), may(user, wanted, name) && keyAllows);
    }),
    runs,
  );
});

Deno.test("allowedBelow() covers each allowed name once, and no other", () => {
  const key = fc.option(keyGrants, { nil: undefined });
  fc.assert(
    fc.property(caller, key, action, folder, name, (user, grants, action, prefix, name) => {
      fc.pre(!name.startsWith(".skyring/"));
      const asker = limitedBy(user, { access: "write", grants: grants?.map(asGrant) });
      const covering = allowedBelow(asker, { action, prefix, topFolders: ["a/", "ab/", "b/"] })
        .filter((one) => name.startsWith(one));
      assert.equal(covering.length, Number(name.startsWith(prefix) && may(asker, action, name)));
    }),
    runs,
  );
});

Deno.test("may() opens none of the pool's own records to a member with the whole pool", () => {
  const grants = [{ folder: "", access: "write" }] as const;
  const member = { kind: "user", role: "member", grants, maySeed: false, mayWrite: true } as const;
  assert.equal(may(member, "read", "a"), true);
  assert.equal(may(member, "read", ".skyring/access/a"), false);
});
