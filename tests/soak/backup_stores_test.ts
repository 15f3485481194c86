// The conformance suite of backups against real MinIO, Garage and SeaweedFS.

import * as sdk from "../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { Buffer } from "node:buffer";
import { join } from "node:path";
import { BackupKey } from "../../server/backup/packs/backup_key.ts";
import { startRival } from "../bench/rival_process.ts";
import { freePort } from "../e2e/free_port.ts";
import { checkout } from "../e2e/node_child.ts";
import { sdkClient } from "../e2e/s3_sdk.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { assertConforms, type StoreKey, targetAt } from "../pool/backup_conformance.ts";
import { operate, type Operator } from "../pool/backup_fixture.ts";
import { inProcess, LocalPool } from "../pool/local_pool.ts";
import { type Mc, root, withMinio } from "./minio_server.ts";

const Bucket = "vault";
/** Garage takes only keys of this form. */
const keyOf = (digit: string) => ({ id: `GK${digit.repeat(24)}`, secret: digit.repeat(64) });
const [key, weak] = [keyOf("1"), keyOf("2")];
const readOnly = { ...weak, code: 5, says: /lacks the permission s3:PutObject/ };

async function withPool(use: (place: { ours: Operator; folder: string }) => Promise<void>) {
  await using pool = await LocalPool.start({ nodes: 1 });
  await new BackupKey().save(join(pool.folder, "key"));
  await use({ ours: operate(pool), folder: pool.folder });
}

async function bytesAt(endpoint: string, login: StoreKey, { hasVersions = false } = {}) {
  const s3 = sdkClient({ endpoint, ...login });
  const items = hasVersions
    ? (await s3.send(new sdk.ListObjectVersionsCommand({ Bucket }))).Versions
    : (await s3.send(new sdk.ListObjectsV2Command({ Bucket }))).Contents;
  s3.destroy();
  return (items ?? []).reduce((sum, { Size = 0 }) => sum + Size, 0);
}

async function outputOf(program: string, args: string[], input = ""): Promise<string> {
  const streams = { stdin: "piped", stdout: "piped", stderr: "piped" } as const;
  const child = new Deno.Command(program, { args, ...streams }).spawn();
  await ReadableStream.from([Buffer.from(input)]).pipeTo(child.stdin).catch(() => undefined);
  const { success, stdout, stderr } = await child.output();
  assert.ok(success, `${program} ${args.join(" ")}: ${Buffer.concat([stdout, stderr])}`);
  return Buffer.from(stdout).toString().trim();
}

/** Gives `key` the manual's policy, and `weak` only Get, Put, Delete and List. */
async function addMinioUsers(mc: Mc, folder: string): Promise<void> {
  const page = Deno.readTextFileSync(join(checkout, "docs/backup.md"));
  const minimal = /```json\n([^`]*)/.exec(page)?.[1]?.replaceAll("BUCKET", `${Bucket}*`) ?? "";
  const plain = JSON.parse(minimal);
  for (const statement of plain.Statement) {
    statement.Action = statement.Action.filter((one: string) => /(Object|Bucket)$/.test(one));
  }
  for (const [{ id, secret }, text] of [[key, minimal], [weak, JSON.stringify(plain)]] as const) {
    Deno.writeTextFileSync(join(folder, "policy.json"), text);
    await mc(`admin user add old ${id} ${secret.slice(0, 40)}`);
    await mc(`admin policy create old ${id} policy.json`);
    await mc(`admin policy attach old ${id} --user ${id}`);
  }
}

