// File sets: ordered lists of members under one Merkle root. The client computes the root from what
// it uploads and remembers it. So it notices when a node answers with another member, another set
// or another tree, and asks the next node.

import * as v from "valibot";
import { setApi } from "../../shared/api/endpoints/set_endpoints.ts";
import { SkyringError } from "../../shared/base/errors.ts";
import { toHex } from "../../shared/base/hash.ts";
import { provesMember } from "../../shared/files/merkle/proof.ts";
import { leafHash, RootBuilder } from "../../shared/files/merkle/tree.ts";
import { memberAnswer, type setAnswer } from "../../shared/api/set_answers.ts";
import type { Shaped } from "../../shared/api/fields.ts";
import { callApi, itemsOf, requestFor } from "./api_call.ts";
import type { CallOptions, Connection } from "./connection.ts";
import { bodyOf, bytesIn, type Content } from "./sent_body.ts";
import type { SetRoot, SetStore } from "./set_store.ts";

/** Requests at the same time when a whole set is uploaded. */
const uploadsAtOnce = 4;
/** Members up to this size share a request, which has about this many members and bytes. */
const smallBytesMax = 64 * 1024;
const batchMax = 100;
const batchBytes = 1024 * 1024;
/** How long a node may take to store such a request. Milliseconds. */
const batchQuietMs = 120_000;

const proofShape = memberAnswer.entries.proof;

/** A member on its way, and the number of members of its set. */
interface Member {
  readonly index: number;
  readonly content: Uint8Array;
  readonly size: number;
}

/** A set. `missing` has the first 1,000 indexes without a member, except in a list. */
export interface SetInfo extends Pick<Shaped<typeof setAnswer>, "id" | "root" | "missing"> {
  /** The number of members when it is complete. */
  readonly size: number;
}

/** The sets of a pool. All methods throw SkyringError, or the reason of an abort. */
export class Sets {
  readonly #connection: Connection;
  readonly #store: SetStore;

  constructor(connection: Connection, store: SetStore) {
    this.#connection = connection;
    this.#store = store;
  }

  /**
   * Stores a whole set and remembers its root. After a failure, call it again with the same
   * members. @throws {SkyringError} set_index_taken, when the set has another member there
   */
  async put(
    id: string,
    members: readonly Content[],
    options: CallOptions = {},
  ): Promise<SetRoot> {
    const tree = new RootBuilder();
    const leaves = new Map<number, Uint8Array>();
    let next = 0;
    const read = async (): Promise<Member> => {
      const index = next++;
      const bytes = await bytesOf(members[index] ?? "");
      // Members are read side by side, and the tree takes them in order.
      leaves.set(index, leafHash(bytes));
      for (let leaf = leaves.get(tree.size); leaf; leaf = leaves.get(tree.size)) {
        leaves.delete(tree.size);
        tree.add(leaf);
      }
      return { index, content: bytes, size: members.length };
    };
    const upload = async () => {
      while (next < members.length) {
        const batch: Member[] = [];
        for (let bytes = 0; next < members.length && batch.length < batchMax;) {
          const member = await read();
          bytes += member.content.length;
          if (member.content.length > smallBytesMax) await this.add(id, member, options);
          else batch.push(member);
          if (bytes >= batchBytes) break;
        }
        if (batch.length > 0) await this.#addAll(id, batch, options);
      }
    };
    await Promise.all(Array.from({ length: uploadsAtOnce }, upload));
    const known = { size: members.length, root: `0x${toHex(tree.root())}` };
    const info = await this.info(id, options);
    if (info.root !== known.root) {
      const message = `Cannot store set ${id}: the node computed a different Merkle root`;
      throw new SkyringError("bad_proof", message, { data: { root: info.root ?? "none" } });
    }
    await this.#store.set(id, known);
    return known;
  }

