// The registers of sets: one for each set, and one for each page of members while it fills. Calls
// that come together share an operation (batches.ts). Members that come through several nodes meet
// at one of them (set_talk.ts), because proposers of one register would hold each other up.
//
// Invariant: the register of a page decides who was first at an index, whichever nodes propose.

import { hasCode, SkyringError } from "../../../../shared/base/errors.ts";
import type { RecordKey } from "../../../../shared/cluster/consensus/value.ts";
import {
  isFullPage,
  leafIn,
  pageOf,
  pageOfMember,
  type SetMember,
  withPage,
} from "../../../../shared/files/sets/member_page.ts";
import {
  decodeSetRecord,
  encodeSetRecord,
  pageKey,
  setKey,
  type SetList,
  type SetRecord,
} from "../../../../shared/files/sets/set_record.ts";
import { Batches } from "../../../platform/work/batches.ts";
import type { ChangeCaller } from "../write_options.ts";
import type { RecordEdit, Records, RecordWrite } from "../../names/records.ts";
import { changeOf } from "../../names/request_mark.ts";
import type { SetTalk } from "./set_talk.ts";

/** A set's record as it was read. */
export interface ReadSet {
  readonly record: SetRecord | undefined;
  /** Milliseconds since the epoch of the record's last change; 0 without a record. */
  readonly modifiedAt: number;
  readonly stale: boolean;
}

/** How to begin a set that does not exist. */
type Beginning = Pick<SetRecord, "count" | "replicas">;

/** The page after a member was entered. */
export interface Entered {
  /** The leaf hash at the index: of this member, or of another one that was first. */
  readonly leaf: Uint8Array;
  readonly isFull: boolean;
}

/** Attempts at a change while owners stop answering midway. */
const attemptsMax = 3;
const deletion: RecordEdit = (current) => current && { deleted: true, body: new Uint8Array() };

/** Reads and changes the registers of sets. Methods throw as Records. */
export class SetRegisters {
  readonly #records: Pick<Records, "read" | "change">;
  readonly #reads = new Batches<Beginning | undefined, ReadSet>(
    (id, wanted) => this.#read(id, wanted.find((one) => one !== undefined)),
    { batchMax: Infinity },
  );
  readonly #sends = new Batches<Uint8Array, Uint8Array>(
    (name, pages) => this.#send(name, pages),
    { batchMax: Infinity },
  );
  readonly #changes = new Batches<Uint8Array, Uint8Array>(
    (name, pages) => this.#change(name, pages),
    { batchMax: Infinity },
  );
  readonly #talk: Pick<SetTalk, "isFirst" | "enter">;

  constructor(
    records: Pick<Records, "read" | "change">,
    talk: Pick<SetTalk, "isFirst" | "enter">,
  ) {
    this.#records = records;
    this.#talk = talk;
  }

  /** Reads a set. With `begin`, one that does not exist is created. */
  read(id: string, begin?: Beginning): Promise<ReadSet> {
    return this.#reads.add(id, begin);
  }

  /** Enters a member into its page, unless the index has one already. */
  async enter(id: string, set: SetRecord, member: SetMember): Promise<Entered> {
    const page = pageOfMember(member.index);
    const key = pageKey(id, set.life, page);
    const lane = this.#talk.isFirst(key) ? this.#changes : this.#sends;
    const body = await lane.add(key.name, pageOf([member], set.replicas));
    const leaf = leafIn(body, member.index);
    if (leaf !== undefined) return { leaf, isFull: isFullPage(body, { page, count: set.count }) };
    const text = `Cannot tell whether member ${member.index} was added to set ${id}; try again`;
    throw new SkyringError("outcome_unknown", text, { retriable: true });
  }

  /** Enters members that came to another node. @returns the page as it is now */
  enterHere(name: string, page: Uint8Array): Promise<Uint8Array> {
    return this.#changes.add(name, page);
  }

  /** Makes a set complete, if it still exists. @returns its record, or undefined */
  async complete(id: string, set: SetRecord, list: SetList): Promise<SetRecord | undefined> {
    const { value } = await this.#settle(setKey(id), (current) => {
      const now = current && decodeSetRecord(current.body);
      if (now === undefined || now.life !== set.life || now.list !== undefined) return undefined;
      return { deleted: false, body: encodeSetRecord({ ...now, list }) };
    });
    const record = value && decodeSetRecord(value.body);
    return record?.life === set.life ? record : undefined;
  }

  /** Deletes a set. @returns false when there is none */
  async remove(id: string, caller: ChangeCaller): Promise<boolean> {
    return (await this.#records.change(setKey(id), deletion, changeOf(caller, "delete"))).ok;
  }

  /** Deletes a page of members. */
  async removePage(name: string): Promise<void> {
    await this.#records.change({ kind: "member", name }, deletion);
  }

  async #read(id: string, begin: Beginning | undefined): Promise<ReadSet> {
    const key = setKey(id);
    const { value, stale } = await this.#records.read(key);
    const found = value && decodeSetRecord(value.body);
    if (found !== undefined || begin === undefined) {
      return { record: found, modifiedAt: value?.stamp[0] ?? 0, stale };
    }
    const body = encodeSetRecord({ ...begin, life: newLife() });
    const written = await this.#settle(key, (current) => {
      return current === undefined ? { deleted: false, body } : undefined;
    });
    const record = written.value && decodeSetRecord(written.value.body);
    return { record, modifiedAt: written.value?.stamp[0] ?? 0, stale: false };
  }

  /** Members for a page of another node: it joins them with those of all nodes. */
  async #send(name: string, pages: readonly Uint8Array[]): Promise<Uint8Array> {
    const page = joined(pages);
    return await this.#talk.enter({ name, page }) ?? await this.#changes.add(name, page);
  }

  async #change(name: string, pages: readonly Uint8Array[]): Promise<Uint8Array> {
    const more = joined(pages);
    const { value } = await this.#settle({ kind: "member", name }, (current) => {
      const body = withPage(current?.body, more);
      return body && { deleted: false, body };
    });
    return value?.body ?? more;
  }

  /**
   * Makes a change whose edit refuses a value that has it already. So the change may be repeated
   * when nobody knows whether it was made. @throws as Records.change()
   */
  async #settle(key: RecordKey, edit: RecordEdit): Promise<RecordWrite> {
    for (let attempt = 1;; attempt++) {
      try {
        return await this.#records.change(key, edit);
      } catch (error) {
        const isOpen = hasCode(error, "outcome_unknown");
        if (!isOpen || attempt === attemptsMax) throw error;
      }
    }
  }
}

/** One page of the members of all. If several have an index, the first one stays. */
function joined([first = new Uint8Array(), ...others]: readonly Uint8Array[]): Uint8Array {
  return others.reduce((page, other) => withPage(page, other) ?? page, first);
}

/** 8 characters, 41 random bits: enough to tell the lives of one id apart. */
function newLife(): string {
  const [number = 0] = crypto.getRandomValues(new BigUint64Array(1));
  return number.toString(36).slice(-8).padStart(8, "0");
}
