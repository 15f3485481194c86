// What old records lack is explicit in memory, and is still absent when they are written back.

import assert from "node:assert/strict";
import * as v from "valibot";
import { linkFormat } from "../../../../shared/formats/records/link.ts";
import { assertUpgrade } from "./upgrades.ts";
import { pendingCommandFormat } from "../../../../shared/formats/records/pending_command.ts";
import { holdFormat } from "../../../../shared/formats/v0_5/hold_record.ts";
import { folderRenameFormat } from "../../../../shared/formats/records/folder_rename.ts";
import { withoutStaleRefusal } from "../../../../shared/formats/v0_10/user_refusal.ts";
import { syncStateFormat } from "../../../../shared/formats/records/sync_state.ts";
import { commitState, loadState, settingsShape } from "../../../../server/sync/sync_state.ts";
import { StateDatabase } from "../../../../server/sync/state_database.ts";
import {
  arrangeShares,
  editShare,
  openView,
} from "../../../../server/sync/computer/share_folders.ts";
import { holdsOf } from "../../../../shared/jobs/undo/hold.ts";
import { tempFolder } from "../../../temp_folder.ts";

Deno.test("a link without file IDs or a key mark says so in memory only", () => {
  const link = { subject: "", name: "", folder: "", names: [], files: 1, bytes: 1, createdAt: 1 };
  const check = (stored, added) =>
    assertUpgrade(linkFormat, { ...link, ...stored }, { ...link, ...stored, ...added });
  check({ kind: "files" }, { keyMark: null, lacksFileIds: true });
  check({ kind: "files", versions: ["a"], keyMark: "b" }, { lacksFileIds: false });
  check({ kind: "files", fileId: "a" }, { keyMark: null, lacksFileIds: false });
  check({ kind: "folder" }, { keyMark: null, lacksFileIds: false });
});

Deno.test("a command without its times gets that of its audit entry, but no holder", () => {
  const entry = { at: 5, by: null, node: "n", action: "folder.unshare", subject: "", detail: "" };
  const old = { key: [], auditId: "a", entry, cleanup: [], claimedAt: 9 };
  const written = { ...old, begunAt: 5 };
  const value = { ...written, grant: { holderId: null, namedAt: 5 } };
  assertUpgrade(pendingCommandFormat, old, value, written);
  const current = { ...old, begunAt: 6, grant: { holderId: "b", namedAt: 7 } };
  assertUpgrade(pendingCommandFormat, current, current);
});

Deno.test("a command's codes come from its wording only if it has none", () => {
  const codesOf = (action: string, detail: string, codes = {}) => {
    const entry = { at: 5, by: null, node: "n", action, subject: "", detail };
    const stored = { key: [], auditId: "a", entry, cleanup: [], claimedAt: 9, ...codes };
    const { folderFate, removalCount } = pendingCommandFormat.upgrade(stored);
    return folderFate ?? removalCount;
  };
  assert.equal(codesOf("user.remove", "folder moved to the trash"), "trash");
  assert.equal(codesOf("user.remove", "folder kept"), "keep");
  assert.equal(
    codesOf("user.remove", "other words", { folderFate: "trash", codedFor: "a" }),
    "trash",
  );
  assert.equal(
    codesOf("user.remove", "folder kept", { folderFate: "trash", codedFor: "b" }),
    "keep",
  );
  assert.equal(codesOf("group.change", "anna removed, bob removed"), 2);
  assert.equal(codesOf("group.change", "carl added, bob removed"), 0);
  assert.equal(codesOf("group.change", "other words", { removalCount: 1, codedFor: "a" }), 1);
});

Deno.test("a mass change without a grade has none in its record either", () => {
  const counts = { files: 1, bytes: 1, replaced: 1, renamed: 0, deleted: 0 };
  const change = { since: 1, lastAt: 2, until: 3, undoneAt: null, by: null, ...counts };
  const hold = (first) => (
    { folder: "a/", acceptedAt: 0, changes: [first, { ...change, grade: "ordinary" }] }
  );
  assertUpgrade(holdFormat, hold(change), hold({ ...change, grade: null }));
});

