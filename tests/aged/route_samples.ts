// The requests with which scans_test.ts exercises the routes. GET routes need no entry: each one is
// requested with every query in `targets`. A route that changes something needs a sample here.
//
// `$name` is a variable. `$dir` is a new folder for each pass, `$new` is a new account name, and
// `$cid` is the CID of "x". A sample can save fields of its response as further variables.

import { waitingSync } from "../http/computer_bench.ts";
import { password } from "./aged_records.ts";

/**
 * A sample request, its body, and the variables to save from its JSON response. For routes that are
 * not part of the API, the body is sent as an HTML form.
 */
export type Sample = readonly [
  request: string,
  body?: string | object | undefined,
  saves?: Readonly<Record<string, string>>,
];

/** The queries for each GET route. A route ignores the parameters that it does not have. */
export const targets: Readonly<Record<string, string>> = {
  "without a query": "",
  "for a small folder": "name=office/small/&prefix=office/small/&folder=office/small/",
  "for a large folder": "name=office/&prefix=office/&folder=office/",
  "for a long folder": "name=office/scans/&prefix=office/scans/&folder=office/scans/",
  "for a file": "name=office/small/1.txt&key=k",
  "for the past": "name=office/small/1.txt&prefix=office/small/&folder=office/small/&at=$start",
  // Any two letters occur in generated IDs at some times, such as in a link's expiry in base 36.
  "for a search for short words": "q=q!&words=q!",
  "for a search": "q=small&words=small",
};

/** The values of path parameters in GET routes. */
export const pathValues: Readonly<Record<string, string>> = {
  "*": "office/small/1.txt",
  ":name": "anna",
  ":bucket": "office",
  ":cid": "$oldCid",
};

const put = (name: string): Sample => [`PUT /api/files/$dir/${name}`, "x"];
const file = (name: string) => ({ name: `$dir/${name}`, cid: "$cid" });
const picked = (name: string) => ({ folder: "$dir/", pick: `$dir/${name}` });
const expires = "$tomorrow";

const files: readonly Sample[] = [
  ["PUT /api/files/$dir/a", "x", { cid: "cid" }],
  ["PUT /api/files/$dir/a", "newer"],
  ...["info", "versions", "blocks"].map((view): Sample => [`GET /api/files/$dir/a?view=${view}`]),
  ["GET /ipfs/$oldCid"],
  ["GET /api/ring/lookup?key=$dir/a"],
  ["GET /api/blocks?state=wanted"],
  ["POST /ui/forms/file/restore", { ...file("a"), replicas: 1 }],
  ["PATCH /api/files/$dir/a", { replicas: 2 }],
  ["POST /ui/forms/file/copies", { name: "$dir/a", replicas: 1 }],
  ["POST /api/files", { names: ["$dir/a"] }],
  ["POST /api/uploads", '{"files":[{"name":"$dir/u","size":1}]}\nx'],
  ["POST /api/copy", { from: "$dir/a", to: "$dir/b" }],
  ["POST /api/moves", { from: "$dir/b", to: "$dir/c" }],
  ["POST /ui/forms/file/copy", { ...file("c"), as: "d" }],
  ["POST /ui/forms/file/rename", { ...file("d"), as: "e" }],
  ["POST /ui/forms/file/delete", file("e")],
  ["POST /ui/forms/files/text", { folder: "$dir/", name: "note.txt" }],
  put("t.txt"),
  ["POST /ui/forms/file/save", { ...file("t.txt"), text: "edited" }],
  ["POST /api/parts", { name: "$dir/p", size: 1 }, { id: "id" }],
  ["PATCH /api/parts/$id/1", "x"],
  ["PUT /api/parts/$id/1", "x"],
  ["GET /api/parts/$id"],
  ["POST /api/parts/$id", { parts: ["$cid"] }],
  ["POST /api/parts", { name: "$dir/q", size: 1 }, { id: "id" }],
  ["DELETE /api/parts/$id"],
  ["GET /api/changes", undefined, { cursor: "cursor" }],
  ["GET /api/changes?cursor=$cursor"],
];

