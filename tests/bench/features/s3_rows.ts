// The rows of `bench features` in which the benchmark is an S3 client of both sides.

import assert from "node:assert/strict";
import { hash } from "node:crypto";
import { freePort } from "../../e2e/free_port.ts";
import { testToken } from "../../http/token_fetch.ts";
import type { RivalProcess } from "../rival_process.ts";
import { signedHeaders } from "../s3_client.ts";
import { setCode } from "../s3_stores.ts";
import { assertContent } from "./inputs.ts";
import { forEach } from "./request_rows.ts";
import { type Row, sidesOn } from "./row.ts";
import { bodyOf, type Group, request, type Scene, type Store } from "./scene.ts";

interface Call {
  readonly method: string;
  /** The object's key, or nothing for the bucket. */
  readonly key?: string;
  readonly query?: string;
  readonly headers?: Readonly<Record<string, string>>;
  readonly body?: BodyInit;
}

type Send = (call: Call) => Promise<Buffer>;

interface Pair {
  readonly stores: readonly [skyring: Store, peer: Store];
  /** The bare program with the same copies or shards. */
  readonly bare?: Store | undefined;
  /** Begins each title. */
  readonly setting: string;
  readonly peer: string;
}

const keysPerDeletion = 1_000;
const titles = { small: "small files", large: "a large file", warm: "four more, warm" } as const;

/** A new node until its first write, and then idle. */
export const node: Group = {
  needs: ["minio"],
  async *rows(scene) {
    const [ours, theirs]: RivalProcess[][] = [[], []];
    yield {
      name: "start",
      title: "start `node --temporary`, and write once",
      peer: "MinIO",
      sides: sidesOn([{ processes: ours }], [{ processes: theirs }])(
        async () => ours.push(...(await scene.pool({ isTemporary: true })).processes),
        async () => theirs.push(...(await scene.store()).processes),
      ),
    };
    const idle = [[await scene.pool()], [{ processes: theirs }]] as const;
    yield { name: "idle", title: "idle new node", peer: "MinIO", idle };
  },
};

/** One node over plain HTTP. */
export const s3: Group = {
  needs: ["minio", "openssl"],
  async *rows(scene) {
    const stores = [await scene.pool(), await scene.store()] as const;
    const pair = { stores, setting: "S3", peer: "MinIO" };
    const bare = await scene.bareStore();
    yield* transferRows(scene, { ...pair, bare }, ["small", "large"]);
    const keys = (await scene.inputs.small()).names.map((name) => `small/${name}`);
    yield {
      name: "delete",
      title: "S3: DeleteObjects of the small files",
      ...onBoth(pair, async (send) => {
        for (let at = 0; at < keys.length; at += keysPerDeletion) {
          const objects = keys.slice(at, at + keysPerDeletion)
            .map((key) => `<Object><Key>${key}</Key></Object>`);
          const body = `<Delete>${objects.join("")}</Delete>`;
          const headers = { "content-md5": hash("md5", body, "base64") };
          await send({ method: "POST", query: "delete=", headers, body });
        }
      }),
      check: async () => {
        for (const send of stores.map(senderTo)) {
          const listing = await send({ method: "GET", query: "list-type=2&prefix=small%2F" });
          assert.match(`${listing}`, /<KeyCount>0</);
        }
      },
    };
    yield* transferRows(scene, { ...pair, bare }, ["warm"]);
  },
};

/** One node with a certificate. */
export const https: Group = {
  needs: ["minio", "openssl"],
  async *rows(scene) {
    const pool = await scene.pool({ hasTls: true });
    const stores = [pool, await scene.store("MinIO alone with TLS")] as const;
    const bare = await scene.bareStore({ hasTls: true });
    yield* transferRows(scene, { stores, bare, setting: "HTTPS", peer: "MinIO" });
  },
};

/** One node behind a gateway. */
export const gateway: Group = {
  needs: ["minio", "nginx"],
  async *rows(scene) {
    const [pool, minio] = [await scene.pool(), await scene.store()];
    const behind = async (store: Store, commandFor: (port: number) => string[], probe: string) => {
      const { url, processes } = await scene.serve(commandFor, probe);
      const door = { ...store.door, port: Number(new URL(url).port) };
      return { ...store, url, door, processes: [...store.processes, ...processes] };
    };
    const flags = [
      "gateway",
      "--nodes",
      pool.url,
      "--token",
      testToken,
      `--line-port=${freePort()}`,
    ];
    const stores = [
      await behind(pool, (port) => [scene.command, ...flags, "--port", `${port}`], "/ready"),
      await behind(minio, (port) => nginxBefore(minio, { scene, port }), "/minio/health/live"),
    ] as const;
    yield* transferRows(scene, { stores, setting: "gateway", peer: "MinIO behind nginx" });
  },
};

