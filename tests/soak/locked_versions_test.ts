// Whoever has the admin token tries every verb that removes something. Then the pool gets full, and
// a node loses its disk. The locked versions stay, also through the gateway.

import * as sdk from "../packages/aws_s3.ts";
import assert from "node:assert/strict";
import { join } from "node:path";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { assertSameBytes, bytesOf } from "../e2e/content.ts";
import { skyring } from "../e2e/disaster_steps.ts";
import { withGateway } from "../e2e/gateway_child.ts";
import type { NodeChild } from "../e2e/node_child.ts";
import { NodePool } from "../e2e/node_pool.ts";
import { sdkClient } from "../e2e/s3_sdk.ts";
import { until } from "../e2e/until.ts";
import { testToken } from "../http/token_fetch.ts";

const root = { id: "root", secret: "root-secret" };
const flags = [
  `--access-key=${root.id}`,
  `--secret-key=${root.secret}`,
  "--capacity=16MiB",
  "--keep=0s",
  "--keep-versions=0s",
];
const name = "safe/a";
/** Enough for a page. */
const contents = Array.from({ length: 25 }, (_, at) => bytesOf(at, at === 0 ? 600_000 : 900));

async function tryVerbs(node: NodeChild, id: string): Promise<void> {
  const lines: readonly (readonly [line: string, refusal?: RegExp])[] = [
    [`copies ${name} 1`, /locked until/],
    [`versions ${name} --id ${id} --delete --bypass`, /locked until/],
    ["bucket safe --versioning off", /object lock/],
    ["bucket safe --lock governance:1d --expire 1d --expire-versions 1d --trash 0d --force"],
    [`mv ${name} elsewhere`],
    [`restore ${name}`],
    ["rm -r --force safe"],
    ["trash --empty --force"],
    ["bucket safe --delete", /not empty|versions|files/],
    ["invite", /object lock/],
    [`leave ${node.name} --force`, /object lock/],
    [`resize ${node.name} 1MiB --force`, /object lock/],
  ];
  for (const [line, refusal] of lines) {
    const { code, text } = await skyring(node, ...line.split(" "));
    assert.equal(code === 0, refusal === undefined, `${line}: ${text}`);
    if (refusal !== undefined) assert.match(text, refusal, line);
  }
}

async function fill({ files }: SkyringClient): Promise<void> {
  await assert.rejects(async () => {
    for (let at = 0; at < 100; at++) await files.put(`filler/${at}`, bytesOf(100 + at, 2 ** 20));
  }, { code: "full" });
}

Deno.test("a locked version survives the admin token, a full pool and the loss of a node", () =>
  NodePool.with({ nodes: 3, flags }, (pool) =>
    withGateway(pool, async ({ url }) => {
      const [first, second] = [pool.node(0), pool.node(1)];
      const client = new SkyringClient(url, { token: testToken });
      const { files } = client;
      const s3 = sdkClient({ endpoint: url, ...root });
      const made = await skyring(first, "bucket", "safe", "--create", "--lock", "compliance:1d");
      assert.equal(made.code, 0, made.text);
      for (const bytes of contents) await files.put(name, bytes);
      const versions = (await Array.fromAsync(files.kept.list(name))).toReversed();
      assert.equal(versions.length, contents.length);
      const assertKept = async () => {
        for (const [at, version] of versions.entries()) {
          const file = await files.get(name, { versionId: version.id });
          assertSameBytes(await file.bytes(), contents[at] ?? assert.fail());
        }
        for (const { id: VersionId } of [versions[0], versions.at(-1)].flatMap((v) => v ?? [])) {
          const order = { Bucket: "safe", Key: "a", VersionId, BypassGovernanceRetention: true };
          const removal = s3.send(new sdk.DeleteObjectCommand(order));
          await assert.rejects(removal, { name: "AccessDenied" });
        }
      };

      await tryVerbs(second, versions[0]?.id ?? "");
      await fill(client);
      await client.json("POST", "/api/collect");
      await assertKept();
      const [marker] = await Array.fromAsync(files.kept.list(name));
      await files.kept.delete(marker ?? assert.fail());
      assert.equal((await files.info(name)).size, 900, "a full pool can undo a delete");

      await first.kill();
      await Deno.remove(join(first.data), { recursive: true });
      await assertKept();
      await until("forget", async () => (await skyring(second, "forget", first.name)).code === 0);
      await assertKept();
      s3.destroy();
    })));