const folders: readonly Sample[] = [
  put("f/a"),
  ["POST /ui/forms/files/folder", { folder: "$dir/", name: "into" }],
  ["POST /api/moves", { from: "$dir/f/", to: "$dir/g/" }],
  ["GET /ui/freeze?folder=$dir/g/"],
  ["POST /ui/forms/files/freeze", { folder: "$dir/g/", name: "$dir/cited" }],
  ["POST /api/freeze", { from: "$dir/g/", to: "$dir/frozen/" }],
  ["POST /ui/forms/links/publish", { folder: "$dir/frozen/" }],
  ["POST /api/copy", { from: "$dir/g/", to: "$dir/h/" }, { id: "job.id" }],
  ["GET /api/jobs/$id"],
  ["GET /ui/job?id=$id"],
  ["GET /ui/part/job?id=$id"],
  ["POST /ui/forms/files/pick-target", { ...picked("h/"), kind: "move" }],
  ["GET /ui/files/target?folder=$dir/&pick=$dir/h/"],
  put("r"),
  ["POST /ui/forms/files/rename", { ...picked("r"), as: "s" }],
  ["POST /ui/forms/files/share", { ...picked("s"), days: 1 }],
  ["DELETE /api/files/$dir/s"],
  ["POST /ui/forms/files/undo", { ...picked("s"), since: "$start" }],
  ["DELETE /api/files/$dir/s"],
  ["POST /ui/forms/trash/delete", { prefix: "$dir/", pick: "$dir/s" }],
  ["POST /ui/forms/files/move", { ...picked("h/"), into: "$dir/into/" }],
  ["POST /ui/forms/files/copy", { ...picked("g/"), into: "$dir/into/" }],
  ["POST /ui/forms/files/archive", picked("g/")],
  put("linked/a"),
  ["POST /api/links", { kind: "folder", names: ["$dir/linked/"], expires }],
  ["DELETE /api/folders?name=$dir/linked/&pause=1"],
  ["POST /api/attachments/resume?folder=$dir/linked/"],
  ["POST /api/attachments/pause?folder=$dir/linked/"],
  ["POST /ui/forms/files/paused", { folder: "$dir/linked/", choice: "revoke" }],
  ["POST /ui/forms/files/delete", picked("into/")],
  ["POST /ui/forms/trash/restore-as", { prefix: "$dir/into/g/", as: "again" }],
  ["POST /ui/forms/trash/restore", { prefix: "$dir/into/", pick: "$dir/into/g/" }],
  ["POST /ui/forms/trash/restore-all", { prefix: "$dir/into/" }],
  ["DELETE /api/folders?name=$dir/into/"],
  ["POST /api/trash/undo?prefix=$dir/into/g/&operation=other"],
  ["POST /api/trash?prefix=$dir/into/g/"],
  ["POST /ui/forms/trash/empty", { prefix: "$dir/into/" }],
  ["DELETE /api/files/$dir/u"],
  ["DELETE /api/trash?prefix=$dir/"],
  ["DELETE /api/attachments?folder=$dir/into/h/"],
  ["POST /ui/forms/files/detach", { folder: "$dir/into/h/" }],
  ["POST /api/undo", { folder: "office/small", at: "$start" }, { id: "id" }],
  ["GET /ui/undo-job?id=$id&folder=office/small/&at=$start"],
  ["GET /ui/part/undo-job?id=$id&folder=office/small/&at=$start"],
  ["POST /ui/forms/undo/restore", { folder: "office/small/", at: "$start" }],
  ["POST /api/undo", { folder: "office/scans", at: "$start" }],
  ["OPTIONS /"],
  ["PROPFIND /dav/office/small/"],
  ["MKCOL /dav/$dir/drive/"],
  ["PUT /dav/$dir/drive/a", "x"],
  ["MOVE /dav/$dir/drive/"],
  ["DELETE /dav/$dir/moved/"],
];

const links: readonly Sample[] = [
  ["POST /api/shares", { name: "$dir/t.txt", expires }, { url: "url", id: "id" }],
  ["POST /api/moves", { from: "$dir/t.txt", to: "$dir/renamed.txt" }],
  ["GET $url"],
  ["POST /api/links/find", { names: ["$dir/renamed.txt"] }],
  ["PATCH /api/links/$id", { expires }],
  ["POST /ui/forms/links/renew", { link: "$id", days: 2 }],
  ["DELETE /api/links/$id"],
  [
    "POST /api/links",
    { kind: "folder", names: ["$dir/"], crowd: true, expires },
    { url: "url", id: "id" },
  ],
  ["GET $url"],
  ["GET /ui/part/crowd?id=$id"],
  ["POST /api/links", { kind: "upload", names: ["$dir/"], bytesMax: 99, expires }, { url: "url" }],
  ["PUT /s/$grant/sent", "x"],
  ["POST /s/parts/$grant", { name: "parted", size: 1 }, { id: "id" }],
  ["PATCH /s/parts/$grant/$id/1", "x"],
  ["PUT /s/parts/$grant/$id/1", "x"],
  ["POST /s/parts/$grant/$id", { parts: ["$cid"] }],
  ["POST /s/parts/$grant", { name: "dropped", size: 1 }, { id: "id" }],
  ["DELETE /s/parts/$grant/$id"],
  ["POST /ui/forms/links/revoke-address", { link: "$url" }],
  ["POST /api/links", { kind: "folder", names: ["$dir/"], expires }, { id: "id" }],
  ["POST /ui/forms/links/revoke", { link: "$id" }],
  ["POST /ui/forms/links/create", { kind: "folder", name: "$dir/g/", days: 1 }],
  ["POST /ui/forms/file/share", { name: "$dir/a", days: 1 }],
  ["PUT /api/files/anna/$new/a", "x"],
  ["PUT /api/rights", { folder: "anna/$new/", user: "user1", access: "read" }],
  ["POST /ui/forms/sharing/grant", { folder: "anna/$new/", holder: "user:user1", access: "write" }],
  ["POST /ui/forms/sharing/revoke", { folder: "anna/$new/", holder: "user:user1" }],
  ["POST /ui/forms/space/purge", { folder: "anna/$new/" }],
  ["POST /ui/forms/space/uploads", { folder: "anna/" }],
];

