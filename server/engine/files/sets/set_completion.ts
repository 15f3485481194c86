// Completes a set when all its members are there: stores the list with its Merkle tree, and then
// writes the root into the set's record. Any node can do this at any time, because equal members
// give equal blocks and the same root. So it does not matter which node took the last member, or
// whether that node died right then. Normally the first owner of the record does it for all.
//
// The node that fills the last page finds all others full. Each node looks after its page was
// decided, and reads through a quorum what its own catalog lacks.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import { isFullPage, membersOf, pageCount } from "../../../../shared/files/sets/member_page.ts";
import { listBlocks } from "../../../../shared/files/sets/set_list.ts";
import {
  isComplete,
  pageKey,
  setKey,
  type SetList,
  type SetRecord,
} from "../../../../shared/files/sets/set_record.ts";
import { hashBlock } from "../../blocks/block_hash.ts";
import type { PushPorts } from "../../blocks/push.ts";
import type { Activity } from "../activity.ts";
import type { Catalog } from "../../names/catalog.ts";
import type { Records } from "../../names/records.ts";
import { storeBlocks } from "./member_store.ts";
import type { SetRegisters } from "./set_registers.ts";
import type { SetTalk } from "./set_talk.ts";

export interface CompletionPorts extends PushPorts {
  readonly catalog: Pick<Catalog, "get">;
  readonly records: Pick<Records, "read">;
  readonly talk: Pick<SetTalk, "isFirst" | "finish">;
  readonly activity: Pick<Activity, "countPush">;
}

/** Sets whose first gap is remembered. Forgetting one only costs time. */
const gapsMax = 1_000;
/** After so many pages, other work gets its turn. */
const pagesPerTurn = 64;

/** Completes sets through this node. */
export class SetCompletion {
  readonly #ports: CompletionPorts;
  readonly #registers: SetRegisters;
  readonly #running = new Map<string, Promise<SetRecord | undefined>>();
  /** By life: all pages before this one are full. They stay full. */
  readonly #gaps = new RecentMap<string, number>(gapsMax);

  constructor(ports: CompletionPorts, registers: SetRegisters) {
    this.#ports = ports;
    this.#registers = registers;
  }

  /**
   * Completes the set if all its members are there.
   * @returns its present record; undefined if it was deleted meanwhile
   * @throws {SkyringError} no_quorum, busy, and as a push
   */
  async finish(id: string, set: SetRecord): Promise<SetRecord | undefined> {
    if (isComplete(set) || !await this.#isFull(id, set)) return set;
    const { talk } = this.#ports;
    if (!talk.isFirst(setKey(id)) && await talk.finish(id)) {
      const { record } = await this.#registers.read(id);
      if (record?.life !== set.life || isComplete(record)) return record;
    }
    return await this.#completeOnce(id, set);
  }

  /** Completes a set for another node, if it is full. @throws as finish() */
  async finishHere(id: string): Promise<void> {
    const { record } = await this.#registers.read(id);
    if (record === undefined || isComplete(record) || !await this.#isFull(id, record)) return;
    await this.#completeOnce(id, record);
  }

  async #completeOnce(id: string, set: SetRecord): Promise<SetRecord | undefined> {
    const known = this.#running.get(set.life);
    if (known !== undefined) return await known;
    const running = this.#ports.activity.countPush(() => this.#complete(id, set))
      .finally(() => this.#running.delete(set.life));
    this.#running.set(set.life, running);
    return await running;
  }

  async #isFull(id: string, set: SetRecord): Promise<boolean> {
    const { catalog, records, clock } = this.#ports;
    const { life, count } = set;
    const pages = pageCount(count);
    let page = this.#gaps.get(life) ?? 0;
    for (; page < pages; page++) {
      const key = pageKey(id, life, page);
      if (!isFullPage(catalog.get(key)?.value.body, { page, count })) {
        const { value } = await records.read(key);
        if (!isFullPage(value?.body, { page, count })) break;
      }
      if (page % pagesPerTurn === 0) await clock.sleep(0);
    }
    this.#gaps.set(life, Math.max(page, this.#gaps.get(life) ?? 0));
    return page === pages;
  }

  async #complete(id: string, set: SetRecord): Promise<SetRecord | undefined> {
    const { catalog } = this.#ports;
    const { life, count, replicas } = set;
    const members = function* () {
      for (let page = 0; page < pageCount(count); page++) {
        const body = catalog.get(pageKey(id, life, page))?.value.body;
        // Another node completed the set and removed the pages, or this catalog was emptied.
        if (body === undefined || !isFullPage(body, { page, count })) throw lacking(id, page);
        yield* membersOf(body, page);
      }
    };
    let list: SetList | undefined;
    const blocks = function* () {
      list = yield* listBlocks(members(), { count, hash: hashBlock });
    };
    await storeBlocks(this.#ports, blocks(), { replicas });
    return list && await this.#registers.complete(id, set, list);
  }
}

function lacking(id: string, page: number): SkyringError {
  const text =
    `Cannot complete set ${id}: this node does not have page ${page} of its member list; try again`;
  return new SkyringError("unavailable", text, { data: { id, page }, retriable: true });
}
