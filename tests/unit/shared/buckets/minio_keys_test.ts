// The keys of a MinIO export: none gets a right that it did not have.

import assert from "node:assert/strict";
import * as v from "valibot";
import { keysOfMinio, minioExportShape } from "../../../../shared/buckets/minio_keys.ts";

const allow = (Action: string, resource: string, more = {}) => ({
  Effect: "Allow",
  Action: Action.split(" "),
  Resource: `arn:aws:s3:::${resource}`,
  ...more,
});

Deno.test("policies that read or write whole buckets become keys, and the others are named", () => {
  const statements = {
    all: [allow("s3:*", "*")],
    boss: [allow("s3:*", "*"), { Effect: "Allow", Action: ["admin:*"] }],
    reader: [allow("s3:GetObject", "*")],
    two: [allow("s3:*", "one/*"), allow("s3:Get* s3:PutObject s3:DeleteObject", "two/*")],
    appends: [allow("s3:GetObject s3:PutObject", "one/*")],
    folder: [allow("s3:*", "one/public/*")],
    letter: [allow("s3:*", "one/?")],
    mixed: [allow("s3:*", "one/*"), allow("s3:GetObject", "two/*")],
    office: [allow("s3:*", "*", { Condition: { IpAddress: {} } })],
    denied: [allow("s3:*", "*"), allow("s3:DeleteObject", "one/*", { Effect: "Deny" })],
  };
  const each = <Item>(make: (name: string, Statement: unknown) => Item) =>
    Object.fromEntries(Object.entries(statements).map(([name, one]) => [name, make(name, one)]));
  const account = (parent: string, more = {}) => ({
    parent,
    secretKey: "s",
    status: "on",
    ...more,
  });
  const user = { secretKey: "s", status: "enabled" };
  const found = v.parse(minioExportShape, {
    policies: each((_, Statement) => ({ Statement })),
    users: { ...each(() => user), member: user, off: { ...user, status: "disabled" } },
    user_mappings: { ...each((policy) => ({ policy })), off: { policy: "all" } },
    groups: { team: { members: ["member"], status: "enabled" } },
    group_mappings: { team: { policy: "two" } },
    svcaccts: {
      narrow: account("two", { sessionPolicy: { Statement: statements.reader } }),
      ofRoot: account("root", { sessionPolicy: { Statement: null } }),
      ofOff: account("off"),
      ofLdap: account("uid=x"),
    },
  });
  const keys = keysOfMinio(found, "root")
    .flatMap((key) => "why" in key ? [] : `${key.id} ${key.rights} ${key.buckets ?? "*"}`);
  assert.deepEqual(keys, [
    "all write *",
    "boss admin *",
    "reader read *",
    "two write one,two",
    "appends read one",
    "member write one,two",
    "narrow read one,two",
    "ofRoot admin *",
  ]);
});
