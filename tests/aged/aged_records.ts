// The contents of a pool after years of use. Files, trash, links and renames are generated as
// records, which is far faster than uploading them. Accounts are created through the API.
//
//   office/                         the group `staff` may write; anna is a member
//   office/dept N/year N/case N/    most files, 100 to a folder, with the trash, links and renames
//   office/scans/                   a tenth of the files, in one folder
//   office/small/                   11 files, whatever the size of the pool

import assert from "node:assert/strict";
import { createHash } from "node:crypto";
import { newLinkId } from "../../server/engine/access/links/link_grant.ts";
import type { LinkRecord } from "../../server/engine/access/links/link_records.ts";
import type { RenameRecord } from "../../server/engine/jobs/folders/rename_records.ts";
import { utf8Of } from "../../shared/base/bytes.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { chunkBytesDefault } from "../../shared/base/limits.ts";
import { cidOfDigest } from "../../shared/blocks/cid.ts";
import { type Encoded, encodeEntry, noEntry } from "../../shared/files/file_entry.ts";
import type { FileRecord } from "../../shared/files/file_record.ts";
import { linkFolder, renameFolder, valueHeader } from "../../shared/names/own_names.ts";
import { waitingSync } from "../http/computer_bench.ts";
import { type Ask, asking } from "../http/team.ts";

/** The size of a generated pool. Each user also gets two keys, a computer and a shared folder. */
export type Age = Readonly<Record<"files" | "deleted" | "links" | "renames" | "users", number>>;

/** A generated file record, with the single block that contains the file's content. */
export interface AgedRecord extends Encoded {
  readonly name: string;
  readonly changedAt: number;
  readonly cid: Cid;
  readonly content: Uint8Array;
}

export const password = "a password for tests";
export const dayMs = 86_400_000;
const folderFiles = 100;

/** The path of the generated file with this index, under `office/dept N/year N/case N/`. */
export function agedName(index: number): string {
  return `${caseFolder(Math.floor(index / folderFiles))}report ${index}.txt`;
}

/**
 * Generates the records. `makerId` is the id of anna, who created the links. A file contains its
 * name, padded to `fileBytes`.
 */
export function* agedRecords(
  age: Age,
  { now, replicas, makerId, fileBytes = 0 }: {
    now: number;
    replicas: number;
    makerId: string;
    fileBytes?: number;
  },
): Generator<AgedRecord> {
  const fileOf = (text: string): FileRecord => ({
    cid: cidOfDigest(createHash("sha256").update(text).digest(), "raw"),
    size: text.length,
    blocks: 1,
    chunkBytes: chunkBytesDefault,
    replicas,
    writer: "node-1",
  });
  const live = (name: string, changedAt: number, value?: object): AgedRecord => {
    const text = value ? "" : name.padEnd(fileBytes);
    const current = {
      ...fileOf(text),
      ...value && { headers: { [valueHeader]: JSON.stringify(value) } },
    };
    const encoded = encodeEntry({ ...noEntry, current });
    return { ...encoded, name, changedAt, cid: current.cid, content: utf8Of(text) };
  };
  const timeIn = (days: number, share: number) =>
    Math.round(now - dayMs * (1 + days * (1 - share)));
  const inTree = Math.floor(age.files * 0.9);
  const folderFor = (index: number) => caseFolder(index % Math.ceil(inTree / folderFiles));
  for (let index = 0; index < 11; index++) yield live(`office/small/${index}.txt`, timeIn(9, 0));
  for (let index = 0; index < age.files; index++) {
    const name = index < inTree ? agedName(index) : `office/scans/scan ${index}.txt`;
    yield live(name, timeIn(1_000, index / age.files));
  }
  for (let index = 0; index < age.deleted; index++) {
    const name = `${folderFor(index)}draft ${index}.txt`;
    const [gone, replacedAt] = [fileOf(name), timeIn(20, index / age.deleted)];
    const expiring = [{ ...gone, writtenAt: replacedAt - dayMs, replacedAt }];
    yield { ...live(name, replacedAt), ...encodeEntry({ ...noEntry, gone, expiring }) };
  }
  for (let index = 0; index < age.links; index++) {
    const [target, createdAt] = [agedName(index * 101 % inTree), timeIn(0, 0)];
    const folder = target.slice(0, target.lastIndexOf("/") + 1);
    const common = { folder, createdAt, maker: { id: makerId, name: "anna" } };
    const link: LinkRecord = index % 10 === 0
      ? {
        ...common,
        kind: "folder",
        subject: "folder",
        name: "",
        names: [folder],
        files: 0,
        bytes: 0,
      }
      : {
        ...common,
        kind: "files",
        subject: fileOf(target).cid,
        name: target.slice(folder.length),
        names: [target],
        files: 1,
        bytes: target.length,
      };
    yield live(linkFolder + newLinkId(now + 300 * dayMs + index * 1_000), createdAt, link);
  }
  for (let index = 0; index < age.renames; index++) {
    const [from, to] = [`${folderFor(index)}new ${index}/`, `${folderFor(index)}named ${index}/`];
    const movedAt = timeIn(20, index / age.renames);
    const rename: RenameRecord = {
      from,
      to,
      targetHeld: "nothing",
      begunAt: movedAt,
      movedAt,
      trashMovedUntil: movedAt,
    };
    const id = createHash("sha256").update(from).digest("hex").slice(0, 32);
    yield live(renameFolder + id, movedAt, rename);
  }
}

