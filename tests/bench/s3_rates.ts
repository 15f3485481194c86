// What S3 costs beside /api/files: the same bytes over both, in turns, through one of five nodes.

import { createHash, createHmac } from "node:crypto";
import { fetchWithToken as fetch } from "../http/token_fetch.ts";
import type { Fleet } from "./node_fleet.ts";
import { quantile } from "./report.ts";
import { type Bench, type Cost, costOf } from "./scenarios.ts";
import { pullFile, pushFile } from "./transfers.ts";

const MB = 1e6;
const rounds = 3;

/** The key of a program that speaks S3. */
interface Key {
  readonly id: string;
  readonly secret: string;
}

/** Adds rates and processor time of both, and the share that S3 reaches. */
export async function s3Rates(bench: Bench, fleet: Fleet): Promise<void> {
  const { report, bytes } = bench;
  const url = fleet.nodes[2]?.url ?? "";
  const key = await (await fetch(`${url}/api/access`, {
    method: "POST",
    headers: { "content-type": "application/json" },
    body: "{}",
  })).json();
  const signed = (method: string, path: string) => presigned(key, { method, url, path });
  const made = await globalThis.fetch(url + signed("PUT", "/bench"), { method: "PUT" });
  if (!made.ok) throw new Error(`Cannot make a bucket: ${await made.text()}`);
  const name = "bench/large";
  const ways = [
    { of: "/api/files", put: {}, get: {} },
    {
      of: "S3",
      put: { target: signed("PUT", `/${name}`) },
      get: { target: signed("GET", `/${name}`) },
    },
  ];
  const works = {
    push: (way: typeof ways[number]) => pushFile({ url, name, bytes, ...way.put }, { replicas: 3 }),
    pull: (way: typeof ways[number]) => pullFile({ url, name, bytes, ...way.get }),
  };
  for (const [what, work] of Object.entries(works)) {
    const found = ways.map(({ of }) => ({ of, costs: [] as Cost[] }));
    for (let round = -1; round < rounds; round++) {
      for (const [at, way] of ways.entries()) {
        const cost = await costOf(fleet, bytes, () => work(way));
        if (round >= 0) found[at]?.costs.push(cost); // V8 has not compiled it before
      }
    }
    const medians = (figure: (cost: Cost) => number) =>
      found.map(({ of, costs }) => ({ of, value: quantile(costs.map(figure), 0.5) }));
    report.compare(`${what} over S3 beside /api/files`, "MB/s", medians(({ rate }) => rate / MB));
    report.compare(`${what}: CPU of all nodes`, "s/GiB", medians(({ cpu }) => cpu));
  }
}

/** Path and query that are good for an hour. Source: AWS, "Using query parameters" (SigV4) */
export function presigned(
  { id, secret }: Key,
  { method, url, path }: { readonly method: string; readonly url: string; readonly path: string },
): string {
  const date = new Date().toISOString().replace(/[-:]|\.\d{3}/g, "");
  const scope = `${date.slice(0, 8)}/us-east-1/s3/aws4_request`;
  const query = [
    "X-Amz-Algorithm=AWS4-HMAC-SHA256",
    `X-Amz-Credential=${encodeURIComponent(`${id}/${scope}`)}`,
    ...[`X-Amz-Date=${date}`, "X-Amz-Expires=3600", "X-Amz-SignedHeaders=host"],
  ].join("&");
  const request = [method, path, query, `host:${new URL(url).host}\n`, "host", "UNSIGNED-PAYLOAD"];
  const hash = createHash("sha256").update(request.join("\n")).digest("hex");
  const hmac = (key: Uint8Array, text: string) => createHmac("sha256", key).update(text).digest();
  const signing = scope.split("/").reduce<Uint8Array>(
    hmac,
    new TextEncoder().encode(`AWS4${secret}`),
  );
  const text = ["AWS4-HMAC-SHA256", date, scope, hash].join("\n");
  return `${path}?${query}&X-Amz-Signature=${
    createHmac("sha256", signing).update(text).digest("hex")
  }`;
}