  /**
   * Adds one member of a set of `size` members. Members may come in any order, from several
   * programs and through several nodes. @returns its leaf hash, in hexadecimal
   */
  async add(
    id: string,
    { index, content, size }: {
      readonly index: number;
      readonly content: Content;
      readonly size: number;
    },
    options: CallOptions = {},
  ): Promise<string> {
    const bytes = await bytesOf(content);
    const { hash } = await callApi(this.#connection, setApi.putMember, {
      ...options,
      params: { id, index },
      query: { count: size },
      body: bodyOf(bytes),
    });
    if (hash === `0x${toHex(leafHash(bytes))}`) return hash;
    throw wrongMember(id, { index, base: this.#connection.base });
  }

  /** Small members in one request. The set's root shows later whether all are right. */
  async #addAll(id: string, batch: readonly Member[], options: CallOptions): Promise<void> {
    const json = batch.map(({ index, content, size }) => {
      return { index, content: `0x${toHex(content)}`, setCount: size };
    });
    const ask = { ...options, params: { id }, json, isRepeatable: true, quietMs: batchQuietMs };
    await this.#connection.askWhole(...requestFor(setApi.addMembers, ask));
  }

  /** Remembers the root of a set that another program has stored. */
  async trust(id: string, root: SetRoot): Promise<void> {
    await this.#store.set(id, root);
  }

  /** What this client remembers of a set. */
  known(id: string): Promise<SetRoot | undefined> {
    return this.#store.get(id);
  }

  /**
   * Reads one member and checks that it stands at this index of the remembered set. If a node
   * answers with anything else, the next one is asked. @throws {SkyringError} bad_proof
   */
  async get(id: string, index: number, options: CallOptions = {}): Promise<Uint8Array> {
    const known = await this.#store.get(id);
    if (known === undefined) {
      const message = `Cannot verify members of set ${id}: this client does not know its Merkle ` +
        "root; call trust() first";
      throw new SkyringError("set_unknown", message);
    }
    const headers = { accept: "application/octet-stream" };
    const liars: string[] = [];
    for (;;) {
      const asked = { ...options, params: { id, index }, headers, except: liars };
      const request = requestFor(setApi.getMember, asked);
      const { response: answer, bytes } = await this.#connection.askWhole(...request);
      const base = this.#connection.baseOf(answer);
      if (isMember(bytes, { index, known, proof: answer.headers.get("skyring-proof") })) {
        return bytes;
      }
      liars.push(base);
      if (liars.length >= this.#connection.count) throw wrongMember(id, { index, base });
    }
  }

  /** What the node knows of a set. */
  async info(id: string, options: CallOptions = {}): Promise<SetInfo> {
    return infoOf(await callApi(this.#connection, setApi.getSet, { ...options, params: { id } }));
  }

  /** All sets whose ids begin with `prefix`. */
  async *list(prefix = "", options: CallOptions = {}): AsyncGenerator<SetInfo> {
    const sets = itemsOf(this.#connection, setApi.listSets, { ...options, query: { prefix } });
    for await (const set of sets) yield infoOf({ ...set, missing: [] });
  }

  /** Deletes a set, and forgets its root. */
  async delete(id: string, options: CallOptions = {}): Promise<void> {
    await this.#connection.ask(...requestFor(setApi.deleteSet, { ...options, params: { id } }));
    await this.#store.delete(id);
  }
}

function isMember(
  bytes: Uint8Array,
  { index, known, proof }: {
    readonly index: number;
    readonly known: SetRoot;
    readonly proof: string | null;
  },
): boolean {
  const read = v.safeParse(v.pipe(v.string(), v.parseJson(), proofShape), proof);
  if (!read.success || read.output.treeSize !== known.size || read.output.index !== index) {
    return false;
  }
  const path = read.output.proof.map(bytesOfHex);
  return provesMember(
    leafHash(bytes),
    { index, treeSize: known.size, path },
    { root: bytesOfHex(known.root) },
  );
}

function wrongMember(
  id: string,
  { index, base }: { readonly index: number; readonly base: string },
): SkyringError {
  const message =
    `Cannot trust ${base}: it sent the wrong content for member ${index} of set ${id}`;
  return new SkyringError("bad_proof", message, { data: { base, index } });
}

function infoOf({ id, setCount, root, missing }: Shaped<typeof setAnswer>): SetInfo {
  return { id, size: setCount, root, missing };
}

async function bytesOf(content: Content): Promise<Uint8Array> {
  if (content instanceof Uint8Array) return content;
  return await bytesIn(bodyOf(content).open());
}

function bytesOfHex(text: string): Uint8Array {
  return Uint8Array.from(text.slice(2).match(/../g) ?? [], (pair) => Number.parseInt(pair, 16));
}
