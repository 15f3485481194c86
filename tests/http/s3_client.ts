// A client of the S3 face that signs as the specification says.

import assert from "node:assert/strict";
import { createHash, createHmac } from "node:crypto";
import { createS3Face } from "../../server/api/s3/s3_face.ts";
import { type Fixture, now } from "./app_fixture.ts";

interface Key {
  readonly id: string;
  readonly secret: string;
}

type Ask = (
  method: string,
  target: string,
  init?: {
    readonly headers?: Readonly<Record<string, string>>;
    readonly body?: string;
    /** A header that is signed, but lost on the way. */
    readonly dropped?: string;
  },
) => Promise<{ readonly status: number; readonly headers: Headers; readonly text: string }>;

/** A face over the fixture's pool, and a client with a key for it. */
export async function s3Client(
  fixture: Fixture,
  wish: object = {},
): Promise<Ask & { readonly key: Key }> {
  const made = await fixture.ask("/api/access", {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: JSON.stringify(wish),
  });
  assert.equal(made.status, 201);
  const key: Key = await made.json();
  const face = createS3Face({
    pool: fixture.services.pool,
    own: fixture.services.own,
    accounts: fixture.services.accounts,
    buckets: fixture.services.buckets,
    now: () => now,
    hosts: { loopback: false, allowHosts: [], token: "t" },
    isInStep: () => true,
    poolKeys: () => [new Uint8Array(32).fill(8)],
    formerKeys: () => undefined,
  });
  const ask: Ask = async (method, target, { headers = {}, body, dropped } = {}) => {
    const date = new Date(now).toISOString().replace(/[-:]|\.\d{3}/g, "");
    const all: [string, string][] = [
      ...Object.entries({ host: "x", ...headers, "x-amz-content-sha256": "UNSIGNED-PAYLOAD" }),
      ["x-amz-date", date],
    ];
    if (body !== undefined) {
      all.push(["content-length", String(new TextEncoder().encode(body).length)]);
    }
    const scope = `${date.slice(0, 8)}/here/s3/aws4_request`;
    const names = all.map(([name]) => name).join(";");
    const [path = "", query = ""] = target.split("?");
    const pairs = query.split("&").filter((pair) => pair !== "")
      .map((pair) => pair.includes("=") ? pair : `${pair}=`).sort().join("&");
    const lines = all.map(([name, value]) => `${name}:${value}\n`).join("");
    const canonical = [method, path, pairs, lines, names, "UNSIGNED-PAYLOAD"].join("\n");
    const hash = createHash("sha256").update(canonical).digest("hex");
    const signer = scope.split("/").reduce<string | Uint8Array>(
      (last, part) => createHmac("sha256", last).update(part).digest(),
      `AWS4${key.secret}`,
    );
    const signature = createHmac("sha256", signer)
      .update(["AWS4-HMAC-SHA256", date, scope, hash].join("\n")).digest("hex");
    const claim = `Credential=${key.id}/${scope},SignedHeaders=${names},Signature=${signature}`;
    const response = await face({
      method,
      target,
      signal: new AbortController().signal,
      headers: [...all.filter(([name]) => name !== dropped), [
        "authorization",
        `AWS4-HMAC-SHA256 ${claim}`,
      ]],
      body: body === undefined ? null : new Response(body).body,
    });
    assert.notEqual(response.status, 500, `${method} ${target}`);
    const text = await response.text();
    return { status: response.status, headers: response.headers, text };
  };
  return Object.assign(ask, { key });
}
