// Looks after the pages of sets, in which members are listed while a set fills. A full set whose
// last node died is completed. The pages of a complete or deleted set are removed. One node does
// this for each set: the first owner of its record that answers.
//
// Pages of a complete set stay for a while. A walk over all files that began before may rely on
// them to find the members' blocks.

import { counted } from "../../../../shared/base/words.ts";
import { isSkyringError, undefinedIf } from "../../../../shared/base/errors.ts";
import { setPagesStayMs } from "../../../../shared/base/limits.ts";
import { membersIn } from "../../../../shared/files/sets/member_page.ts";
import {
  decodeSetRecord,
  isComplete,
  ownerOfPage,
  pagePrefix,
  setKey,
} from "../../../../shared/files/sets/set_record.ts";
import { forEachConcurrent } from "../../../platform/work/semaphore.ts";
import type { StepReport, WorkerOptions } from "../../../platform/work/workers.ts";
import type { Catalog } from "../../names/catalog.ts";
import type { SetCompletion } from "./set_completion.ts";
import type { SetRegisters } from "./set_registers.ts";
import type { SetTalk } from "./set_talk.ts";
import { hasElapsed, type TrustedTime } from "../../../../shared/base/trusted_time.ts";

interface SetSweepOptions {
  readonly catalog: Pick<Catalog, "get" | "namesOnly" | "whenCached" | "bodyBytes">;
  readonly talk: Pick<SetTalk, "isFirst">;
  readonly registers: Pick<SetRegisters, "read" | "removePage">;
  readonly completion: Pick<SetCompletion, "finish">;
  readonly trustedNow: () => TrustedTime;
}

const everyMs = 30_000;
const pagesAtOnce = 500;
const removesAtOnce = 4;

/** Creates the worker. */
export function createSetSweep(options: SetSweepOptions): WorkerOptions {
  const { catalog } = options;
  let after: string | undefined;
  let removed = 0;
  const step = async (): Promise<StepReport> => {
    const progress = () =>
      `${counted(removed, "temporary record")} of complete or deleted file sets removed`;
    const [name] = await catalog.whenCached(() =>
      catalog.namesOnly("member", { prefix: "", after, limit: 1 })
    );
    const page = name === undefined ? undefined : ownerOfPage(name);
    if (page === undefined) {
      after = name;
      return { more: name !== undefined, progress: progress() };
    }
    const prefix = pagePrefix(page.id, page.life);
    // Names of pages have digits after the prefix, so this is behind the last one.
    after = `${prefix}~`;
    // If too few nodes respond, the next sweep tries again.
    if (
      options.talk.isFirst(setKey(page.id)) &&
      await undefinedIf(isSkyringError, isOver(options, page))
    ) {
      const names = catalog.namesOnly("member", { prefix, after: undefined, limit: pagesAtOnce });
      await forEachConcurrent(names, removesAtOnce, (one) => options.registers.removePage(one));
      removed += names.length;
      if (names.length === pagesAtOnce) after = prefix;
    }
    return { more: true, progress: progress() };
  };
  return { name: "sets", needs: ["mayDelete", "keepsBlocks"], everyMs, step };
}

/** Whether a life's pages are of no more use. Completes the set if it is only full. */
async function isOver(
  options: SetSweepOptions,
  { id, life }: { readonly id: string; readonly life: string },
): Promise<boolean> {
  const { catalog, registers, completion, trustedNow } = options;
  const known = catalog.get(setKey(id))?.value;
  const set = known && decodeSetRecord(known.body);
  if (known === undefined || set?.life !== life) {
    // The set was deleted, unless this catalog lacks its record.
    const { record, stale } = await registers.read(id);
    return !stale && record?.life !== life;
  }
  if (isComplete(set)) {
    return hasElapsed(trustedNow(), { since: known.stamp[0], ms: setPagesStayMs });
  }
  const { count: pages, bytes } = catalog.bodyBytes("member", pagePrefix(id, life));
  if (membersIn({ pages, bytes }) === set.count) await completion.finish(id, set);
  return false;
}
