// Every stored form of a key becomes a list of grants, and is written back as it was.

import assert from "node:assert/strict";
import { accessKeyFormat } from "../../../../shared/formats/records/access_key.ts";
import { userKeyFormat } from "../../../../shared/formats/records/user_key.ts";
import { upgradeDerivedKey } from "../../../../shared/formats/v0_11/derived_key.ts";
import { assertUpgrade } from "./upgrades.ts";

const all = ["list", "read", "create", "replace", "delete"];

Deno.test("an access key's buckets and grants become one list, and are stored as before", () => {
  const key = { isAdmin: false, sealed: ["a.b"] };
  const check = (stored, grants) =>
    assertUpgrade(accessKeyFormat, { ...key, ...stored }, { ...key, grants });
  check({ mayWrite: true }, [{ folder: "", access: "write" }]);
  check({ buckets: [], mayWrite: false }, []);
  check({ buckets: ["one", "two"], mayWrite: false }, [
    { folder: "one/", access: "read" },
    { folder: "two/", access: "read" },
  ]);
  check({ buckets: [], mayWrite: false, grants: [{ prefix: "l*/", actions: ["create"] }] }, [
    { folder: "l*/", access: "write", actions: ["create"], isPattern: true },
  ]);
});

Deno.test("a bucket's key that moves into a subfolder gets only that subfolder", () => {
  const grants = [{ folder: "one/sub/", access: "write" }] as const;
  assert.deepEqual(accessKeyFormat.toStored({ isAdmin: false, sealed: [], grants }), {
    buckets: [],
    mayWrite: false,
    grants: [{ prefix: "one/sub/", actions: all }],
    isAdmin: false,
    sealed: [],
  });
});

Deno.test("a user key's folder and grants become one list, and are stored as before", () => {
  const key = { id: "a", label: "b", access: "write", madeAt: 1, hash: "", sealed: [], later: 1 };
  const check = (stored, value) =>
    assertUpgrade(userKeyFormat, { ...key, ...stored }, { ...key, ...value });
  const plain = (folder: string) => ({ folder, access: "write" });
  check({}, {});
  check({ folder: "a*/" }, { grants: [plain("a*/")] });
  check(
    { grants: [{ prefix: "a/", actions: all }] },
    { grants: [{ ...plain("a/"), actions: all }] },
  );
  check(
    { grants: ["a/", "b/"].map((prefix) => ({ prefix, actions: all })), hadFolder: true },
    { grants: [plain("a/"), plain("b/")] },
  );
});

Deno.test("a derived key's ID limits it, whatever its record says", () => {
  const record = { isAdmin: true, keyMark: null };
  const { grants, isAdmin, expiresAt } = upgradeDerivedKey("r-z-abcdefgh-media", record);
  assert.deepEqual(
    [grants, isAdmin, expiresAt],
    [[{ folder: "media/", access: "read" }], false, 35_000],
  );
  assert.deepEqual(upgradeDerivedKey("rw-0-abcdefgh").grants, [{ folder: "", access: "write" }]);
  assert.deepEqual(upgradeDerivedKey("other", record).grants, []);
});
