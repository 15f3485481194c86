// A file that is added in one tab, and taken by another.

import assert from "node:assert/strict";
import { chunkBytesOf } from "../../../../shared/blocks/file_layout.ts";
import { addFile } from "../../../../web/tab/add_file.ts";
import { FileList } from "../../../../web/tab/file_list.ts";
import { memoryValues } from "../../../../web/tab/key_values.ts";
import type { NodeApi } from "../../../../web/tab/node_api.ts";
import { createTabHash } from "../../../../web/tab/tab_hash.ts";
import { openTabStore } from "../../../../web/tab/tab_store.ts";
import { Taker } from "../../../../web/tab/taker.ts";

const chunkBytes = chunkBytesOf(Infinity);

for (const [size, leaves] of [[0, 1], [chunkBytes, 1], [2 * chunkBytes + 1, 3]] as const) {
  Deno.test(`addFile() stores ${size} bytes as blocks that another tab can take`, async () => {
    const hash = await createTabHash(crypto.subtle);
    const open = () => openTabStore({ values: memoryValues(), quotaBytes: 1e7, hash: hash.whole });
    const [store, other, values] = [await open(), await open(), memoryValues()];
    const api = { store: (_) => Promise.resolve(), block: (cid) => store.get(cid) } as NodeApi;
    const taker = new Taker({ store: other, hash, api, links: () => [], onTaken() {} });
    const [files, { signal }] = [new FileList(values), new AbortController()];
    const bytes = new Uint8Array(size).map((_, index) => index % 251);
    const entry = files.add("a", "cutting");
    const ports = { store, hash, api, taker, files, onChange() {} };
    await addFile(entry, new Blob([bytes]), { ports, signal });
    assert.deepEqual([entry.phase, entry.cut], ["whole", size]);

    const reloaded = new FileList(values);
    await reloaded.load();
    assert.deepEqual(reloaded.get("a")?.blocks, entry.blocks);

    await taker.takeAll(entry.blocks, { signal, anyWay: true, onEach: () => "go on" });
    const leafBlocks = entry.blocks.filter(({ kind }) => kind === "leaf");
    const taken = await Promise.all(leafBlocks.map(({ cid }) => other.get(cid)));
    assert.equal(taken.length, leaves);
    assert.deepEqual(await new Blob(taken as BlobPart[]).bytes(), bytes);
  });
}
