// The manual's Caddy recipe with S3 metadata, on the newest Caddy. From 2.11.4 on, Caddy drops
// headers with `_`, and later also those with `.`, unless its global options list them.

import assert from "node:assert/strict";
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { join } from "node:path";
import { promisify } from "node:util";
import { CreateBucketCommand, HeadObjectCommand, PutObjectCommand } from "../../packages/aws_s3.ts";
import { proxyConfigurations } from "../../../shared/upkeep/admin/access_recipes.ts";
import { freePort } from "../../e2e/free_port.ts";
import { NodePool } from "../../e2e/node_pool.ts";
import { placeAt } from "../../e2e/s3_programs.ts";
import { keepObjects, sdkClient } from "../../e2e/s3_sdk.ts";
import { until } from "../../e2e/until.ts";
import { needing } from "../../gate/needs.ts";

const caddy = join(Deno.env.get("SKYRING_PROGRAMS") ?? "", "proxies/bin/caddy");
const run = promisify(execFile);

Deno.test(
  needing(["newest-programs"], "S3 metadata passes the newest Caddy, or is refused by name"),
  () =>
    NodePool.with({ nodes: 1 }, async (pool) => {
      const [{ folder }, { host: target }] = [pool, new URL(pool.node(0).url)];
      // A site with http:// gets no certificate, so Caddy contacts no CA.
      const name = `http://127.0.0.1:${freePort()}`;
      const site = proxyConfigurations({ name, target }).Caddy;
      const config = join(folder, "Caddyfile");
      await Deno.writeTextFile(config, `{\nadmin off\ndefault_bind 127.0.0.1\n}\n${site}\n`);
      const [version] = /[\d.]+/.exec((await run(caddy, ["version"])).stdout);
      const dropsHeaders = version.localeCompare("2.11.4", "en", { numeric: true }) >= 0;
      const env = { HOME: folder, XDG_CONFIG_HOME: folder, XDG_DATA_HOME: folder };
      const child = spawn(caddy, ["run", "--config", config], { env, stdio: "ignore" });
      const ended = once(child, "close");
      try {
        await until("Caddy", async () => (await fetch(`${name}/ready`, { method: "HEAD" })).ok);
        const place = await placeAt(name, folder, { rights: "admin" });
        await keepObjects(place);
        const s3 = sdkClient(place);
        const object = { Bucket: "notes", Key: "a" };
        await s3.send(new CreateBucketCommand(object));
        for (const key of ["realm_id", "app.version"]) {
          const Metadata = { [key]: "7" };
          const outcome = await s3.send(new PutObjectCommand({ ...object, Body: "a", Metadata }))
            .then(() => s3.send(new HeadObjectCommand(object)), (error) => error);
          if (dropsHeaders && outcome instanceof Error) {
            assert.match(outcome.message, new RegExp(`x-amz-meta-${key}.*proxy`));
          } else assert.deepEqual(outcome.Metadata, Metadata, `Caddy ${version}: ${outcome}`);
        }
        s3.destroy();
      } finally {
        child.kill();
        await ended;
      }
    }),
);
