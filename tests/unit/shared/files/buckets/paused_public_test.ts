import assert from "node:assert/strict";
import { withPublicPause } from "../../../../../shared/files/buckets/paused_public.ts";
import { allows } from "../../../../../shared/files/buckets/policy.ts";
import {
  grantsOf,
  publicVerbsByFolder,
} from "../../../../../shared/files/buckets/public_access.ts";
import { featuresOfOwnRecord } from "../../../../../shared/files/record_features.ts";
import { valueHeader } from "../../../../../shared/names/own_names.ts";

const bucket = "site";
const arn = (name: string) => `arn:aws:s3:::${name}`;
const allow = (Action: string[], names: string[], Condition?: object) => (
  { Effect: "Allow", Principal: "*", Action, Resource: names.map(arn), Condition }
);
const statements = [
  allow(["s3:GetBucketLocation"], ["site"]),
  allow(["s3:GetObject"], ["site/a/*", "site/b/*.jpg"]),
  allow(["s3:GetObject", "s3:PutObject"], ["site/a/in/*"]),
  allow(["s3:ListBucket"], ["site"], { StringLike: { "s3:prefix": ["a/*", "b/*"] } }),
  allow(["s3:Get*", "s3:ListBucket"], ["site*"]),
  { ...allow(["s3:DeleteObject"], []), Resource: "*" },
];
const attempts = ["GetObject", "PutObject", "DeleteObject", "ListBucket"].flatMap((action) =>
  ["x", "a/x", "a/in/x", "b/x", "b/x.jpg"].map((key) => ({ action, bucket, key }))
);

const allowedBy = (settings) => attempts.filter((one) => allows(grantsOf(settings, bucket), one));
const foldersOf = (settings) => [...publicVerbsByFolder(settings, bucket).keys()].sort();
const edited = (settings, folder: string, pause?: object) => (
  { ...settings, ...withPublicPause(settings, { bucket, folder, edit: () => pause }) }
);

Deno.test("withPublicPause() closes one folder at a time, and resumes exactly what it paused", () => {
  for (let chosen = 1; chosen < 2 ** statements.length; chosen++) {
    const Statement = statements.filter((_, at) => chosen >> at & 1);
    const acl = chosen % 3 === 0 ? "public-read" : undefined;
    const open = { policy: JSON.stringify({ Statement }), acl };
    const folders = foldersOf(open);
    let settings = open;
    for (const [at, folder] of folders.entries()) {
      settings = edited(settings, folder, { at: 1, depth: 0 });
      assert.deepEqual(foldersOf(settings), folders.slice(at + 1), open.policy);
    }
    assert.deepEqual(allowedBy(settings), []);
    for (const folder of folders) settings = edited(settings, folder);
    assert.deepEqual([allowedBy(settings), settings.pausedPublic], [allowedBy(open), undefined]);
  }
});

Deno.test("a record with paused keys or public access needs the feature, also from a backup", () => {
  const needs = (value: object) =>
    featuresOfOwnRecord(".skyring/access/key", { [valueHeader]: JSON.stringify(value) });
  assert.deepEqual(needs({ pausedFolders: [] }), ["deletion-pauses"]);
  assert.deepEqual(needs({ quota: 1, pausedPublic: [] }), ["deletion-pauses"]);
  assert.deepEqual(needs({ label: '{"pausedFolders":' }), []);
});
