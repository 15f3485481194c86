// The rows of the `terabytes` benchmark that check or read the blocks of the huge file. They add a
// file and lose blocks, so they run after the rows that need an unchanged model.

import assert from "node:assert/strict";
import { hashBlock } from "../../../server/engine/blocks/block_hash.ts";
import { GiB, MiB } from "../../../shared/base/limits.ts";
import { encodeCarHeader, encodeCarSection } from "../../../shared/blocks/car.ts";
import { cidOfDigest } from "../../../shared/blocks/cid.ts";
import { encodeFileNode } from "../../../shared/blocks/unixfs.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { SkyringClient } from "../../../web/client/skyring_client.ts";
import { until } from "../../e2e/until.ts";
import { fetchWithToken, testToken } from "../../http/token_fetch.ts";
import { hugeFile } from "./model_folder.ts";
import type { ModelNode } from "./model_node.ts";
import type { ModelRows } from "./model_row.ts";

/** More than a download reads ahead. */
const realBytes = 96 * MiB;
const readable = "images/readable.img";

const filesOf = ({ url }: ModelNode) => new SkyringClient(url, { token: testToken }).files;

export const hugeFileRows: ModelRows = {
  async "huge-file"(model) {
    const node = await model.node();
    const huge = await filesOf(node).info(hugeFile, { copies: false });
    const gib = huge.size / GiB;
    await model.measure(`exact count of ${gib} GiB`, () => filesOf(node).info(hugeFile));
    const root = await prependRealBytes(node, huge);
    await model.measure(`copy of ${gib} GiB`, () => filesOf(node).link(readable, root));
    await model.measure("its references, in the background", () => node.settle());
    await node.stop();
    await model.node();
    await model.measure("huge file's first byte", async () => {
      const reader = (await filesOf(node).get(readable)).body.getReader();
      assert.ok((await reader.read()).value.length > 0);
      await reader.cancel();
    });

    // This leaf is a hole. A download checks only its CRC, but /ipfs hashes it, and discards it.
    await fetchWithToken(`${node.url}/ipfs/${huge.cid}`, { headers: { range: "bytes=0-9" } })
      .then((response) => response.bytes()).catch(() => undefined);
    const isMissing = async () =>
      (await filesOf(node).info(hugeFile, { copies: false })).replicas.uncertain;
    await until("a missing copy", isMissing);
    await model.node();
    const pages = {
      "page of 16 videos": "/ui/files?prefix=videos/2/",
      "huge file's page": `/ui/file?name=${readable}`,
    };
    for (const [name, path] of Object.entries(pages)) {
      await model.measure(`${name} while copies are missing`, async () => {
        await node.request(path);
        await waitFor(3_000); // includes any count that continues in the background
      });
    }
  },
};

/** Stores the root of a file with real leaves at its start, as deep as those of `rest`. */
async function prependRealBytes(node: ModelNode, rest): Promise<string> {
  await node.put("images/start", realBytes);
  const start = await filesOf(node).info("images/start", { copies: false });
  const bytes = encodeFileNode(
    [start, rest].map(({ cid, size }) => ({ cid, size, totalBytes: size })),
  );
  const root = cidOfDigest(hashBlock(bytes), "dag-pb");
  const body = Buffer.concat([encodeCarHeader(root), encodeCarSection(root, bytes.length), bytes]);
  await node.request("/api/cars", { method: "POST", body });
  return root;
}
