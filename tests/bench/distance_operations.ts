// Everyday operations, and how many round trips between nodes each one takes.

import assert from "node:assert/strict";
import { randomBytes } from "node:crypto";
import type { NodeChild } from "../e2e/node_child.ts";
import { siteRoundTripMs, type Sites } from "../lab/sites.ts";
import { quantile } from "./report.ts";

/**
 * The operations to time, by label. They run in order, and the sequence is repeated several times.
 * In each repetition, every operation receives the same new file name.
 */
type Operations = Readonly<Record<string, (name: string) => Promise<unknown>>>;

const passes = 4;
const smallFile = () => ({ body: randomBytes(4_096) });

/**
 * Estimates each operation's round trips from its duration with and without network delay. Taking
 * the difference cancels out CPU and disk time.
 */
export async function addedRoundTrips(
  sites: Sites,
  operations: Operations,
): Promise<(readonly [name: string, trips: number])[]> {
  const far = await timeEach(operations);
  await sites.setRoundTrip(0);
  const near = await timeEach(operations);
  return Object.keys(operations).map((name) => [name, (far(name) - near(name)) / siteRoundTripMs]);
}

/**
 * Times each operation repeatedly, and returns a lookup from its label to its duration in ms. The
 * duration is the lower quartile, because other load on the machine can only slow a run down.
 */
async function timeEach(operations: Operations): Promise<(label: string) => number> {
  const times: Record<string, number[]> = {};
  for (let pass = 0; pass < passes; pass++) {
    const name = crypto.randomUUID();
    for (const [label, run] of Object.entries(operations)) {
      const startedAt = performance.now();
      await run(name);
      (times[label] ??= []).push(performance.now() - startedAt);
    }
  }
  return (label) => quantile(times[label] ?? [], 0.25);
}

/** Returns the S3 operations to time. Each sends its requests to `sites.hosts[at]`. */
export function s3Operations(sites: Sites, at: number): Operations {
  return {
    "S3 PUT": (name) => sites.s3("PUT", `/${name}-${at}`, { at, ...smallFile() }),
    "S3 GET": (name) => sites.s3("GET", `/${name}-${at}`, { at }),
    "S3 HEAD": (name) => sites.s3("HEAD", `/${name}-${at}`, { at }),
    "S3 LIST": () => sites.s3("GET", "?list-type=2&max-keys=20", { at }),
    "S3 DELETE": (name) => sites.s3("DELETE", `/${name}-${at}`, { at }),
    "S3 multipart": async (name) => {
      const { text } = await sites.s3("POST", `/${name}?uploads=`, { at });
      const upload = `uploadId=${/<UploadId>(.*?)</.exec(text)?.[1]}`;
      const part = await sites.s3("PUT", `/${name}?partNumber=1&${upload}`, { at, ...smallFile() });
      const body = "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber>" +
        `<ETag>${part.headers.get("etag")}</ETag></Part></CompleteMultipartUpload>`;
      await sites.s3("POST", `/${name}?${upload}`, { at, body });
    },
  };
}

/** Creates a member with a quota, and returns her WebDAV, HTTP and dashboard requests. */
export async function fileOperations(node: NodeChild): Promise<Operations> {
  let credential = {};
  const send = async (method: string, path: string, init: RequestInit = {}) => {
    const headers = { ...credential, ...init.headers };
    const response = await node.request(path, { ...init, method, headers, redirect: "error" });
    const text = await response.text();
    assert.ok(response.ok, `${method} ${path}: ${response.status} ${text}`);
    return text;
  };
  const post = (path: string, json: unknown) =>
    send("POST", path, {
      body: JSON.stringify(json),
      headers: { "content-type": "application/json" },
    });
  await post("/api/users", { name: "anna", password: "a long password", quota: 5e9 });
  const { secret } = JSON.parse(await post("/api/users/anna/keys", { label: "laptop" }));
  credential = { authorization: `Bearer ${secret}` };
  const dav = (name: string, file = "") => `/dav/anna/${name}/${file}`;
  return {
    "WebDAV MKCOL": (name) => send("MKCOL", `/dav/anna/${name}`),
    "WebDAV PUT": (name) => send("PUT", dav(name, "a"), smallFile()),
    "WebDAV PROPFIND": (name) => send("PROPFIND", dav(name), { headers: { depth: "1" } }),
    "WebDAV save": async (name) => {
      await send("PUT", dav(name, "new"), smallFile());
      await send("MOVE", dav(name, "a"), { headers: { destination: dav(name, "old") } });
      await send("MOVE", dav(name, "new"), { headers: { destination: dav(name, "a") } });
      await send("DELETE", dav(name, "old"));
    },
    "rename a file": (name) => post("/api/moves", { from: `anna/${name}/a`, to: `anna/${name}/b` }),
    "a file's page": (name) => send("GET", `/ui/file?name=anna/${name}/b`),
    "rename a folder": (name) =>
      post("/api/moves", { from: `anna/${name}/`, to: `anna/${name}2/` }),
    "delete a folder": (name) => send("DELETE", `/api/folders?name=anna/${name}2/`),
    "the account page": () => send("GET", "/ui/account"),
  };
}