const accounts: readonly Sample[] = [
  ["PATCH /api/me", { displayName: "$new" }],
  ["POST /ui/forms/account/name", { displayName: "$me" }],
  ["POST /ui/forms/user-keys/create", { label: "a", access: "read", days: 1 }],
  ["POST /ui/forms/user-keys/device", { label: "a" }],
  ["POST /api/device-logins", { computer: "a" }, { device: "deviceCode" }],
  ["POST /api/device-logins/poll", { deviceCode: "$device" }],
  ["GET /api/me", undefined, { owner: "id" }],
  ["POST /api/syncs", {
    ...waitingSync,
    details: { ...waitingSync.details, settings: { isPaused: false, rate: 0, applied: [] } },
  }],
  ["GET /api/syncs/b?all=1"],
  ["GET /ui/computer?name=$owner.b"],
  ["GET /ui/part/computer?name=$owner.b"],
  ["POST /ui/forms/computers/answer", { name: "$owner.b", question: "1", choice: "delete" }],
  ["POST /ui/forms/computers/pause", { name: "$owner.b", action: "pause" }],
  ["POST /ui/forms/computers/rate", { name: "$owner.b", rate: "1MB/s" }],
  ["POST /ui/forms/computers/folder", { name: "$owner.b", folder: "office/", action: "select" }],
  ["POST /ui/forms/computers/remove", { name: "none" }],
  ...["DELETE /api/users/$me/keys/$id", "POST /ui/forms/user-keys/revoke"]
    .flatMap((
      request,
    ): Sample[] => [
      ["POST /api/users/$me/keys", { label: "a" }, { id: "id" }],
      [request, {
        name: "$me",
        id: "$id",
      }],
    ]),
  ...["DELETE /api/access/$id", "POST /ui/forms/access-keys/revoke"]
    .flatMap((
      request,
    ): Sample[] => [
      ["POST /api/access", { bucket: "office" }, { id: "id" }],
      [request, {
        id: "$id",
      }],
    ]),
  ["POST /ui/forms/access-keys/create", { rights: "read", bucket: "anna", days: 1 }],
  ["POST /api/users", { name: "$new" }],
  ["PATCH /api/users/$new", { maySeed: true }],
  ["POST /api/users/$new/invitation", undefined, { url: "url" }],
  ["GET $url"],
  ["POST $url", { password, again: password }],
  ["GET /api/users/$new/logins", undefined, { id: "items.0.id" }],
  ["DELETE /api/users/$new/logins/$id"],
  ["DELETE /api/users/$new/logins"],
  ["POST /ui/forms/users/suspend", { name: "$new" }],
  ["POST /ui/forms/users/reinstate", { name: "$new" }],
  ["PATCH /api/login-policy", { secondFactor: "optional" }],
  ["POST /ui/forms/logins/policy", { secondFactor: "optional" }],
  ["POST /ui/forms/users/invite", { name: "$new" }],
  ["POST /ui/forms/users/change", { name: "$new", role: "member" }],
  ["POST /ui/forms/permissions/grant", {
    kind: "user",
    name: "$new",
    folder: "$dir/g/",
    access: "read",
  }],
  ["GET /ui/person?name=$new"],
  ["PATCH /api/groups/$new", { add: ["$new"] }],
  ["GET /ui/group?name=$new"],
  ["POST /ui/forms/groups/members", { name: "$new", member: "user1" }],
  ["POST /ui/forms/permissions/grant", {
    kind: "group",
    name: "$new",
    folder: "$dir/g/",
    access: "read",
  }],
  ["POST /ui/forms/permissions/revoke", { kind: "group", name: "$new", folder: "$dir/g/" }],
  ["DELETE /api/groups/$new"],
  ["POST /ui/forms/groups/create", { group: "$new" }],
  ["POST /ui/forms/groups/delete", { name: "$new" }],
  ["DELETE /api/users/$new?folder=keep"],
  ["POST /ui/forms/users/create", { name: "$new-b", role: "member" }],
  ["POST /ui/forms/users/remove", { name: "$new-b", folder: "keep" }],
  ["PUT /api/sharing", { isOn: true }],
  ["POST /ui/forms/sharing/switch", { sharing: "on" }],
  ["POST /api/callers", {}],
  ["POST /api/logins"],
  ["POST /api/syncs", { id: "a", computer: "a", folder: "office", isContinuous: true, failed: 0 }],
  ["POST /login", { name: "$me", password }],
];

