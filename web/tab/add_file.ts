// The job "add from this tab". It cuts a file into blocks, hashes them, and seeds them at once.
// Then a node stores the name, and the nodes fetch the blocks from this tab. When the node answers,
// they have their copies, and the file no longer needs the tab.

import { SkyringError } from "../../shared/base/errors.ts";
import type { Cid } from "../../shared/base/ids.ts";
import { chunkBytesOf, linksMaxOf } from "../../shared/blocks/file_layout.ts";
import { formatSize } from "../../shared/base/units.ts";
import type { BlockKind } from "../../shared/blocks/block_store.ts";
import { cidOfDigest } from "../../shared/blocks/cid.ts";
import { createDagBuilder } from "../../shared/blocks/dag_builder.ts";
import { reasonOf } from "./key_values.ts";
import { type FileEntry, toTake } from "./file_list.ts";
import { type KeepPorts, setPhase, whyFull } from "./keep_file.ts";
import type { TabHash } from "./tab_hash.ts";
import { waitFor } from "../../shared/peer/wait.ts";

/** Size of the inner blocks relative to the file: 10 KiB for 44 MiB. */
const innerShare = 0.001;
/** Blocks that are written while the next ones are cut: 8 MiB. */
const writesMax = 8;
const namingTries = 5;
const namingWaitMs = 3_000;

/** What this job needs besides what keep_file.ts needs. */
export interface AddPorts extends KeepPorts {
  readonly hash: TabHash;
}

/** Cuts and seeds a file, then stores its name. Never rejects: the entry shows the result. */
export async function addFile(
  entry: FileEntry,
  file: Blob,
  options: { readonly ports: AddPorts; readonly signal: AbortSignal },
): Promise<void> {
  const { ports, signal } = options;
  entry.size = file.size;
  if (file instanceof File) entry.mtime = file.lastModified;
  try {
    const needed = Math.ceil(file.size * (1 + innerShare));
    const room = ports.store.roomFor("kept");
    if (needed > room) {
      const left = formatSize(Math.max(0, room));
      const note = `the file needs ${formatSize(needed)}, but this tab has only ${left} free`;
      throw new SkyringError("full", note);
    }
    await cut(entry, file, options);
  } catch (error) {
    // The file is incomplete, so it can get no name, and the user still has it.
    const note = signal.aborted ? "seeding was paused; add the file again" : reasonOf(error);
    return setPhase(entry, ports, { phase: "refused", note });
  }
  await nameFile(entry, ports, signal);
}

/** Asks a node to store the name of a file that was added here. Never rejects. */
export async function nameFile(
  entry: FileEntry,
  ports: AddPorts,
  signal: AbortSignal,
): Promise<void> {
  const { root } = entry;
  if (root === undefined) return;
  for (let left = namingTries - 1; !signal.aborted; left--) {
    setPhase(entry, ports, { phase: "naming", note: "" });
    try {
      await ports.api.store(entry, root, signal);
      Object.assign(entry, { phase: "whole", stored: true });
      await ports.files.save(entry);
      return ports.onChange();
    } catch (error) {
      if (signal.aborted) return;
      const again = left > 0 && !(error instanceof SkyringError && !error.retriable);
      if (!again) {
        entry.phase = "unnamed";
        entry.note = reasonOf(error);
        await ports.files.save(entry);
        return ports.onChange();
      }
      await waitFor(namingWaitMs, signal);
    }
  }
}

async function cut(
  entry: FileEntry,
  file: Blob,
  options: { readonly ports: AddPorts; readonly signal: AbortSignal },
): Promise<void> {
  const { ports, signal } = options;
  const { store, hash } = ports;
  const chunkBytes = chunkBytesOf(file.size);
  const builder = createDagBuilder({ linksMax: linksMaxOf(chunkBytes), hash: hash.now });
  const found = new Set<Cid>();
  const writes: Promise<void>[] = [];

  const write = async (cid: Cid, bytes: Uint8Array, kind: BlockKind) => {
    found.add(cid);
    store.keep([cid]);
    const outcome = await store.put(cid, bytes, kind);
    if (!outcome.ok) throw new SkyringError("full", whyFull(store));
  };
  const begin = (...block: Parameters<typeof write>) => {
    const task = write(...block);
    task.catch(() => undefined); // it is awaited in order below
    writes.push(task);
  };
  // An empty file has one empty leaf.
  for (let offset = 0; offset === 0 || offset < file.size; offset += chunkBytes) {
    const chunk = new Uint8Array(await file.slice(offset, offset + chunkBytes).arrayBuffer());
    signal.throwIfAborted();
    const cid = cidOfDigest(await hash.whole(chunk), "raw");
    begin(cid, chunk, "leaf");
    for (const inner of builder.add({ cid, size: chunk.length })) {
      begin(inner.cid, inner.bytes, "inner");
    }
    entry.cut += chunk.length;
    while (writes.length > writesMax) await writes.shift();
    ports.onChange();
  }
  const dag = builder.finish();
  for (const inner of dag.inner) begin(inner.cid, inner.bytes, "inner");
  await Promise.all(writes);
  entry.root = dag.root;
  entry.blocks = [...found].map(toTake);
  entry.phase = "naming";
  await ports.files.save(entry);
}
