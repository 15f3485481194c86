// Applies the rule of quotas (shared/files/quota.ts) to the writes of one node. A write reserves
// its bytes before it stores the first one, and keeps them until its name is in the catalog. So
// writes at the same time cannot pass a quota together, unless they go through different nodes.
//
// Once a node knows of a quota, it decides each write after a catalog refresh that began after the
// write did. If that refresh completes, the usage includes the changes made through other nodes.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import type { VersioningSettings } from "../../../../shared/files/buckets/versioning.ts";
import { decodeCurrent } from "../../../../shared/files/file_entry.ts";
import { fileKey } from "../../../../shared/files/file_record.ts";
import { bytesFreedBy, quotaFolderOf, roomForWrite } from "../../../../shared/files/quota.ts";
import { isOwnName } from "../../../../shared/names/own_names.ts";
import type { QuotaRules, QuotaWrite, Reservation } from "../new_versions.ts";
import type { Catalog } from "../../names/catalog.ts";
import type { BucketUsage } from "./bucket_usage.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import type { FreshCatalog } from "../../names/fresh_page.ts";

interface QuotaPorts {
  readonly catalog: Pick<Catalog, "get">;
  readonly usage: BucketUsage;
  /** The settings of a top folder, as this node knows them. */
  readonly settingsOf: (folder: string) => Promise<VersioningSettings>;
  readonly freshCatalog: FreshCatalog;
}

/** A top folder that has a quota. */
interface Limited {
  readonly folder: string;
  readonly quota: number;
  readonly settings: VersioningSettings;
}

/** The bytes that one write has reserved. */
interface Claim {
  readonly write: QuotaWrite;
  readonly folder: string;
  held: number;
  isReleased: boolean;
}

/** Why a write does not fit now. */
interface Shortage extends Limited {
  readonly bytes: number;
  readonly room: number;
  readonly partBytes: number;
  readonly mayFitSoon: boolean;
}

/** A write waits this long for other writes in its way, since they may fail or free room. */
const waitMsMax = 3_000;
const askEveryMs = 20;
/** Versions may exceed a quota by this share, so that few writes cause a scan of their folder. */
const trimAfterShare = 0.1;

const unlimited: Reservation = {
  counted: (body) => body,
  resize: () => Promise.resolve(),
  release: () => undefined,
};

/** The quotas as one node keeps them. */
export class Quotas implements QuotaRules {
  readonly #ports: QuotaPorts;
  /** The reserved bytes, by folder. */
  readonly #arriving = new Map<string, number>();
  /** By folder, the bytes of versions that its last trim left; Infinity while one is running. */
  readonly #trimmedTo = new Map<string, number>();

  constructor(ports: QuotaPorts) {
    this.#ports = ports;
  }

  async countsRenames(name: string): Promise<boolean> {
    const folder = quotaFolderOf(name);
    const { quota, versioning } = folder === undefined ? {} : await this.#ports.settingsOf(folder);
    return (quota ?? versioning) !== undefined;
  }

