// What people notice of S3: a backup of many small files with restic, beside a repository on the
// local disk, and the pages of a list of 100,000 objects.

import { join } from "node:path";
import { catalogMigrations } from "../../server/engine/names/catalog_table.ts";
import { Catalog } from "../../server/engine/names/catalog.ts";
import { createPool } from "../../server/engine/files/pool_service.ts";
import { openDatabase } from "../../server/platform/disk/database.ts";
import { listObjectsV2 } from "../../server/api/s3/lists.ts";
import type { S3Ports, S3Request } from "../../server/api/s3/s3_request.ts";
import { asCid } from "../../shared/base/ids.ts";
import { fetchWithToken as fetch } from "../http/token_fetch.ts";
import { entry } from "../unit/server/engine/names/catalog_nodes.ts";
import type { Fleet } from "./node_fleet.ts";
import { quantile, type Report } from "./report.ts";
import { areInstalled } from "./rival_process.ts";
import { type Bench, formFive } from "./scenarios.ts";
import { recordBody } from "../record_bytes.ts";
import type { PoolPorts } from "../../server/engine/files/pool_ports.ts";

const fileBytes = 4_096;
const folderFiles = 100;
const listed = 100_000;
const mergedAtOnce = 1_000;

/** Backs up `smallFiles` files twice, and restores them. */
export async function backupRates(bench: Bench): Promise<void> {
  if (!await areInstalled("restic")) return bench.report.add("restic", 0, "", "not installed");
  const source = join(bench.folder, "source");
  for (let at = 0; at < bench.smallFiles; at++) {
    const folder = join(source, String(Math.floor(at / folderFiles)));
    if (at % folderFiles === 0) await Deno.mkdir(folder, { recursive: true });
    const bytes = crypto.getRandomValues(new Uint8Array(fileBytes));
    await Deno.writeFile(join(folder, `file ${at}`), bytes);
  }
  const fleet = await formFive(bench);
  try {
    const url = fleet.nodes[2]?.url ?? "";
    const { id, secret } = await (await fetch(`${url}/api/access`, {
      method: "POST",
      headers: { "content-type": "application/json" },
      body: "{}",
    })).json();
    const env = { AWS_ACCESS_KEY_ID: id, AWS_SECRET_ACCESS_KEY: secret };
    for (
      const [name, repository] of [
        ["the local disk", join(bench.folder, "repository")],
        ["S3, five nodes", `s3:${url}/backups`],
      ] as const
    ) {
      await backup(bench, { fleet, name, source, env, repository });
    }
  } finally {
    await fleet.stop();
  }
}

async function backup(
  { report, folder, smallFiles }: Bench,
  { fleet, name, source, env, repository }: {
    readonly fleet: Fleet;
    readonly name: string;
    readonly source: string;
    readonly env: Readonly<Record<string, string>>;
    readonly repository: string;
  },
): Promise<void> {
  const restic = async (what: string, ...args: string[]) => {
    const [start, cpu] = [performance.now(), fleet.cpuSeconds()];
    const { success, stderr } = await new Deno.Command("restic", {
      args: ["--no-cache", "--quiet", "-r", repository, ...args],
      env: { ...env, RESTIC_PASSWORD: "open sesame", HOME: folder },
      stdout: "null",
    }).output();
    if (!success) throw new Error(`Cannot run restic: ${new TextDecoder().decode(stderr)}`);
    const note = `CPU of all nodes ${(fleet.cpuSeconds() - cpu).toFixed(1)} s`;
    const seconds = (performance.now() - start) / 1_000;
    if (what !== "") {
      report.add(`restic, ${smallFiles} files, ${name}: ${what}`, seconds, "s", note);
    }
  };
  await restic("", "init");
  await restic("first backup", "backup", source);
  await restic("second backup", "backup", source);
  const target = await Deno.makeTempDir({ dir: folder });
  await restic("restore", "restore", "latest", "--target", target);
}

/** Reads a list of 100,000 objects page by page, without HTTP. */
export async function listRates(report: Report, folder: string): Promise<void> {
  const database = await openDatabase({
    path: join(folder, "list.db"),
    migrations: [catalogMigrations],
  });
  const catalog = await Catalog.open({ database, tombstoneAgeMs: 1e12, now: Date.now });
  const body = recordBody({
    cid: asCid("bafkreigh2akiscaildcqabsyg3dfr6chu3fgpregiymsck7e7aqa4s52zy"),
    size: fileBytes,
    blocks: 1,
    chunkBytes: 262_144,
    replicas: 3,
    writer: "node-1",
    etag: "d41d8cd98f00b204e9800998ecf8427e",
  });
  for (let at = 0; at < listed; at += mergedAtOnce) {
    await catalog.merge(Array.from({ length: mergedAtOnce }, (_, index) => {
      const { key, value } = entry(`bucket/${at / mergedAtOnce}/object ${at + index}`, 1);
      return { key, value: { ...value, body } };
    }));
  }
  const pool = createPool({
    catalog,
    assertReadable: () => Promise.resolve(),
    freshCatalog: () => Promise.resolve(true),
  } as Partial<PoolPorts> as PoolPorts);
  const page = async (query: Readonly<Record<string, string>>) => {
    const request = { bucket: "bucket", key: "", query: new Map(Object.entries(query)) };
    const answer = await listObjectsV2(
      request as Partial<S3Request> as S3Request,
      { pool } as Partial<S3Ports> as S3Ports,
    );
    return await answer.text();
  };
  const times: number[] = [];
  for (let token: string | undefined = "";;) {
    const start = performance.now();
    const text: string = await page({ "continuation-token": token });
    times.push(performance.now() - start);
    token = /<NextContinuationToken>(.*?)</.exec(text)?.[1];
    if (token === undefined) break;
  }
  report.add(`S3: a page of 1,000 of ${listed} objects`, quantile(times, 0.5), "ms", "median");
  const start = performance.now();
  await page({ delimiter: "/" });
  report.add(`S3: the ${listed / mergedAtOnce} folders of them`, performance.now() - start, "ms");
  await database.stop();
}
