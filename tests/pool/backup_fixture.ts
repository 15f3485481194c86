// What the tests of `backup` do with pools of real nodes.

import * as sdk from "../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { readdirSync } from "node:fs";
import { join } from "node:path";
import { sdkClient } from "./fetch_sdk.ts";
import { until } from "../e2e/until.ts";
import { asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import type { LocalPool } from "./local_pool.ts";
import { runVerb } from "./local_verbs.ts";
import { issueDerivedKey } from "../derived_keys.ts";

interface Key {
  readonly id: string;
  readonly secret: string;
}

/** All kinds of access to a pool whose secrets follow from its keys, or are sealed with them. */
export interface Access {
  readonly keys: readonly Key[];
  readonly link: string;
}

/** The first node of a pool, as its admin uses it. Relative paths start in `folder`. */
export function operate(pool: LocalPool, folder = pool.folder) {
  const { url } = pool.node(0);
  const ask = asking(url, { authorization: `Bearer ${testToken}` });
  const send = async (request: string, body?: string | object) => {
    const { status, text, json } = await ask(request, { body });
    assert.ok(status < 300, `${request}: ${text}`);
    return json;
  };
  return {
    url,
    send,
    /** The text of a file; undefined if there is none. */
    async read(name: string): Promise<string | undefined> {
      const { status, text } = await ask(`GET /api/files/${name}`);
      return status === 404 ? undefined : text;
    },
    /** Runs a command line that must end with this code. @returns what it wrote */
    async run(line: string, expected: number | number[] = 0): Promise<string> {
      const { code, text } = await runVerb(line.split(" "), { url, token: testToken, folder });
      assert.ok([expected].flat().includes(code), `${line} ends with ${code}\n${text}`);
      return text;
    },
  };
}

export type Operator = ReturnType<typeof operate>;

/** Makes a user in a group, three kinds of keys and a link, which all open `team/plan`. */
export async function giveAccess({ send }: Operator): Promise<Access> {
  await send("PUT /api/files/team/plan", "the plan");
  await send("POST /api/users", { name: "anna" });
  const grants = [{ folder: "team", access: "write" }];
  await send("PATCH /api/groups/office", { add: ["anna"], grants });
  const chosen = { id: "program", secret: "a-long-chosen-secret" };
  await send("POST /api/access", { ...chosen, rights: "read", buckets: ["team"] });
  const derived = await issueDerivedKey(send, { bucket: "team", rights: "read" });
  const annas = await send("POST /api/users/anna/keys", { label: "laptop" });
  const wish = { kind: "files", names: ["team/plan"], expires: Date.now() + 3_600_000 };
  const { url } = await send("POST /api/links", wish);
  return { keys: [chosen, derived, annas], link: new URL(url, "http://pool").pathname };
}

/** Checks that all of them work, with the secrets that they had. */
export async function assertAccess({ url }: Operator, { keys, link }: Access): Promise<void> {
  for (const key of keys) {
    const client = sdkClient({ ...key, endpoint: url });
    const { Body } = await client.send(new sdk.GetObjectCommand({ Bucket: "team", Key: "plan" }));
    assert.equal(await Body?.transformToString(), "the plan", key.id);
    client.destroy();
  }
  assert.equal(await (await fetch(`${url}${link}?download=1`)).text(), "the plan");
}

/** The paths of all files below a folder. */
export function filesIn(folder: string): string[] {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile()).map((entry) => join(entry.parentPath, entry.name));
}

/** Changes the byte in the middle of a file. */
export function flipByte(path: string): void {
  const bytes = Deno.readFileSync(path);
  Deno.writeFileSync(path, bytes.with(bytes.length >> 1, ~(bytes[bytes.length >> 1] ?? 0)));
}

/** The codes of the pool's problems with backups. */
export async function problemsOf({ send }: Operator): Promise<string[]> {
  // A node that has just started reports no other problem, so an empty list would prove nothing.
  const codes = await until("a complete health report", async () => {
    const codes: string[] = (await send("GET /api/health")).problems.map(({ code }) => code);
    return !codes.includes("starting") && codes;
  });
  return codes.filter((code) => code.startsWith("backup"));
}

/** Deletes a file so that the pool keeps nothing of it. */
export async function destroy({ send }: Operator, name: string): Promise<void> {
  await send(`DELETE /api/files/${name}`);
  await send("DELETE /api/trash");
}