const buckets: readonly Sample[] = [
  ["PUT /api/buckets/$new-kept", { versioning: "Enabled" }],
  ["PUT /api/files/$new-kept/a", "x"],
  ["GET /api/versions?name=$new-kept/a", undefined, { id: "items.0.id" }],
  ["POST /api/versions?name=$new-kept/a&id=$id"],
  ["POST /ui/forms/file/restore-kept", { name: "$new-kept/a", id: "$id" }],
  ["POST /ui/forms/buckets/save", { name: "$new-kept", quota: "5GB" }],
  ["POST /ui/forms/buckets/lock", { name: "$new-kept", mode: "", sure: 1 }],
  ["POST /ui/forms/file/unlock-kept", { name: "$new-kept/a", id: "$id" }],
  ["PATCH /api/versions?name=$new-kept/a&id=$id", { legalHold: false }],
  ["DELETE /api/versions?name=$new-kept/a&id=$id"],
  ["GET /api/versions?name=$new-kept/a", undefined, { id: "items.0.id" }],
  ["POST /ui/forms/file/delete-kept", { name: "$new-kept/a", id: "$id" }],
  ["PATCH /api/buckets/office", { quota: 2 ** 37 }],
  ["GET /ui/buckets?name=office"],
  ["POST /ui/forms/buckets/create", { name: "$new-empty" }],
  ["DELETE /api/buckets/$new-empty"],
];

/** All sample requests. They run in this order, once as a member and once as an admin. */
export const samples: readonly Sample[] = [...files, ...folders, ...links, ...accounts, ...buckets];

/** Sample S3 requests, which are signed with the test user's key. */
export const s3Samples: readonly string[] = [
  "GET /",
  "HEAD /office",
  "GET /office?list-type=2&max-keys=100",
  "GET /office?list-type=2&delimiter=/",
  "GET /office?versions&delimiter=/",
  "GET /office?uploads",
  "PUT /$dir/object",
  "GET /$dir/object",
  "POST /$dir/object?uploads",
  "DELETE /$dir/object",
];

/** Patterns of the routes that the test need not measure, keyed by the reason for the exemption. */
export const unmeasured: Readonly<Record<string, RegExp>> = {
  "needs a CA, and reads only the records of certificates": /^POST \/api\/certificates\/actions$/,
  "accepts only the admin token, and reads two records by name": /^POST \/api\/certificates$/,
  "the fixture fakes the management of nodes":
    /\/(nodes?|voters|workers|heal|collect|maintenance|cluster|tab|token|invites?|health|jobs?)\b/,
  "the fixture has no node that could save switches or a secret":
    /^POST \/ui\/forms\/network\/|\/ui\/part\/network$/,
  "the fixture fakes the pool's settings": /\/api\/settings\b|\/forms\/settings\//,
  "the fixture's jobs end at once": /\/cancel-job$/,
  "the fixture fakes revocations": /\/revocation\b|\/ui\/revoke$/,
  "the fixture fakes this store": /\/(policies|sets?|kv|entries|backup)\b|\/ui\/key\b/,
  "it changes every user, and would revoke the sessions of this test": /^DELETE \/api\/logins$/,
  "it is a measured key creation, with one short-lived record": /\/forms\/connect\//,
  "it reads no records": /\/(static|client|package|ipns|theme|help|login\.js|worker\.js)\b/,
  "it reads and writes one internal record by its name":
    /\/(address|backups|records|repair|password|logout|logins\/end|\w+-factor)\b/,
  "it reads only the records of edge keys": /\/edge\b/,
  "it is a measured upload in another encoding": /\/(imports|cars|upload)$|^POST \/s\/\*/,
  "it needs a hold, which the pool does not have":
    /^DELETE \/api\/holds|\/undo\/(accept|dismiss|revoke|recover)/,
  "its purpose is to read everything": /^POST \/api\/index\//,
  "it needs an identity provider or a webhook": /\/(sso|notify)\b/,
};
