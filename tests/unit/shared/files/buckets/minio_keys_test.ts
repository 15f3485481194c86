// The keys of a MinIO export: none reaches a file that it did not reach, and each that gets other
// rights is named. tests/soak/minio_keys_test.ts compares the answers with those of MinIO.

import assert from "node:assert/strict";
import { fc } from "../../../../property.ts";
import * as v from "valibot";
import { keysOfMinio, minioExportShape } from "../../../../../shared/files/buckets/minio_keys.ts";
import { fitsPattern } from "../../../../../shared/files/buckets/wildcard.ts";
import { asGrant } from "../../../../../shared/access/people/key_grants.ts";
import { may, stranger } from "../../../../../shared/access/people/rights.ts";

const user = { secretKey: "s", status: "enabled" };

function allow(actions: string, resource: string, more = {}) {
  const Action = actions.split(" ").map((action) => `s3:${action}`);
  return { Effect: "Allow", Action, Resource: `arn:aws:s3:::${resource}`, ...more };
}

function deny(actions: string, resource: string) {
  return allow(actions, resource, { Effect: "Deny" });
}

function account(parent: string, Statement: unknown = null) {
  return { parent, secretKey: "s", status: "on", sessionPolicy: { Statement } };
}

/** The outcome for a service account of the user `ann`. */
function outcomeOf(Statement: readonly object[], own?: readonly object[]) {
  const found = v.parse(minioExportShape, {
    policies: { mine: { Statement } },
    users: { ann: user },
    user_mappings: { ann: { policy: "mine" } },
    svcaccts: { job: account("ann", own) },
  });
  const [, outcome] = keysOfMinio(found, undefined);
  assert.ok(outcome !== undefined);
  return outcome;
}

const all = "list,read,create,replace,delete";
const onlyUp = { Condition: { StringLike: { "s3:prefix": ["up/", "up/*"] } } };

const cases: readonly (readonly [policy: object[], key: string, named?: RegExp])[] = [
  [[allow("*", "*")], "admin"],
  [[allow("GetObject ListBucket", "one/*")], "read one"],
  [[allow("GetObject PutObject DeleteObject ListBucket", "one/*")], "write one"],
  [[allow("GetObject", "*")], "write read:"],
  [[allow("GetObject PutObject ListBucket", "one/*")], "write list,read,create,replace:one/"],
  [[allow("*", "app-*")], `admin ${all}:app-*/`],
  [[allow("*", "home/${aws:username}/*")], "admin read,create,replace,delete:home/ann/"],
  [[allow("ListBucket", "one", onlyUp)], "write list:one/up/"],
  [
    [allow("*", "one/*"), allow("GetObject", "two/*")],
    `admin ${all}:one/ read:two/`,
  ],
  [
    [allow("*", "*"), deny("DeleteObject", "*")],
    "write list,read,create,replace:",
    /no longer .*s3:PutBucketPolicy/,
  ],
  [
    [allow("GetObject DeleteObject", "one/*"), deny("DeleteObjectVersion", "*")],
    "write read:one/",
    /no longer s3:DeleteObject on one\/\* \(a Deny/,
  ],
  [
    [allow("PutObject", "one/*"), deny("PutObjectTagging", "*")],
    "write create,replace:one/",
    /now also s3:PutObjectTagging/,
  ],
  [[allow("GetObject ListBucket", "*"), deny("ListBucket", "*-prod")], "write read:", /ListBucket/],
  [[allow("GetObject", "*-logs/*")], "write read:*-logs/", /spans a slash/],
  [[allow("GetObject", "one/*.jpg")], "none", /one\/\*\.jpg \(Skyring supports only prefix/],
  [[allow("GetObject", "one/file")], "none", /only prefix patterns/],
  [[allow("GetObject", "home/${jwt:sub}/*")], "none", /variable/],
  [[allow("*", "*", { Condition: { IpAddress: { "aws:SourceIp": [] } } })], "none", /SourceIp/],
];

Deno.test("keysOfMinio() gives each policy its grants, and names what they lack", () => {
  for (const [policy, expected, named = /^$/] of cases) {
    const outcome = outcomeOf(policy);
    const { rights = "none", buckets = [], grants = [] } = "key" in outcome ? outcome.key : {};
    const words = [rights, ...buckets, ...grants.map((one) => `${one.actions}:${one.prefix}`)];
    assert.equal(words.join(" "), expected, JSON.stringify(policy));
    assert.match("why" in outcome ? outcome.why : outcome.differences.join("\n"), named, expected);
  }
});

Deno.test("keysOfMinio() follows groups and the root user, and leaves out disabled keys", () => {
  const found = v.parse(minioExportShape, {
    policies: { one: { Statement: [allow("*", "one/*")] } },
    users: { member: user, off: { ...user, status: "disabled" } },
    user_mappings: { off: { policy: "one" } },
    groups: { team: { members: ["member"], status: "enabled" } },
    group_mappings: { team: { policy: "one" } },
    svcaccts: { ofRoot: account("root"), ofOff: account("off"), ofLdap: account("uid=x") },
  });
  const keys = keysOfMinio(found, "root")
    .map((one) => "why" in one ? one.id : `${one.key.id} ${one.key.rights} ${one.key.buckets}`);
  assert.deepEqual(keys, ["member admin one", "off", "ofRoot admin undefined", "ofOff", "ofLdap"]);
});

Deno.test("a key never reaches more files than before, and is named when it reaches fewer", () => {
  const buckets = ["app-a", "app-b", "a-logs", "one"];
  const names = buckets.flatMap((bucket) =>
    ["a", "a.jpg", "ab", "up/a", "up/in/a", "in/up/a", "b-logs/a"].map((key) => `${bucket}/${key}`)
  );
  const resource = fc.tuple(
    fc.constantFrom(...buckets, "*", "app-*", "*-logs", "app-?", "a*a"),
    fc.constantFrom("", "/*", "/*", "/up/*", "/up/in/*", "/a", "/a*", "/*.jpg"),
  ).map((parts) => parts.join(""));
  const statement = fc.record({
    make: fc.constantFrom(allow, allow, allow, deny),
    action: fc.constantFrom("*", "GetObject", "Put*", "DeleteObject"),
    resource,
  });
  const policy = fc.array(statement, { minLength: 1, maxLength: 4 });
  const pairs = [
    ["GetObject", "read"],
    ["PutObject", "create"],
    ["DeleteObject", "delete"],
  ] as const;
  fc.assert(
    fc.property(fc.array(policy, { minLength: 1, maxLength: 2 }), (policies) => {
      const [inherited = [], own] = policies.map((statements) =>
        statements.map(({ make, action, resource }) => make(action, resource))
      );
      const outcome = outcomeOf(inherited, own);
      if ("why" in outcome) return;
      const caller = { ...stranger, mayWrite: true, grants: outcome.grants.map(asGrant) };
      for (const name of names) {
        for (const [asked, action] of pairs) {
          const could = policies.every((statements) => {
            const fitting = statements.filter((one) =>
              fitsPattern(asked, one.action) && fitsPattern(name, one.resource)
            );
            return fitting.length > 0 && fitting.every(({ make }) => make === allow);
          });
          const isNamed: boolean = could && outcome.differences.length > 0;
          assert.ok(may(caller, action, name) === could || isNamed, `${asked} ${name}`);
        }
      }
    }),
    { numRuns: 1_000, seed: 1 },
  );
});