  async reserve(write: QuotaWrite): Promise<Reservation> {
    const limited = write.isCounted ? undefined : await this.#limitOf(write.name);
    if (limited === undefined) return unlimited;
    const claim: Claim = { write, folder: limited.folder, held: 0, isReleased: false };
    const release = () => {
      claim.isReleased = true;
      this.#hold(claim, 0);
    };
    let admission: Promise<void> | undefined;
    const resize = async (bytes: number): Promise<void> => {
      if (bytes === 0) return;
      await (admission ??= this.#admit(claim, bytes));
      await this.#waitForRoom(claim, bytes);
    };
    if (write.bytes > 0) {
      const shortage = await this.#tryHold(claim, write.bytes);
      // This size only asks whether the folder has a quota, so the usage does not matter.
      if (shortage && write.bytes === Number.MAX_SAFE_INTEGER) throw overQuota(shortage);
      admission = this.#admit(claim, write.bytes);
      admission.catch(release);
      // A write that seems to fit stores its blocks during the refresh; resize() awaits it.
      if (shortage || write.isDryRun) await admission;
    }
    return {
      resize,
      async *counted(body) {
        let bytes = 0;
        for await (const piece of body) {
          bytes += piece.length;
          if (bytes > write.bytes || claim.isReleased) await resize(bytes);
          yield piece;
        }
      },
      release,
    };
  }

  async overrunOf(name: string): Promise<Limited | undefined> {
    const limited = await this.#limitOf(name);
    if (limited === undefined) return undefined;
    const { spareBytes } = await this.#ports.usage.of(limited.folder);
    return spareBytes > 2 * limited.quota ? limited : undefined;
  }

  async whenOverrun(name: string, trim: Parameters<QuotaRules["whenOverrun"]>[1]): Promise<void> {
    const limited = await this.#limitOf(name);
    if (limited === undefined || !name.startsWith(`${limited.folder}/`)) return;
    const { folder, quota } = limited;
    if (quota === 0) return; // It may have been meant as "no limit" (quota_values.ts).
    const spareBytes = async () => (await this.#ports.usage.of(folder)).spareBytes;
    const [bytes, last = 0] = [await spareBytes(), this.#trimmedTo.get(folder)];
    if (last === Infinity) return;
    // A trim may fail, or find that a move counts twice. The next one then waits for new versions.
    if (bytes <= Math.max(quota, last) + trimAfterShare * quota) {
      return void this.#trimmedTo.set(folder, Math.min(last, bytes));
    }
    this.#trimmedTo.set(folder, Infinity);
    let left = bytes;
    try {
      await trim(limited);
      left = Math.min(bytes, await spareBytes());
    } finally {
      this.#trimmedTo.set(folder, left);
    }
  }

  /** Decides on a write. If the refresh is incomplete, the usage that this node knows applies. */
  async #admit(claim: Claim, bytes: number): Promise<void> {
    await this.#ports.freshCatalog();
    if (await this.#tryHold(claim, bytes, { rechecks: true })) {
      await this.#waitForRoom(claim, bytes);
    }
  }

  async #waitForRoom(claim: Claim, bytes: number): Promise<void> {
    for (let waitedMs = 0;; waitedMs += askEveryMs) {
      const shortage = await this.#tryHold(claim, bytes);
      if (shortage === undefined) return;
      if (!shortage.mayFitSoon || waitedMs >= waitMsMax) throw overQuota(shortage);
      await waitFor(askEveryMs);
    }
  }

  /** Reserves space if the write fits. With `rechecks`, its earlier reservation is void. */
  async #tryHold(
    claim: Claim,
    bytes: number,
    { rechecks = false } = {},
  ): Promise<Shortage | undefined> {
    const { write, write: { isPart }, folder } = claim;
    const limited = await this.#limitOf(write.name);
    if (limited === undefined) return undefined;
    // Under a quota of 0 nothing limits earlier versions, so a replacement frees nothing.
    const freed = limited.quota === 0 ? 0 : await this.#freedBy(write, limited);
    const { bytes: used, partBytes } = await this.#ports.usage.of(folder);
    if (rechecks) this.#hold(claim, 0);
    const adds = isPart ? bytes : Math.max(0, bytes - freed);
    if (adds <= claim.held || claim.isReleased) return undefined;
    const left = limited.quota - used;
    const others = (this.#arriving.get(folder) ?? 0) - claim.held;
    const room = roomForWrite({ left: left - others, freed, isPart });
    if (bytes <= room) return void this.#hold(claim, adds);
    // The catalog may have some of the other writes already, which then count twice.
    const mayFitSoon = bytes <= roomForWrite({ left: left + others, freed, isPart });
    return { ...limited, bytes, room, partBytes, mayFitSoon };
  }

  #hold(claim: Claim, bytes: number): void {
    const sum = (this.#arriving.get(claim.folder) ?? 0) + bytes - claim.held;
    if (sum > 0) this.#arriving.set(claim.folder, sum);
    else this.#arriving.delete(claim.folder);
    claim.held = bytes;
  }

  async #freedBy(write: QuotaWrite, { folder, settings }: Limited): Promise<number> {
    const files = [];
    for (const file of write.replaced()) {
      // A content that two names share after a rename counts until both are replaced.
      const isShared = file.isRenamed && file.cid !== undefined &&
        await this.#ports.usage.isSharedByRename(folder, file.cid);
      if (!isShared) files.push(file);
    }
    const isResent = write.isPart && isOwnName(write.name);
    const resent = isResent && this.#ports.catalog.get(fileKey(write.name))?.value;
    const part = resent ? decodeCurrent(resent.body)?.size ?? 0 : 0;
    return files.reduce((sum, file) => sum + bytesFreedBy(file, settings), part);
  }

  async #limitOf(name: string): Promise<Limited | undefined> {
    const folder = quotaFolderOf(name);
    if (folder === undefined) return undefined;
    const settings = await this.#ports.settingsOf(folder);
    return settings.quota === undefined ? undefined : { folder, quota: settings.quota, settings };
  }
}

function overQuota({ folder, quota, bytes, room, partBytes }: Shortage): SkyringError {
  const parts = partBytes > 0 ? `, and unfinished uploads are using ${formatSize(partBytes)}` : "";
  const remedy = quota === 0 ? ". An admin can raise the quota, or set it to `none`" : "";
  const text =
    `Cannot store ${formatSize(bytes)} in ${folder}/: only ${formatSize(room)} is left of ` +
    `the folder's quota of ${formatSize(quota)}${parts}${remedy}`;
  return new SkyringError("full", text, { data: { bucket: folder, quota } });
}
