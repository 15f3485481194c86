// Tells the DHT which roots this group has. With --public, this lets peers outside the netmap find
// them, and /routing answers from it. No pull asks the DHT: the ring says who owns a block. The
// owners of a root announce it when it is new, and again before its record expires.

import type { Cid } from "../../../shared/base/ids.ts";
import { slotOfCid } from "../../../shared/ring/slot.ts";
import { decodeFileRecord } from "../../../shared/names/file_record.ts";
import type { Providers } from "../../platform/net/providers.ts";
import type { Catalog } from "../names/catalog.ts";
import type { RingView } from "../blocks/place.ts";
import type { StepReport, Workers } from "../../platform/work/workers.ts";

export interface ProvideOptions {
  readonly catalog: Catalog;
  readonly providers: Pick<Providers, "provide">;
  readonly ring: RingView;
  readonly workers: Workers;
  readonly now: () => number;
  /** Whether announcements are needed: in a small group each node answers for itself. */
  readonly needed: () => boolean;
}

const everyMs = 5_000;
/** The DHT keeps provider records for 48 h; the kad-dht specification says to renew after 22 h. */
const againMs = 22 * 3_600_000;
const provideTimeoutMs = 30_000;
const pageFiles = 100;
const newRootsMax = 10_000;

/** Starts the loop. */
export function startProviding(options: ProvideOptions): void {
  const fresh = new Set<Cid>();
  let after: string | undefined;
  let passAt = 0;
  const provide = async (cid: Cid, signal: AbortSignal) => {
    const { ring } = options;
    const slot = slotOfCid(cid);
    if (!ring.placement().ownersOf(slot, 3).includes(ring.self)) return;
    const deadline = AbortSignal.any([signal, AbortSignal.timeout(provideTimeoutMs)]);
    await options.providers.provide(cid, deadline);
  };
  const step = async (signal: AbortSignal): Promise<StepReport> => {
    if (!options.needed()) return { more: false, progress: "every node answers for itself" };
    for (const cid of [...fresh].slice(0, pageFiles)) {
      await provide(cid, signal);
      fresh.delete(cid);
    }
    if (fresh.size > 0) return { more: true, progress: `${fresh.size} new roots to announce` };
    if (options.now() < passAt) return { more: false, progress: "all roots announced" };
    const page = options.catalog.names("file", { prefix: "", after, limit: pageFiles });
    for (const { value } of page) {
      const file = decodeFileRecord(value.body);
      if (file !== undefined) await provide(file.cid, signal);
    }
    after = page.length === pageFiles ? page.at(-1)?.key.name : undefined;
    if (after === undefined) passAt = options.now() + againMs;
    return { more: after !== undefined, progress: "announcing roots" };
  };
  const { wake } = options.workers.start({ name: "provide", everyMs, step });
  options.catalog.onChange((changes) => {
    if (!options.needed()) {
      [passAt, after] = [0, undefined]; // a whole pass announces them when that is needed
      return;
    }
    const files = changes.filter(({ entry }) => entry.key.kind === "file");
    for (const { entry } of files) {
      const file = decodeFileRecord(entry.value.body);
      if (file !== undefined && fresh.size < newRootsMax) fresh.add(file.cid);
    }
    if (files.length > 0) wake();
  });
}
