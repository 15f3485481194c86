// Who is let in: every route and every operation of S3, with every kind of credential. The table in
// tests/golden/ is a promise to programs. SKYRING_UPDATE_GOLDEN=1 writes it anew.

import * as sdk from "../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { operations } from "../../server/api/s3/operations.ts";
import { readToken, rootKey } from "./s3_server.ts";
import { asking, type Team, withTeam } from "./team.ts";
import { testToken } from "./token_fetch.ts";

const golden = new URL("../golden/rights_table.txt", import.meta.url);
const password = "a long password";

/** From the weakest to the strongest, so that no request spoils those after it. */
async function people({ endpoint, admin, stranger, add, keyOf }: Team) {
  const loggedIn = async (fields: Record<string, string>) => {
    const { headers } = await stranger("POST /login", { body: new URLSearchParams(fields) });
    const cookie = headers.getSetCookie().map((one) => one.split(";")[0]).join("; ");
    return asking(endpoint, { cookie, "sec-fetch-site": "same-origin" });
  };
  const [anna, boss] = [await add("anna", { password }), await add("boss", { role: "admin" })];
  const keys = {
    "other-member": await add("bob"),
    seeder: await add("sam", { maySeed: true }),
    reader: await add("rita", { grants: [{ folder: "anna", access: "read" }] }),
    "read-key": await keyOf("anna", { access: "read" }),
    "folder-key": await keyOf("anna", { folder: "anna/sub" }),
    member: anna,
    "admin-read-key": await keyOf("boss", { access: "read" }),
    "admin-folder-key": await keyOf("boss", { folder: "anna" }),
    admin: boss,
  };
  const others = {
    stranger,
    "read-token": asking(endpoint, { authorization: `Bearer ${readToken}` }),
    "member-login": await loggedIn({ name: "anna", password }),
  };
  const tokens = { "token-login": await loggedIn({ token: testToken }), token: admin };
  return { keys, all: { ...others, ...keys, ...tokens } };
}

const shown = (status: number) => status === 401 || status === 403 ? String(status) : "in";

async function routeRows(team: Team, all: Awaited<ReturnType<typeof people>>["all"]) {
  const rows = new Map([["route", Object.keys(all).join(" ")]]);
  const routes = team.app.routes.flatMap(({ method, path }) =>
    (method === "ALL" ? ["PROPFIND", "PUT"] : [method]).map((one) => `${one} ${path}`)
  ).filter((route) => route !== "POST /logout");
  for (const route of new Set(routes.sort())) {
    const name = route.startsWith("DELETE /api/users/:name") ? "nobody" : "anna";
    const request = route.replace(":number", "1").replace(/:\w+\{(\w+)[^}]*\}/, "$1").replace(
      /:\w+(\{.*\})?/g,
      name,
    )
      .replace("*", "anna/file").replace(/ \/static\/.*/, "$&?v=0123456789abcdef")
      .replace("DELETE /api/holds", "$&?folder=team");
    const statuses = [];
    for (const ask of Object.values(all)) statuses.push(shown((await ask(request)).status));
    rows.set(route.replace(/\/static\/.+\.\w+$/, "/static/FILE"), statuses.join(" "));
  }
  return rows;
}

async function s3Rows(team: Team, users: Awaited<ReturnType<typeof people>>["keys"]) {
  const made = async (body: object) => (await team.admin("POST /api/access", { body })).json;
  const stored = (id: string, body: object) => made({ id, secret: "a stored secret", ...body });
  const keys = {
    "other-bucket": await made({ bucket: "other" }),
    "bucket-read": await made({ bucket: "anna", rights: "read" }),
    "all-read": await made({ rights: "read" }),
    "stored-read": await stored("reads", { buckets: ["anna", "other"], rights: "read" }),
    ...Object.fromEntries(Object.entries(users).map(([name, { key }]) => [name, key])),
    "bucket-write": await made({ bucket: "anna" }),
    "all-write": await made({}),
    "stored-write": await stored("writes", { buckets: ["anna", "other"] }),
    "other-admin": await made({ bucket: "other", rights: "admin" }),
    "bucket-admin": await made({ bucket: "anna", rights: "admin" }),
    root: rootKey,
  };
  const clients = Object.values(keys).map(team.clientOf);
  const rows = new Map([["operation", Object.keys(keys).join(" ")]]);
  await team.admin("PUT /api/files/anna/source", { body: "x" });
  for (const { name } of operations.toSorted((a, b) => a.name.localeCompare(b.name))) {
    const command = name.replace(/^(DeleteBucketLifecycle).*/, "$1");
    const Command = Reflect.get(sdk, `${command}Command`) as typeof sdk.GetObjectCommand;
    const input = {
      Bucket: "anna",
      Key: "file",
      UploadId: "none",
      AnnotationName: "a",
      Delete: { Objects: [{ Key: "file" }] },
      ...(/^(PutObject|UploadPart)$/.test(name) && { Body: "x" }),
      ...(/Copy/.test(name) && { CopySource: "anna/source" }),
      ...(/^UploadPart/.test(name) && { PartNumber: 1 }),
    };
    const statuses = [];
    for (const client of clients) {
      const status = await client.send(new Command(input)).then(
        (answer) => Reflect.get(answer, "Errors")?.[0]?.Code === "AccessDenied" ? 403 : 200,
        (error) => error.$metadata?.httpStatusCode ?? assert.fail(`${name}: ${error}`),
      );
      statuses.push(shown(status));
    }
    rows.set(name, statuses.join(" "));
  }
  return rows;
}

Deno.test("each route and each operation of S3 lets in the credentials of its table", () =>
  withTeam(async (team) => {
    const { keys, all } = await people(team);
    const rows = new Map([...await routeRows(team, all), ...await s3Rows(team, keys)]);
    const lines = Array.from(rows, ([what, statuses]) => `${what}: ${statuses}`);
    if (Deno.env.get("SKYRING_UPDATE_GOLDEN")) {
      Deno.writeTextFileSync(golden, lines.join("\n") + "\n");
    }
    const promised = Deno.readTextFileSync(golden).trim().split("\n");
    assert.ok(promised.length > 200);
    assert.deepEqual(lines.filter((line) => !promised.includes(line)), [], "new or changed rows");
    assert.deepEqual(promised.filter((line) => !lines.includes(line)), [], "rows that are gone");
  }));
