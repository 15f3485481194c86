// Computes the CID of a local folder, as `ipfs add -r --hidden` does with the profile
// unixfs-v1-2025. Every file is read: neither dates nor ignore files may hide a difference.

import { join } from "node:path";
import type { Cid } from "../../../shared/base/ids.ts";
import { chunkBytesLarge } from "../../../shared/base/limits.ts";
import { cidOfDigest } from "../../../shared/blocks/cid.ts";
import type { TreeLink } from "../../../shared/blocks/folder_blocks.ts";
import { encodeSymlinkNode } from "../../../shared/blocks/folder_node.ts";
import { TreeBuilder } from "../../../shared/blocks/tree_builder.ts";
import { CliFailure, exitCodes } from "../../command/cli_failure.ts";
import { hashBlock } from "../../engine/blocks/block_hash.ts";
import { nextTurn } from "../../platform/work/clock.ts";
import { dagOfLocal, targetOf } from "../local/local_entry.ts";

/** Small files are read without waiting, so Ctrl-C needs a pause after this many. */
const filesPerTurn = 256;

/** A folder's CID, and what it contains. `files` excludes folders. */
export interface FolderSum {
  readonly cid: Cid;
  readonly files: number;
  readonly bytes: number;
}

interface HashOptions {
  readonly signal: AbortSignal;
  readonly onRead?: ((bytes: number) => void) | undefined;
  /** Receives each relative name. A folder's ends with a slash, and has no CID. */
  readonly onEntry?: ((name: string, cid: Cid | undefined) => void) | undefined;
}

/**
 * Hashes everything in a folder. Names count in NFC, because some disks store them in NFD.
 * @throws {CliFailure} for a special file; {SkyringError} conflict; the system's error
 */
export async function hashFolder(root: string, options: HashOptions): Promise<FolderSum> {
  const { signal, onEntry } = options;
  const tree = new TreeBuilder({ hash: hashBlock, pause: nextTurn });
  let [files, bytes] = [0, 0];
  const walk = async (folder: string, above: string): Promise<void> => {
    for (const entry of Deno.readDirSync(folder)) {
      signal.throwIfAborted();
      const [path, name] = [join(folder, entry.name), above + entry.name.normalize("NFC")];
      if (entry.isDirectory) {
        onEntry?.(`${name}/`, undefined);
        await tree.addFolder(`${name}/`);
        await walk(path, `${name}/`);
        continue;
      }
      if (!entry.isFile && !entry.isSymlink) {
        throw new CliFailure(exitCodes.failed, `Cannot verify ${path}: it is not a regular file`);
      }
      const file = entry.isFile ? await hashFile(path, options) : hashSymlink(path);
      onEntry?.(name, file.cid);
      await tree.addFile(name, file);
      bytes += file.size;
      if (++files % filesPerTurn === 0) await nextTurn();
    }
  };
  await walk(root, "");
  return { cid: (await tree.finish()).cid, files, bytes };
}

/** The root of one file, in the layout of data sets. @throws the system's error */
async function hashFile(
  path: string,
  { signal, onRead }: Omit<HashOptions, "onEntry">,
): Promise<TreeLink & { readonly size: number }> {
  const { root: cid, size, totalBytes } = await dagOfLocal(
    { path },
    {
      chunkBytes: chunkBytesLarge,
      onRead(bytes) {
        signal.throwIfAborted();
        onRead?.(bytes);
      },
    },
  );
  return { cid, size, totalBytes };
}

function hashSymlink(path: string): TreeLink & { readonly size: number } {
  const block = encodeSymlinkNode(targetOf(path));
  return { cid: cidOfDigest(hashBlock(block), "dag-pb"), totalBytes: block.length, size: 0 };
}
