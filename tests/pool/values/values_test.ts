// No accepted value breaks a pool. Each case sends one boundary value in one field of one writer.
// If the node accepts it, every list and page must still work for an admin and for a member, and
// the node must restart and be backed up. Each case begins with the same saved pool.
//
// The gate runs the cases that once failed, and a seeded sample of the others. SKYRING_WRITERS is a
// regular expression that selects cases by name.

import assert from "node:assert/strict";
import type { App } from "../../../server/api/app/routes.ts";
import { createPrng } from "../../../shared/base/prng.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { createFixture } from "../../http/app_fixture.ts";
import { testToken } from "../../http/token_fetch.ts";
import { sampleOf } from "../../repetitions.ts";
import { testSeed } from "../../seed.ts";
import { simulate } from "../../sim/world/simulate.ts";
import { LocalPool } from "../local_pool.ts";
import { runVerb } from "../local_verbs.ts";
import { boundariesOf, type Boundary, characters, withInserted } from "./boundaries.ts";
import { davWriters } from "./dav_writers.ts";
import { formWriters, uploadWriters } from "./form_writers.ts";
import { type Call, Office, saveOffice } from "./office.ts";
import { type Read, readAll, readsOf, readsOfNewFiles } from "./readers.ts";
import { restWriters } from "./rest_writers.ts";
import { s3Writers } from "./s3_writers.ts";
import type { Change, Writer } from "./writer.ts";
import { consentIn } from "../../http/html_forms.ts";

const sampleSize = 16;

/** Cases that broke a pool of 0.9.0. */
const regressions = [
  nameOf("PATCH /api/users/:name", { field: "quota", value: "0" }),
  nameOf("POST /api/users/:name/keys", { field: "expires", value: "9007199254740991" }),
  nameOf("POST /api/syncs", { field: "details.conflicts", value: `${characters.surrogate}a` }),
  nameOf("PUT /api/imports", { field: "writtenAt", value: "8640000000000000" }),
  nameOf("WebDAV MKCOL", {
    field: "name",
    value: withInserted("anna/new/", characters.noncharacters),
  }),
  nameOf("S3 PutBucketPolicy", { field: "id", value: `${characters.surrogate}a` }),
  "WebDAV PROPPATCH with an invalid name",
  "WebDAV LOCK with a repeated attribute",
];

interface Case {
  readonly name: string;
  readonly writer: Writer;
  readonly call: Call;
  readonly change?: Change & Boundary;
  /** It has only examples, so it must succeed. Otherwise every boundary could be refused unseen. */
  readonly isOrdinary: boolean;
}

function nameOf(writer: string, { field, value }: Change): string {
  return `${writer}: ${field} = ${JSON.stringify(value.replace(/(.)\1{20,}/, "$1..."))}`;
}

function casesOf(writer: Writer): Case[] {
  const caseOf = (change: Case["change"], isOrdinary: boolean): Case[] => {
    const [name, call] = [change ? nameOf(writer.name, change) : writer.name, writer.call(change)];
    return call === undefined ? [] : [{ name, writer, call, change, isOrdinary }];
  };
  const others = [...writer.fields].flatMap(([field, example]) => {
    const given = { field, value: String(example) };
    const isOptional = textOf(writer.call(given)) !== textOf(writer.call());
    const tried = boundariesOf(example).flatMap((one) => caseOf({ field, ...one }, false));
    return [...isOptional ? caseOf(given, true) : [], ...tried];
  });
  return [...caseOf(undefined, true), ...others];
}

function textOf(call: Call | undefined): string {
  return JSON.stringify(call, (_, value) => value instanceof URLSearchParams ? `${value}` : value);
}

function selectCases(all: readonly Case[]): Case[] {
  const pattern = Deno.env.get("SKYRING_WRITERS");
  if (pattern) return all.filter(({ name }) => RegExp(pattern).test(name));
  const known = regressions.map((name) =>
    all.find((one) => one.name === name) ?? assert.fail(`there is no case ${name}`)
  );
  const chosen = new Set([...known, ...sampleOf(createPrng(testSeed()).shuffle(all), sampleSize)]);
  return all.filter((one) => chosen.has(one));
}

/** Whether an earlier case has put the same characters, among others, into the same field. */
function includes(earlier: Case, { writer, change }: Case): boolean {
  if (earlier.writer !== writer || change?.inserted === undefined) return false;
  return earlier.change?.field === change.field && earlier.change.value.includes(change.inserted);
}

