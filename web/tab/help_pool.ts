// The job "help the pool". It takes the blocks with the fewest copies, as its node lists them,
// until the storage limit is reached. Each tab sends its own seed, so that tabs choose different
// blocks of equal rarity.

import { messageOf } from "../../shared/base/errors.ts";
import { counted } from "../../shared/base/words.ts";
import { type KeepPorts, whyFull } from "./keep_file.ts";
import { toTake } from "./file_list.ts";
import { waitFor } from "../../shared/peer/wait.ts";

const askedMax = 256;
/** The next question after all listed blocks are here, because rarity changes slowly. */
const contentMs = 15_000;
const againMs = 3_000;

/** What the job reports. */
export interface HelpWord {
  coming: number;
  note: string;
}

/** Helps until `signal` aborts. Never rejects. */
export async function helpPool(
  options: Omit<KeepPorts, "files"> & { readonly seed: number; readonly word: HelpWord },
  signal: AbortSignal,
): Promise<void> {
  const { api, store, taker, seed, word } = options;
  const say = (note: string) => {
    word.note = note;
    options.onChange();
  };
  while (!signal.aborted) {
    let restMs = againMs;
    try {
      const rare = await api.rare({ limit: askedMax, seed }, signal);
      const missing = rare.filter(({ cid }) => !store.has(cid));
      const room = store.roomFor("pool");
      const fitting = missing.filter(({ size }) => size <= room);
      // No node has a coded leaf to send. The page's node decodes it, if the visitor may read it.
      const anyWay = fitting.some(({ coded }) => coded);
      let found = 0;
      let full = missing.length > 0 && fitting.length === 0;
      word.coming = fitting.length;
      if (fitting.length > 0) say("");
      await taker.takeAll(fitting.map(({ cid }) => toTake(cid)), {
        signal,
        anyWay,
        onEach(_block, taken) {
          word.coming = Math.max(0, word.coming - 1);
          if (taken === "held") found += 1;
          full ||= taken === "full";
          options.onChange();
          return taken === "full" ? "enough" : "go on";
        },
      });
      const absent = fitting.length - found;
      const progress = absent > 0
        ? `${counted(absent, "block")} could not be fetched yet`
        : missing.length === 0 && rare.length > 0
        ? "this tab has all blocks that its node offers at the moment"
        : "";
      // A pause has cleared the note.
      if (!signal.aborted) say(full ? whyFull(store) : progress);
      // With an empty list, the node has not looked through its files yet.
      const content = full || (rare.length > 0 && missing.length === 0) || (anyWay && found === 0);
      restMs = content ? contentMs : found === 0 ? againMs : 0;
    } catch (error) {
      if (!signal.aborted) say(messageOf(error));
    }
    word.coming = 0;
    await waitFor(restMs, signal);
  }
}