Deno.test({
  ...inProcess,
  ...needing(["minio", "mc"], "a backup conforms at MinIO, with the manual's policy"),
  fn: () =>
    withMinio(({ endpoint, mc, folder: mcFolder }) =>
      withPool(async ({ ours, folder }) => {
        await addMinioUsers(mc, mcFolder);
        await mc(`mb --with-versioning old/${Bucket}`);
        const short = ({ id, secret }: StoreKey) => ({ id, secret: secret.slice(0, 40) });
        const says = /lacks s3:GetBucketObjectLockConfiguration/;
        await assertConforms(
          {
            url: `${endpoint}/${Bucket}`,
            key: short(key),
            restricted: { ...short(weak), code: 0, warns: true, says },
            storedBytes: () => bytesAt(endpoint, root, { hasVersions: true }),
            setFull: (isFull) => mc(`quota ${isFull ? "set --size 1" : "clear"} old/${Bucket}`),
          },
          { ours, folder },
        );

        await mc(`mb --with-lock old/${Bucket}-locked`);
        const target = targetAt(`${endpoint}/${Bucket}-locked`, { key: short(key), folder });
        await ours.send("PUT /api/files/note", "text");
        for (const days of [1, 9]) {
          await mc(`retention set --default compliance ${days}d old/${Bucket}-locked`);
          await ours.run(`backup --keep 1 ${target}`);
        }
        const locks = await mc(`retention info --recursive old/${Bucket}-locked/pool/packs`);
        assert.doesNotMatch(locks, /EXPIRED|NO RETENTION/);
        for (
          const line of (await mc(`stat --json -r old/${Bucket}-locked/pool/packs/`)).split("\n")
        ) {
          const until = /Retain-Until-Date":"([^"]*)/i.exec(line)?.[1] ?? "";
          assert.ok(line === "" || Date.parse(until) > Date.now() + 8 * 86_400_000, line);
        }
      })
    ),
});

Deno.test({
  ...inProcess,
  ...needing(["garage"], "a backup conforms at Garage"),
  fn: () =>
    withPool(async (place) => {
      const [port, settings] = [freePort(), join(place.folder, "garage.toml")];
      const rpc = `127.0.0.1:${freePort()}`;
      const lines = [
        ...["metadata", "data"].map((part) => `${part}_dir = "${join(place.folder, part)}-garage"`),
        `replication_factor = 1\nrpc_secret = "${key.secret}"`,
        `rpc_bind_addr = "${rpc}"\nrpc_public_addr = "${rpc}"`,
        `[s3_api]\ns3_region = "here"\napi_bind_addr = "127.0.0.1:${port}"`,
      ];
      Deno.writeTextFileSync(settings, lines.join("\n"));
      const server = startRival(["garage", "-c", settings, "server"]);
      const garage = (line: string) => outputOf("garage", ["-c", settings, ...line.split(" ")]);
      try {
        await until("Garage", () => garage("status").then(() => true, () => false));
        await garage(`layout assign -z a -c 1G ${(await garage("node id -q")).slice(0, 16)}`);
        await garage("layout apply --version 1");
        await garage(`bucket create ${Bucket}`);
        for (
          const [{ id, secret }, rights] of [[key, "--read --write"], [weak, "--read"]] as const
        ) {
          await garage(`key import --yes ${id} ${secret}`);
          await garage(`bucket allow ${rights} ${Bucket} --key ${id}`);
        }
        const endpoint = `http://127.0.0.1:${port}`;
        await assertConforms({
          url: `${endpoint}/${Bucket}`,
          key,
          restricted: readOnly,
          storedBytes: () => bytesAt(endpoint, key),
          setFull: (isFull) =>
            garage(`bucket set-quotas ${Bucket} --max-size ${isFull ? 1 : "none"}`),
        }, place);
      } finally {
        await server.stop();
      }
    }),
});

Deno.test({
  ...inProcess,
  ...needing(["weed"], "a backup conforms at SeaweedFS"),
  fn: () =>
    withPool(async (place) => {
      const [port, master, grpc] = [freePort(), freePort(), freePort()];
      const [folder, config] = [join(place.folder, "weed"), join(place.folder, "s3.json")];
      const identities = ([[key, ["Admin"]], [weak, ["Read", "List"]]] as const).map((
        [{ id, secret }, actions],
      ) => ({ name: id, credentials: [{ accessKey: id, secretKey: secret }], actions }));
      Deno.writeTextFileSync(config, JSON.stringify({ identities }));
      Deno.mkdirSync(folder);
      const server = startRival([
        ...["weed", "server", `-dir=${folder}`, "-ip=127.0.0.1", "-master.telemetry=false"],
        ...[`-master.port=${master}`, `-master.port.grpc=${grpc}`, "-master.volumeSizeLimitMB=64"],
        ...["volume", "filer"].flatMap((one) =>
          ["", ".grpc"].map((kind) => `-${one}.port${kind}=${freePort()}`)
        ),
        ...["-volume.max=32", "-s3", `-s3.config=${config}`, `-s3.port=${port}`],
        ...[`-s3.port.grpc=${freePort()}`, "-s3.port.iceberg=0"],
      ]);
      const endpoint = `http://127.0.0.1:${port}`;
      const s3 = sdkClient({ endpoint, ...key });
      const shell = (lines: string) =>
        outputOf("weed", ["shell", `-master=127.0.0.1:${master}.${grpc}`], `${lines}\n`);
      const takesBytes = () =>
        s3.send(new sdk.PutObjectCommand({ Bucket, Key: "probe", Body: "x" }))
          .then(() => true, () => false);
      const setFull = async (isFull: boolean) => {
        // Its quota counts whole MB, and takes effect only when an admin enforces it.
        const Body = new Uint8Array(3 * 2 ** 20);
        if (isFull) await s3.send(new sdk.PutObjectCommand({ Bucket, Key: "filler", Body }));
        await until("the quota", async () => {
          const quota = `s3.bucket.quota -name=${Bucket} -op=set -sizeMB=${isFull ? 1 : 1_000}`;
          await shell(`${quota}\ns3.bucket.quota.enforce -apply`);
          return await takesBytes() !== isFull;
        });
      };
      try {
        const create = () => s3.send(new sdk.CreateBucketCommand({ Bucket })).catch(() => false);
        await until("SeaweedFS", create);
        const storedBytes = () => bytesAt(endpoint, key);
        const url = `${endpoint}/${Bucket}`;
        const whenFull = /InternalError.*SeaweedFS returns this when/;
        const bucket = { url, key, restricted: readOnly, storedBytes, setFull, whenFull };
        await assertConforms(bucket, place);
      } finally {
        s3.destroy();
        await server.stop();
      }
    }),
});