async function findWriters(office: Office, app: App, reads: readonly Read[]): Promise<Writer[]> {
  const { variables } = office.facts;
  const served = [...await readAll(office, reads)];
  const byMember = served.filter(([[role]]) => role === "member");
  assert.ok(byMember.length > 50 && served.length > 0.8 * reads.length, "the reads are served");
  const { headers } = await office.send("member", { method: "OPTIONS", target: "/dav/" });
  const found = [
    formWriters(app, [...byMember, ...served]),
    s3Writers(office.facts),
    davWriters(headers.get("allow") ?? ""),
  ];
  const uncovered = found.flatMap((one) => one.uncovered);
  assert.deepEqual(uncovered, [], "each of these needs a writer, or an exemption with a reason");
  const writers = found.flatMap((one) => one.writers);
  return [...restWriters(app, variables), ...uploadWriters(variables), ...writers];
}

/** @returns whether the node accepted the request */
async function send(office: Office, { writer, call, isOrdinary }: Case): Promise<boolean> {
  let { status, text } = await office.send(writer.role, call);
  if (status === 429) {
    // Refused cases share a pool, so their wrong passwords add up to a lockout.
    await waitFor(Number(/Try again in (\d+) s/.exec(text)?.[1] ?? 60) * 1_000 + 1_000);
    ({ status, text } = await office.send(writer.role, call));
  }
  const consent = consentIn(text);
  if (consent !== undefined && call.body instanceof URLSearchParams) {
    const body = new URLSearchParams([...call.body, ["_consent", consent]]);
    ({ status, text } = await office.send(writer.role, { ...call, body }));
  }
  if (status === 409 && text.includes('"needs":"confirmation"')) {
    const target = `${call.target}${call.target.includes("?") ? "&" : "?"}force=1`;
    ({ status, text } = await office.send(writer.role, { ...call, target }));
  }
  const reply = `${status} ${/Cannot[^<"]{0,200}/.exec(text) ?? ""}`;
  // S3 refuses with 501 what it does not implement, and 507 means that a quota is exhausted.
  assert.ok(status < 500 || status === 501 || status === 507, reply);
  assert.ok(status < 400 || !isOrdinary, `its examples are refused: ${reply}`);
  return status < 400;
}

async function checkPool(office: Office, reads: readonly Read[]): Promise<void> {
  const { node, pool } = office;
  await readAll(office, reads);
  await readAll(office, await readsOfNewFiles(office));
  await node.stop();
  await node.start();
  await pool.settled();
  const options = { url: node.url, token: testToken, folder: pool.folder };
  const { code, text } = await runVerb(["backup", "--files-only", "backup"], options);
  assert.equal(code, 0, `the backup failed: ${text}`);
  assert.deepEqual(node.log.filter((line) => /^\S+ error /i.test(line)), []);
}

Deno.test("no accepted boundary value breaks a list, a page, a restart or a backup", async () => {
  const { app } = createFixture();
  await simulate(testSeed(), async () => {
    const { saved, facts } = await saveOffice();
    const open = async () => {
      const pool = LocalPool.restore(saved, testSeed());
      await pool.node(0).start();
      await pool.settled();
      return new Office(pool, facts);
    };
    const reads = readsOf(app, facts.variables);
    let office = await open();
    const faults: string[] = [];
    const accepted: Case[] = [];
    try {
      const cases = selectCases((await findWriters(office, app, reads)).flatMap(casesOf));
      for (const one of cases) {
        if (accepted.some((earlier) => includes(earlier, one))) continue;
        try {
          if (!await send(office, one)) continue;
          accepted.push(one);
          if (one.change === undefined || !one.isOrdinary) await checkPool(office, reads);
        } catch (error) {
          faults.push(`${one.name}\n    ${error instanceof Error ? error.message : error}`);
          // An endless request could keep the node from stopping.
          office.node.kill();
        }
        await office.pool[Symbol.asyncDispose]();
        office = await open();
      }
      console.log(`${cases.length} cases, of which the node accepted ${accepted.length}`);
    } finally {
      await office.pool[Symbol.asyncDispose]();
    }
    assert.ok(faults.length === 0, `SKYRING_SEED=${testSeed()}\n${faults.join("\n")}`);
    assert.ok(accepted.length > 0, "no value was accepted");
  });
});
