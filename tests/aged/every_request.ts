// Requests every route of a node that has a huge file. Each GET route in the table of permissions
// is asked about that file and its folder. The samples of all other routes run beside it.

import assert from "node:assert/strict";
import { waitFor } from "../../shared/peer/wait.ts";
import { asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { addAccounts, dayMs, logIn } from "./aged_records.ts";
import { pathValues, s3Samples, type Sample, samples } from "./route_samples.ts";
import { sendSample, signing } from "./sample_requests.ts";

const table = new URL("../golden/rights_table.txt", import.meta.url);
const getRoutes = Deno.readTextFileSync(table).match(/(?<=^GET )\/\S*(?=: )/gm);
/**
 * These never end, transfer the whole content even if a range is requested, or read a sample whose
 * limit the pools of a test do not reach.
 */
const skipped = /\/(events|archive|static|package|tab\/rare)\b/;

const huge = { name: "$huge", cid: "$oldCid" };
/** Changes that concern the huge file, but neither copy nor verify it. */
const hugeSamples: readonly Sample[] = [
  ["POST /api/files", { names: ["$huge"] }],
  ["POST /api/shares", { name: "$huge", expires: "$tomorrow" }, { url: "url" }],
  ["HEAD $url"],
  ["POST /ui/forms/file/share", { name: huge.name, days: 1 }],
  ["POST /api/parts", { name: "$huge", size: 1 }],
  ["POST /ui/forms/file/rename", { ...huge, as: "huge.img.old" }],
  ["PUT /api/files/$huge?from=$oldCid&formerly=$huge.old&move=1"],
];

/** Passes each request to `measure`, with a label. */
export async function sendEveryRequest(endpoint: string, { name, cid, measure }): Promise<void> {
  const admin = asking(endpoint, { authorization: `Bearer ${testToken}` });
  await addAccounts(admin, { users: 2 });
  for (const file of ["small/1.txt", "scans/1.txt"]) {
    await admin(`PUT /api/files/office/${file}`, { body: file });
  }
  const browser = await logIn(endpoint, "boss");
  const key = (await admin("POST /api/users/boss/keys", { body: { label: "a" } })).json;
  const program = asking(endpoint, { authorization: `Bearer ${key.secret}` });
  const [bucket] = name.split("/");
  const values = { ...pathValues, "*": name, ":bucket": bucket, ":cid": cid, ":id": "n0" };
  await waitFor(15_000); // pages count copies while a node still reports missing blocks
  let served = 0;
  for (const route of getRoutes.filter((route) => !skipped.test(route))) {
    const path = route.replace(/\*|:\w+(\{.*\})?/g, (part) => values[part] ?? "none");
    for (const subject of [name, `${bucket}/`]) {
      await measure(`GET ${route} for ${subject}`, async () => {
        const query = `name=${subject}&key=${subject}&prefix=${bucket}/&folder=${bucket}/`;
        const { status } = await browser(`GET ${path}?${query}`, {
          headers: { range: "bytes=0-9" },
        });
        if (status < 400) served++;
      });
    }
  }
  assert.ok(served > getRoutes.length, `only ${served} requests were served`);

  const times = { start: `${Date.now()}`, tomorrow: `${Date.now() + dayMs}` };
  const variables = { ...times, huge: name, oldCid: cid, me: "boss", dir: "office/a", new: "new" };
  const refused = [];
  const send = (ask, sample: Sample, label: string) =>
    measure(label, async () => {
      const { status, text } = await sendSample(ask, sample, { endpoint, variables });
      if (status >= 400) refused.push(`${label}: ${status} ${/Cannot[^<"]*/.exec(text)}`);
    });
  for (const [index, sample] of [...hugeSamples, ...samples].entries()) {
    const [request] = sample;
    if (request === "GET /ipfs/$oldCid") continue;
    await send(request.includes(" /ui/") ? browser : program, sample, `${request} (${index})`);
  }
  const hugeS3 = ["HEAD /$huge", "GET /$huge?tagging", `GET /${bucket}?versions`];
  for (const request of [...hugeS3, ...s3Samples]) {
    await send(signing(endpoint, key), [request], `S3 ${request}`);
  }
  assert.deepEqual(refused, []);
}
