// Receipts make a form act once, whichever nodes get its copies, and bring its result to the next
// page. A node claims a receipt by consensus before it acts. A result may be a secret, so it is
// encrypted with a key that only the sender's requests contain.
//
// Each user has a fixed number of records, and each record keeps its newest receipts. So receipts
// are bounded, and leave no trail of tombstones.
//
// A pool that is full or has no quorum stores none, but its forms must work. The node's memory and
// a copy of the sealed result in the browser then recognize a repeat.

import { Buffer } from "node:buffer";
import { xchacha20poly1305 } from "@noble/ciphers/chacha.js";
import { managedNonce } from "@noble/ciphers/utils.js";
import * as v from "valibot";
import {
  hasCode,
  isRefusal,
  isSkyringError,
  SkyringError,
  undefinedIf,
} from "../../../../shared/base/errors.ts";
import { sha256Text, toHex } from "../../../../shared/base/hash.ts";
import { MiB } from "../../../../shared/base/limits.ts";
import { RecentMap } from "../../../../shared/base/recent_map.ts";
import { receiptFolder } from "../../../../shared/names/own_names.ts";
import { waitFor } from "../../../../shared/peer/wait.ts";
import { randomBytes } from "../../../platform/work/random.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";

/** How long a repeat is recognized. */
const keptMs = 24 * 3_600_000;
const [recordsPerOwner, receiptsPerRecord] = [8, 16];
/** With the receipts' other fields, it fits the size limit of a record. */
const sealedPerRecordMax = 48 * 1_024;
const rememberedCharactersMax = 16 * MiB;
/** How a copy waits for the node that has claimed its receipt. */
const [pollMs, waitMsMax] = [200, 15_000];

const entryShape = v.object({
  id: v.string(),
  at: v.number(),
  /** Set while the form runs, and if its node crashed meanwhile. */
  claim: v.optional(v.string()),
  sealed: v.optional(v.string()),
});

/** The receipts of one user, or of the admin token, oldest first. */
export const receiptRecords = {
  folder: receiptFolder,
  shape: v.object({ receipts: v.array(entryShape) }),
} as const;

type Entry = v.InferOutput<typeof entryShape>;

/** Names a submission. */
export interface ReceiptKey {
  /** Whose limit it counts toward. */
  readonly owner: string;
  /** Depends on the sender's credential and on the submission. The pool never stores it. */
  readonly secret: string;
}

/** The outcome of a submission that has run. */
export interface Receipt {
  /** When it finished, in ms since the epoch. */
  readonly at: number;
  /** Undefined if it was too large to keep, and another node has run the form. */
  readonly result: unknown;
  /** Whether other nodes can read it. */
  readonly isStored: boolean;
}

/** A submission that has not been recognized yet. */
interface Work {
  readonly act: () => Promise<unknown>;
  /** How it may use the pool. A sender who has not proved any right must not cause a write. */
  readonly storage: "write" | "read" | "none";
}

interface ReceiptPorts {
  readonly own: OwnRecords;
  readonly now: () => number;
}