/** Three copies, against four processes with 2+2 shards. */
export const three: Group = {
  needs: ["minio", "openssl"],
  async *rows(scene) {
    const stores = [await scene.pool({ nodes: 3 }), await scene.store("MinIO")] as const;
    const bare = await scene.bareStore({ nodes: 3 });
    yield* transferRows(scene, { stores, bare, setting: "three nodes", peer: "MinIO, 2+2" });
  },
};

/** Garage does the same job: three synced copies, content hashes and encrypted connections. */
export const garage: Group = {
  needs: ["garage", "openssl"],
  async *rows(scene) {
    const stores = [await scene.pool({ nodes: 3 }), await scene.store("Garage")] as const;
    const bare = await scene.bareStore({ nodes: 3 });
    yield* transferRows(scene, { stores, bare, setting: "three copies", peer: "Garage" });
  },
};

/** Six nodes on each side, with four data shards and two parity shards. */
export const erasure: Group = {
  needs: ["minio", "openssl"],
  async *rows(scene) {
    const stores = [await scene.pool({ nodes: 6 }), await scene.store("MinIO 4+2")] as const;
    const [{ url }] = stores;
    await setCode(url, [4, "bench"]);
    const bare = await scene.bareStore({ nodes: 6, need: 4 });
    const pair = { stores, bare, setting: "six nodes, 4+2", peer: "MinIO, 4+2" };
    const check = async () => {
      const info = await request(`${url}/api/files/bench/large/film.bin?view=info`);
      assert.equal(JSON.parse(`${info}`).need, 4);
    };
    for await (const row of transferRows(scene, pair, ["large", "warm"])) yield { ...row, check };
  },
};

async function* transferRows(
  scene: Scene,
  pair: Pair,
  kinds: readonly (keyof typeof titles)[] = ["small", "large", "warm"],
): AsyncIterable<Row> {
  for (const kind of kinds) {
    const input = await scene.inputs[kind]();
    const what = titles[kind];
    const lanes = kind === "small" ? undefined : 1;
    const forFiles = (job: (send: Send, name: string) => Promise<unknown>) =>
      onBoth(pair, (send) => forEach(input.names, (name) => job(send, name), lanes));
    yield {
      name: `put-${kind}`,
      title: `${pair.setting}: PUT ${what}`,
      ...forFiles((send, name) =>
        send({ method: "PUT", key: `${kind}/${name}`, body: input.read(name) })
      ),
    };
    yield {
      name: `get-${kind}`,
      title: `${pair.setting}: GET ${what}`,
      isRead: true,
      ...forFiles(async (send, name) => {
        assertContent(input, name, await send({ method: "GET", key: `${kind}/${name}` }));
      }),
    };
  }
}

function onBoth(
  { stores: [ours, theirs], bare, peer }: Pair,
  work: (send: Send) => Promise<unknown>,
) {
  const both = sidesOn([ours], [theirs]);
  const floor = bare && { servers: [bare], work: () => work(senderTo(bare)) };
  return { peer, floor, sides: both(() => work(senderTo(ours)), () => work(senderTo(theirs))) };
}

/** Uses HTTP/1.1, as the AWS SDKs do. */
function senderTo({ url, door }: Store): Send {
  const caCerts = door.certificate === undefined ? [] : [door.certificate];
  const client = Deno.createHttpClient({ caCerts, http2: false });
  return async ({ key, body = null, ...call }) => {
    const path = key === undefined ? "/bench" : `/bench/${key}`;
    const headers = signedHeaders(door, { ...call, path });
    const target = `${url}${path}${call.query ? "?" : ""}${call.query ?? ""}`;
    return await bodyOf(await fetch(target, { method: call.method, headers, body, client }));
  };
}

/** Configures nginx to relay without buffering, as MinIO's manual advises. @returns its command */
function nginxBefore(store: Store, { scene, port }: { scene: Scene; port: number }): string[] {
  const temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"]
    .map((kind) => `${kind}_temp_path ${kind};`);
  const config = `daemon off; master_process off; pid nginx.pid; events {}
    http {
      access_log off; ${temporary.join(" ")}
      client_max_body_size 0; proxy_buffering off; proxy_request_buffering off;
      upstream store { server 127.0.0.1:${store.door.port}; keepalive 16; }
      server {
        listen 127.0.0.1:${port};
        location / {
          proxy_pass http://store; proxy_http_version 1.1;
          proxy_set_header Host $http_host; proxy_set_header Connection "";
        }
      }
    }`;
  Deno.writeTextFileSync(scene.path("nginx.conf"), config);
  return ["nginx", "-e", "stderr", "-p", scene.path(), "-c", "nginx.conf"];
}
