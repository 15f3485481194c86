// Lets the downloads of small files share requests. A batch names content by its CID, so it does
// not confirm that the listing is current. Only files that are new on this computer use it: an
// outdated one replaces nothing, and the next round corrects it.

import type { Step } from "../../shared/sync/sides.ts";
import type { KnownFile } from "../../web/client/file_info.ts";
import { SmallFiles } from "../transfer/small_files.ts";
import type { Round } from "./step_context.ts";

/** This many downloads run at once anyway, so a batch would save no round trip. */
const singlesMax = 32;

/** The batched downloads of one round. */
export class BatchedDownloads {
  readonly #round: Round;
  readonly #small: SmallFiles;
  readonly #files = new Map<string, KnownFile>();

  constructor(round: Round, steps: readonly Step[]) {
    const { context, host, survey, common, sources } = round;
    // A batch arrives at full speed, and would exceed a rate limit.
    const isUsed = host.controls?.throttle.downloads === undefined;
    [this.#round, this.#small] = [round, new SmallFiles(context.client, { isUsed })];
    for (const { deed, name } of steps) {
      const file = deed === "pull" ? survey.there.get(name) : undefined;
      if (file === undefined || !this.#small.includes(file)) continue;
      const isNew = !survey.here.has(name) && !common.has(name);
      if (isNew && sources.pathFor(name) === undefined) this.#files.set(name, file);
    }
    if (this.#files.size <= singlesMax) this.#files.clear();
  }

  includes({ deed, name }: Step): boolean {
    return deed === "pull" && this.#files.has(name);
  }

  /** Starts `work` once the content has arrived, so that its checks of the disk are fresh. */
  async run(step: Step, work: (step: Step, fetched?: Uint8Array) => Promise<void>): Promise<void> {
    const file = this.includes(step) ? this.#files.get(step.name) : undefined;
    if (file === undefined) return await work(step);
    if (await this.#round.remote.hasNewRenames({ waits: false })) return;
    await this.#small.pull(file, (fetched) => work(step, fetched));
  }
}