Deno.test("a rename has only the flags that it has set itself", () => {
  const rename = { from: "a/", to: "b/", targetHeld: "nothing", begunAt: 5, movedAt: 6 };
  const flags = (begunAt: number, scopedAt: number) => (
    { ...rename, onlyTracesAt: begunAt, author: { name: "anna", begunAt }, scopedAt }
  );
  const unset = { ...rename, hasOnlyTraces: false, job: null, isScoped: false };
  assertUpgrade(folderRenameFormat, rename, unset);
  assertUpgrade(folderRenameFormat, flags(1, 2), unset, rename);
  const set = { ...rename, hasOnlyTraces: true, by: "anna", job: "j", isScoped: true };
  assertUpgrade(folderRenameFormat, { ...flags(5, 6), job: "j" }, set);
});

Deno.test("only a later login drops a user's refusal", () => {
  const refusals = [4, 5, 6].map((seenAt) =>
    withoutStaleRefusal({ refusedAt: 5, sso: { seenAt } })
  );
  assert.deepEqual(refusals.map(({ refusedAt }) => refusedAt), [5, 5, undefined]);
});

Deno.test("a sync state without a user differs from one of the admin token", () => {
  const format = syncStateFormat(
    v.pick(settingsShape, ["user", "folder", "excludes", "direction"]),
  );
  const absent = { user: null, folder: null, excludes: [], direction: "two-way" };
  assertUpgrade(format, {}, absent, { excludes: [] });
  const bound = { user: "", folder: "a", excludes: ["b"] };
  assertUpgrade(format, bound, { ...absent, ...bound });
  const oneWay = { ...bound, direction: "upload-only" };
  assertUpgrade(format, { ...oneWay, user: 'one-way:""' }, oneWay);
});

const later = { later: [1] };

Deno.test("a link keeps the unknown fields of its nested objects", () => {
  const place = { kind: "upload", subject: "", name: "", folder: "", names: [], keyMark: "a" };
  const counts = { files: 1, bytes: 1, createdAt: 1 };
  const link = {
    ...place,
    ...counts,
    unfinished: [{ id: "a", size: 1, at: 1, ...later }],
    pause: { at: 1, depth: 0, ...later },
    maker: { id: "1", name: "anna", ...later },
  };
  assertUpgrade(linkFormat, link, { ...link, lacksFileIds: false });
});

Deno.test("a hold keeps the unknown fields of its changes, but does not show them", () => {
  const counts = { files: 1, bytes: 1, replaced: 1, renamed: 0, deleted: 0, grade: "encrypted" };
  const change = { since: 1, lastAt: 2, until: 3, undoneAt: null, by: null, ...counts };
  const withheld = { folder: "a/b/", files: 2 };
  const hold = {
    folder: "a/",
    acceptedAt: 0,
    accepted: [{ by: null, at: 1, ...later }],
    changes: [{ ...change, withheld: { ...withheld, ...later }, ...later }],
  };
  assertUpgrade(holdFormat, hold, hold);
  const [{ id: _, ...shown }] = holdsOf(hold, 0);
  assert.deepEqual(shown, { ...change, withheld, folder: "a/" });
});

Deno.test("a sync state keeps unknown fields, and stores nothing that is only in memory", () => {
  using database = new StateDatabase(":memory:");
  const renames = [{ from: "a/", to: "b/", isCommitted: true, activeAt: 1, ...later }];
  const json = JSON.stringify({ pool: "a", cursor: "1", renames, ...later });
  database.settings.set("state", { json });
  commitState({ ...loadState(database), cursor: undefined, discarded: ["a"] });
  const stored = JSON.parse(database.settings.get("state").json);
  assert.deepEqual([stored.later, stored.renames, stored.cursor], [[1], renames, undefined]);
  const unknown = Object.keys(stored).filter((field) => !(field in settingsShape.entries));
  assert.deepEqual(unknown, ["later"]);
});

Deno.test("the state of sync --all keeps unknown fields", async () => {
  await using root = await tempFolder();
  const path = `${root.path}/.skyring-view`;
  const offer = { shares: ["team/"], writable: [], now: 1, moves: new Map() };
  openView(root.path, { user: { id: "1", name: "dora" }, resets: false });
  const { shares: [share], ...view } = arrangeShares(root.path, offer);
  const shares = [{ ...share, ...later }];
  Deno.writeTextFileSync(path, JSON.stringify({ ...view, shares, ...later }));
  editShare(root.path, share.id, () => ({ wasSuspended: true }));
  arrangeShares(root.path, offer);
  const stored = JSON.parse(Deno.readTextFileSync(path));
  const [{ later: kept, wasSuspended }] = stored.shares;
  assert.deepEqual([stored.later, kept, wasSuspended], [[1], [1], true]);
});
