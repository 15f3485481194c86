// What the admin sees of the real pool: its files, their versions, and all rights and settings.

import { filePath } from "./step.ts";
import type { Visitor } from "./visitor.ts";

interface Row {
  readonly name: string;
  readonly cid: string | null;
  readonly size: number;
}

/** The lists of all names, without the marks of folders. */
export interface Survey {
  readonly files: readonly (Row & { readonly id: string; readonly modifiedAt: number })[];
  readonly trash: readonly Row[];
  readonly kept: readonly (Row & { readonly id: string })[];
  /** Keys and links, so that a refused request is seen to make and end none. */
  readonly credentials: readonly { readonly id: string }[];
}

/** The id of the content that has a CID; "" for an empty one. */
export async function contentIn(admin: Visitor, cid: string): Promise<string> {
  const { contents } = admin.stage;
  const known = contents.get(cid);
  if (known !== undefined) return known;
  const { ok, status, text } = await admin.api("GET", `/ipfs/${cid}`);
  if (!ok) throw new Error(`Cannot read ${cid}: ${status} ${text}`);
  contents.set(cid, text.trim());
  return text.trim();
}

/** `known` saves the requests for keys and links after a step that cannot have changed them. */
export async function surveyFiles(admin: Visitor, known?: Survey["credentials"]): Promise<Survey> {
  return {
    credentials: known ?? await surveyCredentials(admin),
    files: await listFiles(admin),
    trash: await listFiles(admin, "/api/trash"),
    kept: await listFiles(admin, "/api/versions"),
  };
}

/** One listing of the whole pool, without folder markers. It settles no interrupted rename. */
export async function listFiles(admin: Visitor, path = "/api/files"): Promise<Survey["files"]> {
  const items: Survey["files"] = (await admin.get(`${path}?prefix=&limit=1000`)).items;
  return items.filter(({ name }) => !name.endsWith("/"))
    .map(({ name, cid, id, size, modifiedAt }) => ({ name, cid, id, size, modifiedAt }));
}

async function surveyCredentials(admin: Visitor): Promise<Survey["credentials"]> {
  const items = async (path: string) => (await admin.get(`/api/${path}`)).items;
  const keys = (await items("users")).map(({ name }: Row) => `users/${name}/keys`);
  const lists = await Promise.all(["links", "access", ...keys].map(items));
  return lists.flat().map(({ id }) => ({ id }));
}

/** The ids of the contents of some rows. */
export async function contentsIn(admin: Visitor, rows: readonly Row[]): Promise<string[]> {
  const ids: string[] = [];
  for (const { cid } of rows) if (cid !== null) ids.push(await contentIn(admin, cid));
  return ids;
}

/** The earlier versions of a name, and those of its files that are in the trash. */
export async function earlierOf(
  admin: Visitor,
  name: string,
): Promise<(Row & { readonly replacedAt: number })[]> {
  const { items = [], deleted = [] } = await admin.get(filePath(name, { view: "versions" })) ?? {};
  return [...items, ...deleted];
}

/** The newest entries of the audit log. */
export async function surveyAudit(admin: Visitor): Promise<Record<string, unknown>[]> {
  return (await admin.get("/api/audit?limit=100")).items;
}

/** All rights and settings, one a line, as `settingsOf()` has them for the model. */
export async function surveySettings(admin: Visitor): Promise<string[]> {
  const items = async (path: string) => (await admin.get(`/api/${path}`)).items;
  const lines: string[] = [];
  for (
    const { name, grants, members = [] } of [...await items("users"), ...await items("groups")]
  ) {
    lines.push(`${name} exists`, ...members.map((member: string) => `${member} is in ${name}`));
    for (const { folder, access, isPaused } of grants) {
      if (!isPaused) lines.push(`${name} may ${access} ${folder}`);
    }
  }
  for (const { name, versioning, lock, quota, expireDays, ...more } of await items("buckets")) {
    const lockDays = lock?.retention?.days;
    const settings = { versioning, lockDays, quota, expireDays, isPublic: more.public !== "none" };
    lines.push(...bucketLines(`${name}/`, settings));
  }
  for (const { folder, need, replicas } of await items("policies")) {
    lines.push(`${folder} is stored as ${need > 1 ? `${need}+${replicas - 1}` : replicas}`);
  }
  return lines;
}

export function bucketLines(top: string, settings: object): string[] {
  return Object.entries(settings).filter(([, value]) => value)
    .map(([name, value]) => `${top} has ${name} ${value}`);
}
