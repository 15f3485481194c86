// Applies the rule of quotas (shared/files/quota.ts) to the writes of one node. A write reserves
// its bytes before it stores the first one, and keeps them until its name is in the catalog. So
// writes at the same time cannot pass a quota together, unless they go through different nodes.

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
    const { folder } = limited;
    const { isPart } = write;
    let held = 0;
    const hold = (bytes: number) => {
      const sum = (this.#arriving.get(folder) ?? 0) + bytes - held;
      if (sum > 0) this.#arriving.set(folder, sum);
      else this.#arriving.delete(folder);
      held = bytes;
    };
    const resize = async (bytes: number): Promise<void> => {
      for (let waitedMs = 0;; waitedMs += askEveryMs) {
        const freed = await this.#freedBy(write, limited);
        const usage = await this.#ports.usage.of(folder);
        const left = limited.quota - usage.bytes;
        const others = (this.#arriving.get(folder) ?? 0) - held;
        const adds = isPart ? bytes : Math.max(0, bytes - freed);
        if (adds <= held) return;
        const room = roomForWrite({ left: left - others, freed, isPart });
        if (bytes <= room) return hold(adds);
        // Another node may just have freed space, or stored the file that this write replaces.
        if (waitedMs === 0 && bytes <= limited.quota + usage.bytes) {
          await this.#ports.freshCatalog();
          continue;
        }
        // The catalog may have some of the other writes already, which then count twice.
        const mayFitSoon = bytes <= roomForWrite({ left: left + others, freed, isPart });
        const { partBytes } = usage;
        if (!mayFitSoon || waitedMs >= waitMsMax) {
          throw overQuota(limited, { bytes, room, partBytes });
        }
        await waitFor(askEveryMs);
      }
    };
    await resize(write.bytes);
    return {
      resize,
      async *counted(body) {
        let bytes = 0;
        for await (const piece of body) {
          bytes += piece.length;
          if (bytes > write.bytes) await resize(bytes);
          yield piece;
        }
      },
      release: () => hold(0),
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

function overQuota(
  { folder, quota }: Limited,
  { bytes, room, partBytes }: Readonly<Record<"bytes" | "room" | "partBytes", number>>,
): SkyringError {
  const parts = partBytes > 0 ? `, and unfinished uploads are using ${formatSize(partBytes)}` : "";
  const text =
    `Cannot store ${formatSize(bytes)} in ${folder}/: only ${formatSize(room)} is left of ` +
    `the folder's quota of ${formatSize(quota)}${parts}`;
  return new SkyringError("full", text, { data: { bucket: folder, quota } });
}
