// The programs that people already have use one pool of three by WebDAV and S3, at its nodes and
// through its gateway. Nodes are killed on the way.

import { isPresent, needing } from "../gate/needs.ts";
import { bucketFlags, keepSettings } from "./bucket_steps.ts";
import { useDrive } from "./dav_steps.ts";
import { withEdge } from "./edge_child.ts";
import { withGateway } from "./gateway_child.ts";
import { NodePool } from "./node_pool.ts";
import { makeSource, placeAt, rounds } from "./s3_programs.ts";
import { keepObjects, PartedUpload, race } from "./s3_sdk.ts";

/** Just enough for an upload in parts: they have 5 MiB with rclone, 8 with aws, 15 with s3cmd. */
const bigBytes = { restic: 6e6, rclone: 6e6, aws: 9e6, s3cmd: 16e6, s3fs: 20e6 };

Deno.test({
  ...needing(
    ["litmus", "restic", "rclone", "s3cmd", "aws"],
    "programs store through a gateway of three nodes",
  ),
  fn: (test) =>
    NodePool.with(
      { nodes: 3, flags: [...bucketFlags, "--grace=1h"] },
      (pool) =>
        withGateway(pool, async ({ url }) => {
          await useDrive(test, { pool, url });
          await test.step("settings of buckets hold through gateway and edge while a node is killed", () =>
            withEdge(pool, (edge) => keepSettings(pool, { gateway: url, edge })));
          await pool.settled();
          await test.step(
            "Amazon's SDK stores, one of twenty writers wins, and an upload outlives a node",
            () => useSdk(pool, url),
          );
          await pool.settled();
          const play = (program: keyof typeof rounds, strike = () => Promise.resolve()) =>
            test.step(`${program} stores, lists and fetches a folder`, async () => {
              const place = await placeAt(url, pool.folder);
              await rounds[program](
                place,
                await makeSource(place.folder, bigBytes[program]),
                strike,
              );
            });
          await play("restic", () => pool.node(1).kill());
          await play("rclone");
          await play("s3cmd");
          await play("aws");
          // Machines without FUSE pass the rest of this test.
          if (isPresent("s3fs")) await play("s3fs");
        }),
    ),
});

async function useSdk(pool: NodePool, gateway: string): Promise<void> {
  const place = await placeAt(gateway, pool.folder);
  await keepObjects(place);
  await race(place, [...pool.nodes.map(({ url }) => url), gateway]);
  const [one, other] = [pool.node(1), pool.node(2)];
  const upload = new PartedUpload(place);
  await upload.begin(one.url);
  await upload.add(one.url);
  await one.kill();
  await upload.add(other.url);
  await one.start();
  // Until it has caught up, a node cannot know whether a key was revoked.
  await pool.settled({ membersOnly: true });
  await upload.add(one.url, 3);
  await upload.end(one.url, gateway);
}
