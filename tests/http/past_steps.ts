// Requests that the tests of past views and restores share.

import assert from "node:assert/strict";
import { until } from "../e2e/until.ts";
import { type Office, rename } from "./office.ts";
import type { Ask } from "./team.ts";
import { userRecords } from "../../server/engine/access/people/account_records.ts";

/** A time after all earlier changes, and before all later ones. */
export async function moment(): Promise<number> {
  const at = Date.now() + 1;
  await until("the clock to move", () => Date.now() > at, { everyMs: 1 });
  return at;
}

export async function put(ask: Ask, files: Record<string, string>): Promise<void> {
  for (const [name, body] of Object.entries(files)) {
    assert.ok((await ask(`PUT /api/files/${name}`, { body })).status < 300, name);
  }
}

export async function move(ask: Ask, from: string, to: string): Promise<void> {
  const { status, text } = await rename(ask, { from, to, confirm: true });
  assert.equal(status, 200, text);
  await moment();
}

export async function names(ask: Ask, path: string): Promise<string[]> {
  const { json, text } = await ask(`GET /api/${path}`);
  assert.ok(json.items, text);
  return json.items.map(({ name }: { name: string }) => name)
    .filter((name: string) => !name.endsWith("/")).sort();
}

export async function textOf(ask: Ask, name: string): Promise<string> {
  return (await ask(`GET /api/files/${name}`)).text;
}

export async function restore(ask: Ask, body: object): Promise<void> {
  const { status, json, text } = await ask("POST /api/undo", { body });
  assert.equal(status, 202, text);
  const job = async () => (await ask(`GET /api/jobs/${json.id}`)).json;
  await until("the restore", async () => (await job()).state !== "running", { everyMs: 5 });
  assert.equal((await job()).state, "done", JSON.stringify(await job()));
}

export async function share(
  ask: Ask,
  folder: string,
  user: string,
  access = "write",
): Promise<void> {
  const { status, text } = await ask("PUT /api/rights", { body: { folder, user, access } });
  assert.ok(status < 300, text);
}

/** Makes a user's permissions like those of 0.10.0, which have no time and show the whole past. */
export async function dropPermissionTimes({ ports: { own } }: Office, id: string): Promise<void> {
  await own.changeIfThere(userRecords, {
    id,
    edit: ({ user }) => ({
      user: { ...user, grants: user.grants.map(({ givenAt: _givenAt, ...grant }) => grant) },
    }),
  });
}
