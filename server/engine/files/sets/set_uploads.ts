// Adds members to sets. The content is stored first, and then the register of its page decides
// whether it belongs to the set. The node that fills the last page completes it.

import { SkyringError } from "../../../../shared/base/errors.ts";
import { leafIn, pageOfMember, type SetMember } from "../../../../shared/files/sets/member_page.ts";
import { isComplete, pageKey, type SetRecord } from "../../../../shared/files/sets/set_record.ts";
import { allInOrder } from "../../../platform/work/all_in_order.ts";
import type { Activity } from "../activity.ts";
import type { PullPorts } from "../../blocks/pull.ts";
import type { ChangePorts } from "../write_options.ts";
import type { Catalog } from "../../names/catalog.ts";
import { hashLeaf, pushMember, smallMember, storeBlocks } from "./member_store.ts";
import type { SetCompletion } from "./set_completion.ts";
import type { SetReader } from "./set_reader.ts";
import {
  assertCount,
  assertIndex,
  assertSameCount,
  assertSameLeaf,
  setIdOf,
  unknownSet,
} from "./set_refusals.ts";
import type { Entered, SetRegisters } from "./set_registers.ts";
import type { MemberPlace, StreamedMember, WholeMember } from "./sets.ts";

export interface UploadPorts extends PullPorts, ChangePorts {
  readonly catalog: Pick<Catalog, "get">;
  readonly activity: Activity;
  readonly registers: SetRegisters;
  readonly completion: SetCompletion;
  readonly reader: SetReader;
}

/** An upload that took longer reads the set's record again: it may be another set now. */
const recordFreshMs = 10_000;
/** How long the answer to the last member waits for the root. A large set needs longer. */
const rootWaitMs = 5_000;

/** Adds members through this node. */
export class SetUploads {
  readonly #ports: UploadPorts;

  constructor(ports: UploadPorts) {
    this.#ports = ports;
  }

  /**
   * Adds a member of any size. The same content again is no error.
   * @returns its leaf hash, 32 bytes @throws {SkyringError} set_index_taken, set_count_mismatch,
   * set_index_out_of_range, and as a push
   */
  async add(text: string, member: StreamedMember, signal?: AbortSignal): Promise<Uint8Array> {
    const id = setIdOf(text);
    const { activity, clock, assertRoom } = this.#ports;
    const { index, count, contentLength } = member;
    await this.#assertTakes(id, [member]);
    assertRoom(contentLength);
    const begunAt = clock.now();
    const set = await this.#begin(id, count);
    const there = await this.#leafOf(id, set, index);
    if (there !== undefined) {
      // The content need not be stored, because it is there already or is refused.
      const { bytes, leaf } = hashLeaf(member.body);
      for await (const _ of bytes) signal?.throwIfAborted();
      assertSameLeaf(id, index, { there, leaf: leaf() });
      return there;
    }
    return await activity.countPush(async () => {
      const options = { replicas: set.replicas, signal };
      const stored = await pushMember(this.#ports, member, options);
      const late = clock.now() - begunAt > recordFreshMs;
      await this.#enter(id, late ? await this.#begin(id, count) : set, [stored]);
      return stored.leaf;
    });
  }

  /**
   * Adds members of at most `smallBytesMax` bytes together. If one is refused, others may have been
   * added. @throws as add()
   */
  async addAll(text: string, members: readonly WholeMember[], signal?: AbortSignal): Promise<void> {
    const id = setIdOf(text);
    const { activity, assertRoom } = this.#ports;
    const [first] = members;
    if (first === undefined) return;
    await this.#assertTakes(id, members);
    assertRoom(members.reduce((sum, { bytes }) => sum + bytes.length, 0));
    const set = await this.#begin(id, first.count);
    const fresh: ReturnType<typeof smallMember>[] = [];
    for (const { index, bytes } of members) {
      const member = smallMember(index, bytes);
      const there = await this.#leafOf(id, set, index);
      if (there === undefined) fresh.push(member);
      else assertSameLeaf(id, index, { there, leaf: member.leaf });
    }
    if (fresh.length === 0) return;
    await activity.countPush(async () => {
      await storeBlocks(this.#ports, fresh, { replicas: set.replicas, signal });
      await this.#enter(id, set, fresh);
    });
  }

  async #assertTakes(id: string, members: readonly MemberPlace[]): Promise<void> {
    await this.#ports.assertReadable();
    this.#ports.assertWritable();
    const [first] = members;
    for (const { index, count } of members) {
      assertCount(count);
      assertSameCount(id, first?.count ?? count, count);
      assertIndex(id, index, count);
    }
  }

  /** The set, which is created if it does not exist. */
  async #begin(id: string, count: number): Promise<SetRecord> {
    const { registers, policyReplicas } = this.#ports;
    const replicas = policyReplicas?.() ?? this.#ports.replicas();
    const { record, stale } = await registers.read(id, { count, replicas });
    if (stale) {
      const text =
        `Cannot determine the current state of set ${id}: too few of its voters responded`;
      throw new SkyringError("no_quorum", text, { data: { id }, retriable: true });
    }
    if (record === undefined) throw unknownSet(id);
    assertSameCount(id, record.count, count);
    return record;
  }

  /** The leaf hash at an index, if this node knows it. */
  async #leafOf(id: string, set: SetRecord, index: number): Promise<Uint8Array | undefined> {
    const { catalog, reader } = this.#ports;
    if (isComplete(set)) return (await reader.find(set, index)).leaf;
    return leafIn(catalog.get(pageKey(id, set.life, pageOfMember(index)))?.value.body, index);
  }

  async #enter(id: string, set: SetRecord, members: readonly SetMember[]): Promise<void> {
    const { registers, completion, clock } = this.#ports;
    const enter = async (member: SetMember): Promise<Entered> => {
      // A late upload may find the set complete.
      const there = isComplete(set) ? await this.#leafOf(id, set, member.index) : undefined;
      const entered = there === undefined
        ? await registers.enter(id, set, member)
        : { leaf: there, isFull: false };
      assertSameLeaf(id, member.index, { there: entered.leaf, leaf: member.leaf });
      return entered;
    };
    if (!(await allInOrder(members.map(enter))).some(({ isFull }) => isFull)) return;
    // If this fails, the members are there all the same, and the next reader completes the set.
    const finished = completion.finish(id, set).catch(() => undefined);
    await Promise.race([finished, clock.sleep(rootWaitMs)]);
  }
}
