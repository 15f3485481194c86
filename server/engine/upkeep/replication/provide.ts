// Tells the DHT which roots this group has. With --public, this lets peers outside the netmap find
// them, and /routing answers from it. In a large pool, a pull asks the DHT when no owner has a
// block (dht_holders.ts). The owners of a root announce it when it is new, and again before its
// record expires.

import type { Cid } from "../../../../shared/base/ids.ts";
import { MiB } from "../../../../shared/base/limits.ts";
import { counted } from "../../../../shared/base/words.ts";
import { slotOfCid } from "../../../../shared/cluster/ring/slot.ts";
import { decodeCurrent } from "../../../../shared/files/file_entry.ts";
import type { Providers } from "../../../platform/net/host/providers.ts";
import type { Catalog } from "../../names/catalog.ts";
import type { RingView } from "../../blocks/place.ts";
import type { StepReport, WorkerOptions } from "../../../platform/work/workers.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";

export interface ProvideOptions {
  readonly catalog: Catalog;
  readonly providers: Pick<Providers, "provide">;
  readonly ring: RingView;
  readonly now: () => number;
  /** Whether announcements are needed: in a small group each node answers for itself. */
  readonly needed: () => boolean;
  /** Whether strangers ask the DHT. Otherwise only the roots of large files are announced. */
  readonly isPublic: boolean;
}

const everyMs = 5_000;
/** The DHT keeps provider records for 48 h; the kad-dht specification says to renew after 22 h. */
const againMs = 22 * 3_600_000;
const provideTimeoutMs = 30_000;
const pageFiles = 100;
/** After each page of a pass. With very many files it is shorter, so that no record expires. */
const pauseMsMax = 200;
const newRootsMax = 10_000;
/** Three announcements cost some hundred messages: more than a file of this size costs to store. */
const announcedBytesMin = 64 * MiB;

/** Creates the worker. */
export function createProvider(options: ProvideOptions): WorkerOptions {
  const fresh = new Set<Cid>();
  let after: string | undefined;
  let passAt = 0;
  let beganAt = 0;
  const rootOf = (body: Uint8Array) => {
    const file = decodeCurrent(body);
    return options.isPublic || (file?.size ?? 0) >= announcedBytesMin ? file?.cid : undefined;
  };
  const provide = async (cid: Cid, signal: AbortSignal) => {
    const { ring } = options;
    const slot = slotOfCid(cid);
    if (!ring.placement().ownersOf(slot, 3).includes(ring.self)) return;
    const deadline = AbortSignal.any([signal, AbortSignal.timeout(provideTimeoutMs)]);
    await options.providers.provide(cid, deadline);
  };
  const step = async (signal: AbortSignal): Promise<StepReport> => {
    if (!options.needed()) return { more: false, progress: "no announcements are needed" };
    for (const cid of [...fresh].slice(0, pageFiles)) {
      await provide(cid, signal);
      fresh.delete(cid);
    }
    if (fresh.size > 0) {
      return { more: true, progress: `${counted(fresh.size, "new file")} to announce in the DHT` };
    }
    if (options.now() < passAt) {
      return { more: false, progress: "all files announced in the DHT" };
    }
    if (after === undefined) beganAt = options.now();
    const page = await options.catalog.whenCached(() =>
      options.catalog.names("file", { prefix: "", after, limit: pageFiles })
    );
    for (const { value } of page) {
      const root = rootOf(value.body);
      if (root !== undefined) await provide(root, signal);
    }
    after = page.length === pageFiles ? page.at(-1)?.key.name : undefined;
    if (after === undefined) passAt = beganAt + againMs;
    else {
      const pages = options.catalog.count("file") / pageFiles;
      await waitFor(Math.min(pauseMsMax, againMs / 4 / pages), signal);
      signal.throwIfAborted();
    }
    return { more: after !== undefined, progress: "announcing files in the DHT" };
  };
  const onStart = (wake: () => void) =>
    options.catalog.onChange((changes) => {
      if (!options.needed()) {
        [passAt, after] = [0, undefined]; // a whole pass announces them when that is needed
        return;
      }
      const files = changes.filter(({ entry }) => entry.key.kind === "file");
      for (const { entry } of files) {
        const root = rootOf(entry.value.body);
        if (root !== undefined && fresh.size < newRootsMax) fresh.add(root);
      }
      if (fresh.size > 0) wake();
    });
  return { name: "provide", needs: [], everyMs, step, onStart };
}
