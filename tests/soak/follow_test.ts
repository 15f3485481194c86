// A member's computer is logged in to one of three hosts over HTTPS, at 10 Mbit/s with 100 ms. Its
// node is killed or unplugged during an upload, and `sync --all` must continue in both directions.

import assert from "node:assert/strict";
import { randomBytes, X509Certificate } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { MiB } from "../../shared/base/limits.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { until } from "../e2e/until.ts";
import { needing } from "../gate/needs.ts";
import { testToken } from "../http/token_fetch.ts";
import { Lab } from "../lab/lab.ts";
import { formPool, labSecret, untilWhole } from "../lab/lab_pool.ts";

Deno.test({
  ...needing(["ip"], "sync continues when its node is killed or unplugged"),
  async fn() {
    await using lab = new Lab();
    const lan = await lab.lan(4);
    const nodeAt = (index: number) => lan.host(index).node([labSecret, "--https-lan"]);
    const nodes = [nodeAt(0), nodeAt(1), nodeAt(2)] as const;
    const [address, laptop] = [`${lan.host(0).address}:8080`, lan.host(3)];
    await formPool(nodes, address);
    await until("HTTPS", () => nodes.every((node) => /https.(is )?ready/i.test(node.output())));
    const ca = new X509Certificate(await (await nodes[0].request("/skyring-ca.crt")).bytes());
    await Deno.writeTextFile(join(laptop.home, "ca.pem"), ca.toString());
    const admin = new SkyringClient(nodes[2].url, { token: testToken, patienceMs: 60_000 });
    await admin.json("POST", "/api/users", { json: { name: "member" } });
    const key = await admin.json("POST", "/api/users/member/keys", { json: { label: "laptop" } });
    await laptop.shape({ upMbit: 10, downMbit: 10, delayMs: 50 });
    const skyring = "DENO_CERT=ca.pem skyring";
    const local = (name: string) => join(laptop.home, "Skyring", name);

    for (const [fault, msMax] of [["killed", 15_000], ["unplugged", 45_000]] as const) {
      await untilWhole(nodes);
      const login = await laptop.run(
        `${skyring} login https://${address} --token=${key["secret"]}`,
      );
      assert.equal(login.code, 0, login.text);
      const sync = laptop.start(`${skyring} sync --all Skyring`);
      const receive = async (name: string) => {
        await admin.files.put(`member/${name}`, name);
        await until(name, () => existsSync(local(name)), { detail: sync.output });
      };
      await receive(`before ${fault}`);
      const [content, sent] = [randomBytes(4 * MiB), await laptop.sentBytes()];
      await Deno.writeFile(local(fault), content);
      await until("the upload to start", async () => await laptop.sentBytes() > sent + MiB);
      await (fault === "killed" ? nodes[0].kill() : lan.host(0).cut());
      const failedAt = performance.now();
      await receive(`after ${fault}`);
      const stored = await until(
        "the upload",
        () => admin.files.get(`member/${fault}`).catch(() => undefined),
      );
      const ms = Math.round(performance.now() - failedAt);
      assert.ok(content.equals(await stored.bytes()));
      await sync.stop();
      const listing = await laptop.run(`${skyring} login && ${skyring} ls member/`);
      console.log(`${fault}: in sync after ${ms} ms\n${sync.output()}${listing.text}`);
      assert.equal(listing.code, 0);
      assert.ok(ms < msMax);
      if (fault === "killed") await nodes[0].start();
    }
  },
});
