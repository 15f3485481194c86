// A node dies by kill -9 while it renames a shared bucket: once while the files get their new
// names, and once while they lose the old ones. The orders come through a gateway.

import assert from "node:assert/strict";
import { forEachConcurrent } from "../../server/platform/work/semaphore.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { type Ask, asking } from "../http/team.ts";
import { testToken } from "../http/token_fetch.ts";
import { withGateway } from "./gateway_child.ts";
import { NodePool } from "./node_pool.ts";
import { until } from "./until.ts";
import { undefinedIf } from "../../shared/base/errors.ts";

const names = Array.from({ length: 400 }, (_, at) => `offers/${String(at).padStart(3, "0")}`);
const move = { body: { from: "team/", to: "crew/" } };

Deno.test("a rename that kill -9 interrupts opens nothing, and the same order finishes it", () =>
  NodePool.with({ nodes: 1 }, (pool) =>
    withGateway(pool, async (gateway) => {
      const node = pool.node(0);
      const askAs = (url: string, token: string) =>
        asking(url, { authorization: `Bearer ${token}` });
      const admin = askAs(node.url, testToken);
      const { files, folders, links } = new SkyringClient(gateway.url, { token: testToken });
      const member = async (name: string, folder: string): Promise<Ask> => {
        await admin("POST /api/users", { body: { name, grants: [{ folder, access: "read" }] } });
        const key = await admin(`POST /api/users/${name}/keys`, { body: { label: "a" } });
        return askAs(node.url, key.json.secret);
      };
      await admin("PUT /api/buckets/team", { body: { versioning: "Enabled", quota: 9_000 } });
      const [anna, carl] = [
        await member("anna", "team/offers"),
        await member("carl", "team/other"),
      ];
      await forEachConcurrent(
        names,
        16,
        async (name) => void await files.put(`team/${name}`, name),
      );
      const link = await links.toFolder("team/offers");
      /** Counts the distinct files in these folders. List the old name first, as files leave it. */
      const count = async (ask: Ask, ...tops: string[]): Promise<number> => {
        const seen = new Set<string>();
        for (const top of tops) {
          const { items = [] } =
            (await ask(`GET /api/files?prefix=${top}/offers/&limit=1000`)).json;
          for (const { name } of items) seen.add(name.slice(top.length));
        }
        return seen.size;
      };

      for (const moved of [`crew/${names[20]}`, `crew/${names[380]}`]) {
        let answer: string | undefined;
        const order = renameInTurns(askAs(gateway.url, testToken)).then((text) => answer = text);
        // Without a pause between the requests, since the rename takes only a second or two.
        for (;;) {
          const ended = answer;
          if ((await admin(`HEAD /api/files/${moved}`)).status === 200) break;
          assert.equal(
            ended,
            undefined,
            `the rename has not reached ${moved}: ${ended}`,
          );
        }
        await node.kill();
        await order;
        await node.start();
        await pool.settled({ membersOnly: true });
        await until(
          "the gateway",
          async () => (await asking(gateway.url)("GET /ready")).status === 200,
        );
        await until("rights", async () => (await anna("GET /api/me")).status === 200);

        assert.equal(await count(anna, "team", "crew"), names.length);
        assert.deepEqual([await count(carl, "team"), await count(carl, "crew")], [0, 0]);
        const shared = await (await fetch(`${link.address}399`)).text();
        assert.equal(shared, "offers/399", `${shared}\n${gateway.output()}`);
        const { versioning, quota } = (await admin("GET /api/buckets/crew")).json;
        assert.deepEqual([versioning, quota], ["Enabled", 9_000]);
        // On a fast machine, the rename may have ended before the signal came.
        if ((await admin("GET /api/folders?name=team")).status === 404) break;
      }
      // The resumed job may finish first.
      const { stayed = [] } = await undefinedIf("not_found", files.move("team/", "crew/")) ?? {};
      assert.deepEqual(stayed, []);

      await assert.rejects(folders.info("team"), { code: "not_found" });
      assert.equal((await folders.info("crew")).attached.length, 5);
      await files.put("team/offers/later", "private");
      assert.equal((await anna("GET /api/files/team/offers/later")).status, 403);
      assert.equal(await count(anna, "crew"), names.length);
      assert.equal(
        (await admin("GET /api/versions?prefix=crew/offers/&limit=1000")).json.items
          .filter(({ name }: { name: string }) => !name.endsWith("/")).length,
        names.length,
      );
    })));

/** A slow machine needs several requests. @returns the last answer */
async function renameInTurns(ask: Ask): Promise<string> {
  for (;;) {
    const { json, text } = await ask("POST /api/moves", move);
    if (json?.isDone !== false) return text;
  }
}
