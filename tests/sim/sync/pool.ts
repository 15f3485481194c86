// A model of the pool: conditional writes, file IDs, the change feed, shares, and folder renames
// that run as jobs in the order of server/engine/jobs/folders/folder_moves.ts.

import { SkyringError } from "../../../shared/base/errors.ts";
import { sha256Text } from "../../../shared/base/hash.ts";
import { cidOfDigest } from "../../../shared/blocks/cid.ts";
import type { FolderMove } from "../../../shared/files/lineage.ts";
import { renamed } from "../../../shared/jobs/folders/attachment.ts";
import type { KnownFile } from "../../../web/client/file_info.ts";
import type { LinkOptions } from "../../../web/client/files.ts";
import type { Scheduler } from "./scheduler.ts";

type Rename = Pick<FolderMove, "from" | "to">;

export class ModelPool {
  readonly files = new Map<string, KnownFile>();
  readonly texts = new Map<string, string>();
  /** The CIDs that each name has had. */
  readonly versions = new Map<string, string[]>();
  /** The folders that a guest can read. */
  readonly shares = new Set<string>();
  readonly log: (string | Rename & { readonly movedAt: number | null })[] = [];
  readonly moves: FolderMove[] = [];
  readonly jobs = new Set<Rename>();
  /** The generation of the change feed. Incrementing it expires all existing cursors. */
  epoch = 0;
  onWrite: (name: string, text: string) => void = () => {};
  readonly #clock: Scheduler;

  constructor(clock: Scheduler) {
    this.#clock = clock;
  }

  namesIn(folder: string): string[] {
    return [...this.files.keys()].filter((name) => name.startsWith(folder)).sort();
  }

  textOf(name: string): string {
    return this.texts.get(this.get(name).cid) ?? "";
  }

  get(name: string): KnownFile {
    const file = this.files.get(name);
    if (file === undefined) throw new SkyringError("not_found", `Cannot find ${name}`);
    return file;
  }

  put(name: string, text: string, options: LinkOptions = {}): KnownFile {
    const cid = cidOfDigest(sha256Text(text), "raw");
    this.texts.set(cid, text);
    return this.link(name, cid, options);
  }

  link(name: string, cid: string, { onlyIf, formerly = "", mtime, mode }: LinkOptions): KnownFile {
    const [old, source, text = ""] = [
      this.files.get(name),
      this.files.get(formerly),
      this.texts.get(cid),
    ];
    if (onlyIf !== undefined && old?.cid !== (onlyIf === "absent" ? undefined : onlyIf.cid)) {
      throw new SkyringError("precondition_failed", `Cannot write ${name}`);
    }
    const modifiedAt = ++this.#clock.now;
    const id = (source?.cid === cid ? source : old)?.id ?? `id${this.log.length}`;
    const file = {
      name,
      id,
      cid,
      size: text.length,
      mtime,
      mode,
      modifiedAt,
      blocks: 1,
      writer: "",
    };
    this.files.set(name, file);
    this.versions.set(name, [
      cid,
      ...new Set([name, formerly].flatMap((one) => this.versions.get(one) ?? [])),
    ]);
    this.log.push(name);
    this.onWrite(name, text);
    return file;
  }

  delete(name: string, cid = this.get(name).cid): void {
    if (this.get(name).cid !== cid) throw new SkyringError("precondition_failed", name);
    this.files.delete(name);
    this.log.push(name);
  }

  /**
   * Rejects a request if a parent folder of `name` was renamed after the given change feed cursor.
   * The real check is in server/api/rest/rename_condition.ts.
   */
  requireNotRenamed(name: string, { unlessRenamed: cursor }: LinkOptions): void {
    if (cursor === undefined) return;
    const [epoch, position] = cursor.split(".").map(Number);
    const renamed = this.log.slice(epoch === this.epoch ? position : 0).some((one) =>
      typeof one !== "string" && (name.startsWith(one.from) || name.startsWith(one.to))
    );
    if (renamed) throw new SkyringError("precondition_failed", name, { data: { renamed } });
  }

  /** Starts a folder rename job. Resolves when the job ends, with an error per unmoved file. */
  move(job: Rename): Promise<{ readonly detail: string }[]> {
    const { from, to } = job;
    const busy = [...this.jobs].flatMap((other) => [other.from, other.to]);
    if (
      busy.some((one) => [from, to].some((name) => one.startsWith(name) || name.startsWith(one)))
    ) {
      throw new SkyringError("conflict", "another operation has started to move it");
    }
    if (to.startsWith(from) || from.startsWith(to)) throw new SkyringError("bad_request", "nested");
    if (this.namesIn(from).length === 0) throw new SkyringError("not_found", from);
    if (this.namesIn(to).length > 0) throw new SkyringError("exists", to);
    this.jobs.add(job);
    this.log.push({ ...job, movedAt: null });
    return this.#runJob(job).finally(() => this.jobs.delete(job));
  }

  async #runJob(job: Rename): Promise<{ readonly detail: string }[]> {
    const shares = [...this.shares].filter((share) => share.startsWith(job.from));
    for (const share of shares) this.shares.add(renamed(share, job));
    const linked = new Map<string, string>();
    const forEachFile = async (deletesOldName: boolean) => {
      for (const name of this.namesIn(job.from)) {
        await this.#clock.turn("pool");
        const [file, to] = [this.files.get(name), renamed(name, job)];
        if (file === undefined) continue;
        if (linked.get(name) !== file.cid) {
          if (![undefined, file.cid, linked.get(name)].includes(this.files.get(to)?.cid)) continue;
          linked.set(name, this.link(to, file.cid, { ...file, formerly: name }).cid);
        }
        if (!deletesOldName) continue;
        this.delete(name);
        linked.delete(name);
      }
    };
    await forEachFile(false);
    const move = { ...job, movedAt: ++this.#clock.now };
    this.moves.push(move);
    this.log.push({ ...move });
    for (const share of shares) this.shares.delete(share);
    await forEachFile(true);
    // `linked` now has only files that the job copied to the new folder, but that a user then
    // deleted from the old folder. Delete them from the new folder too.
    for (const [name, cid] of linked) {
      if (this.files.get(renamed(name, job))?.cid === cid) this.delete(renamed(name, job));
    }
    await forEachFile(true);
    move.movedAt = ++this.#clock.now;
    return this.namesIn(job.from).map((name) => ({ detail: `${name} was not moved` }));
  }
}