/** The receipts as one node sees them. */
export class FormReceipts {
  readonly #ports: ReceiptPorts;
  readonly #running = new Map<string, Promise<Receipt>>();
  readonly #remembered = new RecentMap<string, { sealed: string; isStored: boolean }>(
    rememberedCharactersMax,
  );

  constructor(ports: ReceiptPorts) {
    this.#ports = ports;
  }

  /**
   * Runs `act`, unless some node has run it for this key. After a refusal, it may run again.
   * @throws what `act` throws; {SkyringError} outcome_unknown
   */
  once(
    key: ReceiptKey,
    work: Work,
  ): Promise<Receipt> {
    const { id } = placeOf(key);
    const known = this.#running.get(id) ?? this.#recall(key);
    if (known !== undefined) return Promise.resolve(known);
    const running = this.#run(key, work).finally(() => this.#running.delete(id));
    this.#running.set(id, running);
    return running;
  }

  /** The receipt of a finished submission. It writes nothing. */
  async find(key: ReceiptKey): Promise<Receipt | undefined> {
    const known = this.#recall(key);
    if (known !== undefined) return known;
    const entry = await undefinedIf(isRefusal, this.#read(key));
    return entry && entry.claim === undefined ? receiptIn(entry, key) : undefined;
  }

  async #run(
    key: ReceiptKey,
    { act, storage }: Work,
  ): Promise<Receipt> {
    const { id } = placeOf(key);
    const claim = randomBytes(8).toString("hex");
    const holder = storage === "none" ? undefined : await this.#claim(key, { claim, storage });
    if (holder !== undefined && holder.claim !== claim) return receiptIn(holder, key);
    const finish = (entry: Entry | undefined) =>
      holder !== undefined && this.#edit(key, () => entry);
    let result: unknown;
    try {
      result = await act();
    } catch (error) {
      // Any other failure may have had its effect, so the claim stays.
      if (isRefusal(error) && !hasCode(error, "outcome_unknown")) await finish(undefined);
      throw error;
    }
    const at = this.#ports.now();
    const sealed = sealReceipt({ at, result }, key);
    const fits = sealed.length <= sealedPerRecordMax;
    const isStored = await finish({ id, at, ...fits && { sealed } }) && fits;
    this.#remembered.set(id, { sealed, isStored }, sealed.length);
    return { at, result, isStored };
  }

  /** @returns this node's claim, or another's finished receipt; undefined if none can be stored */
  async #claim(
    key: ReceiptKey,
    { claim, storage }: Pick<Work, "storage"> & { readonly claim: string },
  ): Promise<Entry | undefined> {
    const mine = { id: placeOf(key).id, at: this.#ports.now(), claim };
    let holder: Entry | undefined;
    for (let waited = 0; waited < waitMsMax; waited += pollMs) {
      const isKnown = holder !== undefined ||
        storage === "write" && await this.#edit(key, (stored) => holder = stored ?? mine);
      if (!isKnown) {
        // A full pool can still read a receipt from before it filled up.
        holder = await undefinedIf(isSkyringError, this.#read(key));
        if (holder === undefined) return undefined;
      }
      if (holder?.claim === undefined || holder.claim === claim) return holder;
      await waitFor(pollMs);
      holder = await this.#read(key);
    }
    const text = "This form was already sent, but its result is unknown. " +
      "Check whether it took effect before you send it again";
    throw new SkyringError("outcome_unknown", text);
  }

  /** Replaces or removes a key's entry. @returns whether the pool has stored that */
  async #edit(
    key: ReceiptKey,
    replace: (stored: Entry | undefined) => Entry | undefined,
  ): Promise<boolean> {
    const { record, id } = placeOf(key);
    const edit = ({ receipts }: { receipts: Entry[] } = { receipts: [] }) => {
      const entry = replace(receipts.find((one) => one.id === id));
      return {
        receipts: bounded([...receipts.filter((one) => one.id !== id), entry ?? []].flat()),
      };
    };
    const change = this.#ports.own.change(receiptRecords, { id: record, edit });
    return await undefinedIf(isSkyringError, change.then(() => true)) ?? false;
  }

  async #read(key: ReceiptKey): Promise<Entry | undefined> {
    const { record, id } = placeOf(key);
    const stored = await this.#ports.own.get(receiptRecords, record, { tolerate: true });
    return stored?.value.receipts.find((one) => one.id === id);
  }

  #recall(key: ReceiptKey): Receipt | undefined {
    const known = this.#remembered.get(placeOf(key).id);
    const receipt = known && openReceipt(known.sealed, key);
    return receipt && { ...receipt, isStored: known.isStored };
  }
}

/** Deletes expired receipts, and the records that have no others. */
export async function removeOldReceipts(own: OwnRecords, now: number): Promise<void> {
  const isKept = ({ at }: Entry) => now - at <= keptMs;
  for await (const { id, value } of own.all(receiptRecords, { tolerate: true })) {
    if (value.receipts.length > 0 && value.receipts.every(isKept)) continue;
    const test = ({ receipts }: typeof value) => !receipts.some(isKept);
    if (await own.removeIf(receiptRecords, { id, test })) continue;
    const edit = ({ receipts }: typeof value) => ({ receipts: receipts.filter(isKept) });
    await own.changeIfThere(receiptRecords, { id, edit });
  }
}

/** Encrypts a receipt for the sender of its form. */
export function sealReceipt(
  { at, result }: Omit<Receipt, "isStored">,
  key: Pick<ReceiptKey, "secret">,
): string {
  const sealed = cipherOf(key).encrypt(Buffer.from(JSON.stringify({ at, result })));
  return Buffer.from(sealed).toString("base64url");
}

/** Decrypts a receipt; undefined if it belongs to another key. */
export function openReceipt(sealed: string, key: Pick<ReceiptKey, "secret">): Receipt | undefined {
  try {
    const plain = cipherOf(key).decrypt(Buffer.from(sealed, "base64url"));
    return { ...JSON.parse(new TextDecoder().decode(plain)), isStored: false };
  } catch {
    return undefined;
  }
}

function receiptIn({ at, sealed = "" }: Entry, key: ReceiptKey): Receipt {
  return { at, result: openReceipt(sealed, key)?.result, isStored: true };
}

/** Keeps the newest receipts. Older ones lose their results first, but still stop a repeat. */
function bounded(receipts: readonly Entry[]): Entry[] {
  let characters = 0;
  return receipts.slice(-receiptsPerRecord).reverse().map(({ sealed, ...entry }) => {
    characters += sealed?.length ?? 0;
    return sealed === undefined || characters > sealedPerRecordMax ? entry : { ...entry, sealed };
  }).reverse();
}

function placeOf({ owner, secret }: ReceiptKey): { record: string; id: string } {
  const digest = sha256Text(`receipt id\n${secret}`);
  const record = `${owner}-${(digest[31] ?? 0) % recordsPerOwner}`;
  return { record, id: toHex(digest).slice(0, 32) };
}

function cipherOf({ secret }: Pick<ReceiptKey, "secret">) {
  return managedNonce(xchacha20poly1305)(sha256Text(`receipt key\n${secret}`));
}
