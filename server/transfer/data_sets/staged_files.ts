// The folder in which a data set arrives. It holds the first steps of the data set's walk, and
// nothing else.
//
// Invariant: every file and folder is created exclusively. So nothing is written through a symbolic
// link, and a disk that takes two names for one reports that itself.

import { createHash } from "node:crypto";
import { join } from "node:path";
import { KiB } from "../../../shared/base/limits.ts";
import { printable } from "../../../shared/base/visible.ts";
import { cidOfDigest } from "../../../shared/blocks/cid.ts";
import type { LeafStep, TreeStep } from "../../../shared/blocks/tree_walk.ts";
import { CliFailure, exitCodes } from "../../command/cli_failure.ts";
import { reasonOf } from "../local/local_entry.ts";
import { localPath } from "../local/local_name.ts";
import type { ReadStep } from "./data_set_stream.ts";

/** Writes steps, in their order. */
export class StageWriter implements Disposable {
  readonly #root: string;
  #file: Deno.FsFile | undefined;

  /** `root` exists, and holds all steps before the first that is written. */
  constructor(root: string) {
    this.#root = root;
  }

  /** @throws {CliFailure} */
  write(step: ReadStep): void {
    if (step.path === "") return;
    try {
      if (step.kind === "folder") return Deno.mkdirSync(localPath(this.#root, step.path));
      const isNew = step.offset === 0;
      if (isNew) this[Symbol.dispose]();
      const mode = isNew ? { write: true, createNew: true } : { append: true };
      const file = this.#file ??= Deno.openSync(localPath(this.#root, step.path), mode);
      for (const piece of step.pieces ?? []) {
        for (let at = 0; at < piece.length;) at += file.writeSync(piece.subarray(at));
      }
    } catch (error) {
      if (error instanceof CliFailure) throw error;
      const reason = error instanceof Deno.errors.AlreadyExists
        ? "this disk takes its name for that of another file; use a case-sensitive disk"
        : reasonOf(error);
      const text = `Cannot write ${printable(step.path)}: ${reason}`;
      throw new CliFailure(exitCodes.failed, text, { cause: error });
    }
  }

  [Symbol.dispose](): void {
    this.#file?.close();
    this.#file = undefined;
  }
}

/** A folder that the walk is in, with the entries that no step has confirmed yet, by NFC name. */
interface OpenFolder {
  readonly path: string;
  readonly unconfirmed: Map<string, Deno.DirEntry>;
}

/** Compares what an earlier download has left with the steps. Methods throw the system's error. */
export class StageCheck {
  readonly #folders: OpenFolder[];
  readonly #buffer = new Uint8Array(256 * KiB);
  #file: { readonly handle: Deno.FsFile; confirmedBytes: number } | undefined;

  constructor(root: string) {
    this.#folders = [openFolder(root)];
  }

  /** Whether the next step is on the disk. After the first that is not, call prune(). */
  confirm(step: TreeStep): boolean {
    if (step.path === "") return true;
    if (step.kind === "leaf" && step.offset > 0) return this.#confirmLeaf(step);
    const names = step.path.split("/");
    this.#leave(names.length);
    const { path: above, unconfirmed } = this.#folders.at(-1) as OpenFolder;
    const name = (names.at(-1) ?? "").normalize("NFC");
    const entry = unconfirmed.get(name);
    if (!(step.kind === "folder" ? entry?.isDirectory : entry?.isFile)) return false;
    const path = join(above, entry?.name ?? "");
    if (step.kind === "folder") this.#folders.push(openFolder(path));
    else {
      this.#file = { handle: Deno.openSync(path, { read: true, write: true }), confirmedBytes: 0 };
      if (!this.#confirmLeaf(step)) return false;
    }
    return unconfirmed.delete(name);
  }

  /** Removes everything that was not confirmed. */
  prune(): void {
    this.#leave(0);
  }

  #confirmLeaf({ cid, size }: LeafStep): boolean {
    const [file, hash] = [this.#file, createHash("sha256")];
    if (file === undefined) return false;
    for (let left = size; left > 0;) {
      const count = file.handle.readSync(this.#buffer.subarray(0, left));
      if (count === null) return false;
      hash.update(this.#buffer.subarray(0, count));
      left -= count;
    }
    if (cidOfDigest(hash.digest(), "raw") !== cid) return false;
    file.confirmedBytes += size;
    return true;
  }

  /** Prunes the open file, and all open folders but the outermost `kept`. */
  #leave(kept: number): void {
    if (this.#file !== undefined) {
      using handle = this.#file.handle;
      const { confirmedBytes } = this.#file;
      this.#file = undefined;
      if (handle.statSync().size > confirmedBytes) handle.truncateSync(confirmedBytes);
    }
    for (const { path, unconfirmed } of this.#folders.splice(kept)) {
      for (const { name } of unconfirmed.values()) {
        Deno.removeSync(join(path, name), { recursive: true });
      }
    }
  }
}

function openFolder(path: string): OpenFolder {
  const unconfirmed = new Map<string, Deno.DirEntry>();
  for (const entry of [...Deno.readDirSync(path)]) {
    const name = entry.name.normalize("NFC");
    // Only one of the two forms can belong to the data set, and it can be fetched again.
    if (unconfirmed.has(name)) Deno.removeSync(join(path, entry.name), { recursive: true });
    else unconfirmed.set(name, entry);
  }
  return { path, unconfirmed };
}
