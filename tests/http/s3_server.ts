// The real pool behind a real listener, in this process, for Amazon's SDK and for strangers.

import { S3Client, S3ServiceException } from "../packages/aws_s3.ts";
import { Buffer } from "node:buffer";
import { request } from "node:http";
import { createHttpServer } from "../../server/api/http/server.ts";
import type { RequestMemory } from "../../server/api/http/request_memory.ts";
import { createS3Face } from "../../server/api/s3/s3_face.ts";
import type { AccessKey } from "../../server/engine/access/auth/derived_keys.ts";
import type { ExpiryPorts } from "../../server/engine/upkeep/lifecycle/expiry.ts";
import { createPool } from "../../server/engine/files/pool_service.ts";
import { OwnRecords } from "../../server/engine/files/own/own_records.ts";
import { createFixturePool } from "./fixture_pool.ts";
import { createFixture, type Fixture, fixtureNodes, testAccounts } from "./app_fixture.ts";
import {
  type AuditedChange,
  withAudit,
} from "../../server/engine/access/people/pending_commands.ts";
import { releaseBucket } from "../../server/engine/jobs/folders/reused_names.ts";
import type { Caller } from "../../shared/access/people/rights.ts";
import { logInto } from "./test_logs.ts";
import { createEventHub, type EventHub } from "../../server/api/app/event_hub.ts";

/** The key of the node's settings. */
export const rootKey: AccessKey = { id: "root", secret: "root secret" };

/** The token that may only read. */
export const readToken = "a-token-that-only-reads";

interface Sent {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: string;
}

export interface S3Server extends Pick<Fixture, "ask" | "app" | "services"> {
  readonly endpoint: string;
  readonly events: EventHub;
  readonly accounts: ReturnType<typeof testAccounts>;
  readonly ports: ExpiryPorts;
  /** A client with the root key. */
  readonly s3: S3Client;
  clientOf(key: AccessKey): S3Client;
  /** Asks the API with the admin token. */
  // deno-lint-ignore no-explicit-any
  api(request: string, body?: object): Promise<{ status: number; json: any }>;
  /** Sends a request as it is, with any Host. */
  raw(target: string, sent?: Sent): Promise<{ status: number; headers: Headers; text: string }>;
  /** `holders` are named for any block. */
  readonly state: {
    isInStep: boolean;
    poolKeys: Uint8Array[];
    holders: string[];
    capacity?: number;
  };
}

/** Runs a test on an empty pool. Its domains are `s3.test` and `site.test`. */
export async function withS3Server(
  use: (server: S3Server) => Promise<void>,
  changes?: Parameters<typeof createFixturePool>[1],
  memory?: RequestMemory,
): Promise<void> {
  const pool = createFixturePool(Date.now, { replicas: () => 1, ...changes });
  const files = pool.ports;
  const poolKey = new Uint8Array(32).fill(1);
  const state: S3Server["state"] = { isInStep: true, poolKeys: [poolKey], holders: [] };
  const own = new OwnRecords(createPool({ ...files, isOwn: true }), files);
  const accounts = testAccounts({
    own,
    catalog: files.catalog,
    now: Date.now,
    isInStep: () => state.isInStep,
  });
  const ports = { pool, own, buckets: files.buckets, accounts, now: Date.now };
  const events = createEventHub({ boot: "b", now: Date.now });
  const poolKeys = () => state.poolKeys;
  const { app, ask, services } = createFixture(
    { readToken },
    {
      ...ports,
      events,
      rootKey,
      accessKeys: poolKeys,
      nodes: () => fixtureNodes(state.capacity),
      holders: (cids) => Promise.resolve(cids.map(() => state.holders)),
    },
  );
  const domains = { s3Domains: ["s3.test"], siteDomains: ["site.test"] };
  const hosts = { ...domains, loopback: true, allowHosts: [], token: "t" };
  const node = {
    hosts,
    rootKey,
    poolKeys,
    formerKeys: services.formerKeys,
    withAudit: <Result>(
      caller: Caller,
      deed: AuditedChange<Result>,
      change: () => Promise<Result>,
    ) => withAudit({ ...services, caller }, deed, change),
    releaseBucket: (bucket: string, caller: Caller) =>
      releaseBucket({ ...services, caller }, bucket),
    isInStep: () => state.isInStep,
  };
  const http = createHttpServer(async (asked, connection) => await app.fetch(asked, connection), {
    host: "127.0.0.1",
    port: 0,
    log: logInto([]),
    memory,
    s3: { domains, answer: createS3Face({ ...ports, ...node }) },
  });
  const port = await http.start();
  const endpoint = `http://127.0.0.1:${port}`;
  const clients: S3Client[] = [];
  const clientOf = ({ id: accessKeyId, secret: secretAccessKey }: AccessKey) => {
    const credentials = { accessKeyId, secretAccessKey };
    const settings = { endpoint, forcePathStyle: true, region: "here", maxAttempts: 1 };
    const client = new S3Client({ ...settings, credentials });
    clients.push(client);
    return client;
  };
  const api: S3Server["api"] = async (line, body) => {
    const [method = "", path = ""] = line.split(" ");
    const headers = { "content-type": "application/json" };
    const answer = await ask(path, { method, headers, body: body ? JSON.stringify(body) : null });
    return { status: answer.status, json: JSON.parse(await answer.text() || "null") };
  };
  const raw: S3Server["raw"] = (path, sent) => send(endpoint + path, sent);
  const callers = { s3: clientOf(rootKey), clientOf, api, ask, raw };
  const parts = { ports: { ...ports, catalog: files.catalog }, app, services, events, accounts };
  try {
    await use({ ...callers, ...parts, endpoint, state });
  } finally {
    for (const client of clients) client.destroy();
    await http.stop();
  }
}

/** Sends a request with any Host. */
export function send(url: string, { body, ...sent }: Sent = {}): ReturnType<S3Server["raw"]> {
  return new Promise((resolve, reject) => {
    const length = body === undefined ? {} : { "content-length": String(Buffer.byteLength(body)) };
    const options = { ...sent, headers: { ...length, ...sent.headers }, agent: false };
    request(url, options, async (answer) => {
      const text = Buffer.concat(await Array.fromAsync(answer)).toString();
      const headers = new Headers(answer.headers as Record<string, string>);
      resolve({ status: answer.statusCode ?? 0, headers, text });
    }).on("error", reject).end(body);
  });
}

/** The code of the error that the SDK throws; "none" after a success. */
export async function codeOf(asked: Promise<unknown>): Promise<string> {
  try {
    await asked;
    return "none";
  } catch (error) {
    if (error instanceof S3ServiceException) return error.name;
    throw error;
  }
}