/** Creates the member anna, the admin boss, and their colleagues. @returns anna's id */
export async function addAccounts(admin: Ask, { users }: Age): Promise<string> {
  const send = async (request: string, body?: object, headers = {}) => {
    const { status, text, json } = await admin(request, body && { body, headers });
    assert.ok(status < 300, `${request}: ${text}`);
    return json;
  };
  await send("POST /api/users", { name: "anna", password, quota: 2 ** 36 });
  await send("POST /api/users", { name: "boss", password, role: "admin" });
  const grants = [{ folder: "office", access: "write" }];
  await send("PATCH /api/groups/staff", { add: ["anna"], grants });
  await send("PATCH /api/buckets/office", { quota: 2 ** 36 });
  for (let index = 0; index < users; index++) {
    const name = `user${index}`;
    const shared = { folder: `user${Math.max(0, index - 1)}/shared`, access: "read" };
    await send("POST /api/users", { name, grants: index === 0 ? grants : [shared] });
    const { secret } = await send(`POST /api/users/${name}/keys`, { label: "laptop" });
    await send("POST /api/syncs", waitingSync, { authorization: `Bearer ${secret}` });
    await send("POST /api/access", { bucket: name });
  }
  // Create a link as anna to learn her user ID, which the API exposes only in link records.
  const { secret } = await send("POST /api/users/anna/keys", { label: "laptop" });
  await admin("POST /api/links", {
    headers: { authorization: `Bearer ${secret}` },
    body: { kind: "folder", names: ["anna/"], expires: Date.now() + dayMs },
  });
  const { items } = await send("GET /api/records?limit=1000");
  const link = items.find(({ name }: { name?: string }) => name?.startsWith(linkFolder));
  return JSON.parse(link.headers[valueHeader]).maker.id;
}

/** Logs in as a browser does. */
export async function logIn(url: string, name: string): Promise<Ask> {
  const body = new URLSearchParams({ name, password });
  const { headers } = await asking(url)("POST /login", { body });
  const cookie = headers.getSetCookie().map((one) => one.split(";")[0]).join("; ");
  return asking(url, { cookie, "sec-fetch-site": "same-origin" });
}

function caseFolder(index: number): string {
  return `office/dept ${index % 9}/year ${2000 + Math.floor(index / 9) % 25}/case ${index}/`;
}
