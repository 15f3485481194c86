// Implements file sets on top of the engines. Uploads are in set_uploads.ts. Here are the answers
// about sets and their members.

import type { TrustedTime } from "../../../../shared/base/trusted_time.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { setMissingMax } from "../../../../shared/base/limits.ts";
import {
  isFullPage,
  membersIn,
  missingIn,
  pageCount,
} from "../../../../shared/files/sets/member_page.ts";
import {
  decodeSetRecord,
  isComplete,
  pageKey,
  pagePrefix,
  type SetRecord,
} from "../../../../shared/files/sets/set_record.ts";
import type { NamePage } from "../../names/catalog_lists.ts";
import { readCounted } from "../activity.ts";
import type { Catalog } from "../../names/catalog.ts";
import type { Records } from "../../names/records.ts";
import type { ChangeCaller } from "../write_options.ts";
import { SetCompletion } from "./set_completion.ts";
import { SetReader } from "./set_reader.ts";
import { assertIndex, setIdOf, unknownSet } from "./set_refusals.ts";
import { type ReadSet, SetRegisters } from "./set_registers.ts";
import { createSetSweep } from "./set_sweep.ts";
import { SetTalk, type SetTalkPorts } from "./set_talk.ts";
import { SetUploads, type UploadPorts } from "./set_uploads.ts";
import type { ReadOptions } from "../read_results.ts";
import { requireCurrent } from "../pool_reads.ts";
import type { OpenMember, SetInfo, SetList, SetState } from "./sets.ts";

export interface SetPorts extends Omit<UploadPorts, "registers" | "completion" | "reader"> {
  readonly records: Pick<Records, "read" | "change">;
  readonly catalog: Pick<Catalog, "get" | "names" | "namesOnly" | "whenCached" | "bodyBytes">;
  /** See PoolPorts. */
  readonly freshCatalog: () => Promise<boolean>;
  readonly trustedNow: () => TrustedTime;
  /** Opened with setChannelLimits. */
  readonly channel: SetTalkPorts["channel"];
}

/** The file sets of a node. All methods throw SkyringError, which may have a `set_*` code. */
export type Sets = ReturnType<typeof createSets>;

/** After so many pages, other work gets its turn. */
const pagesPerTurn = 64;

/** Creates the service over a node's engines. */
export function createSets(ports: SetPorts) {
  const talk = new SetTalk(ports);
  const registers = new SetRegisters(ports.records, talk);
  const completion = new SetCompletion({ ...ports, talk }, registers);
  talk.answer({
    enter: (name, page) => registers.enterHere(name, page),
    finish: (id) => completion.finishHere(id),
  });
  const reader = new SetReader(ports);
  const uploads = new SetUploads({ ...ports, registers, completion, reader });
  const opened = async (text: string, signal?: AbortSignal) => {
    const id = setIdOf(text);
    await ports.assertReadable();
    const { record, ...read } = await registers.read(id);
    signal?.throwIfAborted();
    // If the node that took the last member died, this node completes the set.
    const set = record && await completion.finish(id, record);
    if (set === undefined) throw unknownSet(id);
    return { ...read, id, set };
  };
  return {
    add: uploads.add.bind(uploads),
    addAll: uploads.addAll.bind(uploads),

    /** @throws {SkyringError} set_unknown, set_incomplete, set_index_out_of_range */
    async open(
      text: string,
      index: number,
      signal?: AbortSignal,
      options?: ReadOptions,
    ): Promise<OpenMember> {
      const { id, set, stale } = await opened(text, signal);
      requireCurrent({ name: `set ${id}`, stale }, options);
      const { count } = set;
      assertIndex(id, index, count);
      if (!isComplete(set)) {
        const error =
          `Cannot create a proof for member ${index} of set ${id}: other members are missing`;
        throw new SkyringError("set_incomplete", error, { data: { id, setCount: count } });
      }
      const { dag, start, end, leaf, path } = await reader.find(set, index, signal);
      return {
        size: end - start,
        leaf,
        root: set.list.root,
        stale,
        proof: { index, treeSize: count, path },
        read: (range, signal) => {
          const part = { start: start + range.start, end: start + range.end };
          return readCounted(dag.read(part, signal), ports.activity);
        },
      };
    },

    /** @throws {SkyringError} set_unknown */
    async stat(text: string, options?: ReadOptions): Promise<SetState> {
      const { id, set, ...read } = await opened(text);
      const stale = !isComplete(set) && !await ports.freshCatalog() || read.stale;
      requireCurrent({ name: `set ${id}`, stale }, options);
      const missing = isComplete(set) ? [] : await missingOf(ports, id, set);
      return { ...infoOf(ports, id, { set, ...read, stale }), missing };
    },

    /** Sets in the order of their ids. `fresh` first fetches the other members' changes. */
    async list(
      { prefix, after, limit, fresh = false }: NamePage & { readonly fresh?: boolean },
    ): Promise<SetList> {
      await ports.assertReadable();
      const stale = fresh && !await ports.freshCatalog();
      const entries = await ports.catalog.whenCached(() =>
        ports.catalog.names("set", { prefix, after, limit: limit + 1 })
      );
      const shown = entries.slice(0, limit);
      const items = shown.flatMap(({ key: { name }, value }) => {
        const set = decodeSetRecord(value.body);
        const read = { modifiedAt: value.stamp[0], stale: false };
        return set === undefined ? [] : [infoOf(ports, name, { set, ...read })];
      });
      return { items, next: entries.length > limit ? shown.at(-1)?.key.name ?? null : null, stale };
    },

    /** @throws {SkyringError} set_unknown */
    async remove(text: string, caller: ChangeCaller = {}): Promise<void> {
      const id = setIdOf(text);
      await ports.assertReadable();
      ports.assertWritable();
      if (!await registers.remove(id, caller)) throw unknownSet(id);
    },

    /** The worker that removes the pages of complete and deleted sets. */
    worker: () => createSetSweep({ ...ports, registers, completion, talk }),
  };
}

/** The first missing indexes, from the catalog. */
async function missingOf(
  { catalog, clock }: Pick<SetPorts, "catalog" | "clock">,
  id: string,
  { life, count }: SetRecord,
): Promise<readonly number[]> {
  const missing: number[] = [];
  for (let page = 0; page < pageCount(count) && missing.length < setMissingMax; page++) {
    const body = catalog.get(pageKey(id, life, page))?.value.body;
    if (!isFullPage(body, { page, count })) missing.push(...missingIn(body, { page, count }));
    if (page % pagesPerTurn === 0) await clock.sleep(0);
  }
  return missing.slice(0, setMissingMax);
}

function infoOf(
  { catalog }: Pick<SetPorts, "catalog">,
  id: string,
  { set, modifiedAt, stale }: Omit<ReadSet, "record"> & { readonly set: SetRecord },
): SetInfo {
  const { count, life, list } = set;
  const { count: pages, bytes } = catalog.bodyBytes("member", pagePrefix(id, life));
  const present = list === undefined ? membersIn({ pages, bytes }) : count;
  return { id, count, present, root: list?.root, modifiedAt, stale };
}
