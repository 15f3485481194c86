// Keys with values of up to 1 MiB, for programs. Each key is one register, so reads and conditional
// writes are exact. A small value lies in the register itself: its deciders are its copies.
// For a larger value, the register names blocks. A pool of one or two nodes has only one decider,
// so there all values are blocks.

import { Buffer } from "node:buffer";
import { createHash } from "node:crypto";
import { joined, only } from "../../../../shared/base/bytes.ts";
import { staleHint } from "../../../../shared/api/stale_reads.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { idEnding, type NodeId } from "../../../../shared/base/ids.ts";
import {
  decidersUsual,
  keyBytesMax,
  registerContentBytesMax,
  valueBytesMax,
} from "../../../../shared/base/limits.ts";
import type { Ballot, Value, Written } from "../../../../shared/cluster/consensus/value.ts";
import {
  decodeKeyRecord,
  encodeKeyRecord,
  keyFault,
  keyOf,
  type KeyRecord,
} from "../../../../shared/names/key_record.ts";
import { openDag, type PullPorts } from "../../blocks/pull.ts";
import { pushBytes } from "../../blocks/push.ts";
import type { Activity } from "../activity.ts";
import type { ChangeCaller, ChangePorts } from "../write_options.ts";
import type { Catalog } from "../../names/catalog.ts";
import { freshPage, type FreshPagePorts } from "../../names/fresh_page.ts";
import type { NameQuery } from "../../names/name_search.ts";
import { type RecordRead, type Records, staleReadMs } from "../../names/records.ts";
import { requestMark } from "../../names/request_mark.ts";

/** What a list shows of a key. */
export interface KeyInfo {
  readonly key: string;
  /** Changes with every write: the entity tag. undefined: another write has followed already. */
  readonly version: string | undefined;
  readonly type: string;
  readonly size: number;
  /** Milliseconds since the epoch. */
  readonly modifiedAt: number;
}

export interface KeyValue extends KeyInfo {
  readonly version: string;
  readonly bytes: Uint8Array;
  /** The answer of single owners: a newer value may exist. */
  readonly stale: boolean;
}

/** What a precondition can test about a key. */
export type KeyVersion = Pick<KeyValue, "version" | "modifiedAt">;

/** `matches`: the current version is one of these. `allows` gets undefined for a missing key. */
export type KeyCondition =
  | { readonly kind: "absent" }
  | { readonly kind: "judged"; readonly allows: (current: KeyVersion | undefined) => boolean }
  | { readonly kind: "matches"; readonly versions: readonly string[] };

export interface KeyPut extends ChangeCaller {
  readonly key: string;
  readonly bytes: Uint8Array;
  readonly type: string;
  readonly condition?: KeyCondition | undefined;
}

export interface KeyPage {
  readonly items: readonly KeyInfo[];
  readonly next: string | null;
  /** Not every node answered, so keys may be missing. */
  readonly stale: boolean;
}

/** Keys through this node. Methods throw SkyringError: no_quorum, outcome_unknown, busy ... */
export type Keys = ReturnType<typeof createKeys>;

export interface KeyRead {
  readonly stale?: boolean;
  readonly signal?: AbortSignal;
}

export interface KeyRemoval extends ChangeCaller {
  readonly condition?: KeyCondition | undefined;
}

export interface KeysPorts extends PullPorts, ChangePorts, FreshPagePorts {
  readonly records: Pick<Records, "read" | "change">;
  readonly catalog: FreshPagePorts["catalog"] & Pick<Catalog, "names" | "whenCached">;
  readonly activity: Pick<Activity, "pushBegan">;
  /** Members of the pool. */
  readonly members: () => number;
}

/** The keys of a pool. @throws never */
export function createKeys(ports: KeysPorts) {
  return {
    /** With `stale`, single owners may answer. @throws {SkyringError} not_found, unavailable */
    async get(key: string, { stale: mayBeStale = false, signal }: KeyRead = {}): Promise<KeyValue> {
      await ports.assertReadable();
      const limits = mayBeStale ? { deadlineMs: staleReadMs } : {};
      const found = await ports.records.read(keyOf(key), limits);
      const { value } = found;
      const record = value && decodeKeyRecord(value.body);
      if (value === undefined || record === undefined) throw notFound(key);
      const known = record.blocks !== undefined || value.content !== undefined;
      if (found.stale && !known) throw tooFewAnswers(key);
      if (found.stale && !mayBeStale) throw tooFewAnswers(key, staleHint);
      const bytes = await bytesOf(ports, { key, record, found, signal });
      const { version, type, size, modifiedAt } = infoOf(key, value, record);
      return { key, version, type, size, modifiedAt, bytes, stale: found.stale };
    },

    /** @throws {SkyringError} bad_name, too_large, precondition_failed, full */
    async put(put: KeyPut): Promise<{ readonly created: boolean; readonly info: KeyInfo }> {
      const { key, bytes, type, condition } = put;
      await ports.assertReadable();
      ports.assertWritable();
      refuseKey(key);
      if (bytes.length > valueBytesMax) throw tooLarge(bytes.length);
      const end = ports.activity.pushBegan();
      try {
        const written = await store(ports, put);
        const options = changeOf(put, () => `put ${type} ${digestOf(bytes)}`);
        const done = await ports.records.change(
          keyOf(key),
          (current) => conditionHolds(condition, current) ? written : undefined,
          options,
        );
        if (!done.ok) throw conditionFailed(key, done.value);
        const { value, version = versionIfSame(value, written), before } = done;
        const [size, modifiedAt] = [bytes.length, value.stamp[0]];
        const info = { key, type, size, modifiedAt, version: version && versionText(version) };
        return { created: before === undefined, info };
      } finally {
        end();
      }
    },

    /** @throws {SkyringError} not_found, precondition_failed */
    async remove(key: string, { condition, ...caller }: KeyRemoval = {}): Promise<void> {
      await ports.assertReadable();
      ports.assertWritable();
      const done = await ports.records.change(
        keyOf(key),
        (current) =>
          current !== undefined && conditionHolds(condition, current)
            ? { deleted: true, body: new Uint8Array(0) }
            : undefined,
        changeOf(caller, () => "delete"),
      );
      if (done.ok) return;
      throw done.value === undefined ? notFound(key) : conditionFailed(key, done.value);
    },

    /** Keys in the order of their bytes, after the key `after`. */
    async list(query: Omit<NameQuery, "words">): Promise<KeyPage> {
      await ports.assertReadable();
      const { prefix, after } = query;
      const scope = { kind: "key", prefix, after, fresh: after === undefined } as const;
      return await freshPage(
        ports,
        scope,
        () => ports.catalog.whenCached(() => pageOf(ports, query)),
      );
    },
  };
}

function pageOf(
  { catalog }: KeysPorts,
  { prefix, after, limit }: Omit<NameQuery, "words">,
): Omit<KeyPage, "stale"> {
  const entries = catalog.names("key", { prefix, after, limit: limit + 1 });
  const items = entries.slice(0, limit).flatMap(({ key: { name }, value }) => {
    const record = decodeKeyRecord(value.body);
    return record === undefined ? [] : [infoOf(name, value, record)];
  });
  return { items, next: entries.length > limit ? entries[limit - 1]?.key.name ?? null : null };
}

/** Stores a large value as blocks. @returns what the register gets */
async function store(
  ports: KeysPorts,
  { bytes, type, signal }: KeyPut,
): Promise<Omit<Written, "stamp">> {
  const replicas = ports.policyReplicas?.() ?? ports.replicas();
  const size = bytes.length;
  const deciders = ports.members() < decidersUsual ? 1 : decidersUsual;
  if (size <= registerContentBytesMax && replicas <= deciders) {
    return { deleted: false, body: encodeKeyRecord({ type, size }), content: bytes };
  }
  ports.assertRoom(size);
  const { root } = await pushBytes(ports, only(bytes), { replicas, signal });
  const body = encodeKeyRecord({ type, size, blocks: { root, replicas } });
  return { deleted: false, body };
}

async function bytesOf(
  ports: KeysPorts,
  { key, record, found, signal }: {
    readonly key: string;
    readonly record: KeyRecord;
    readonly found: RecordRead;
    readonly signal: AbortSignal | undefined;
  },
): Promise<Uint8Array> {
  const { size, blocks } = record;
  if (blocks === undefined) {
    const content = found.value?.content;
    if (content !== undefined) return content;
    // Only the catalogs still knew the key after its deciders' disks were given up.
    const text = `Cannot read key ${key}: its value was lost with the nodes that were forgotten`;
    throw new SkyringError("unavailable", text, { data: { key } });
  }
  const file = await openDag(ports, blocks.root, { replicas: blocks.replicas, signal });
  return joined(await Array.fromAsync(file.read({ start: 0, end: size }, signal)));
}

function changeOf({ request, signal }: ChangeCaller, what: () => string) {
  return { mark: request === undefined ? undefined : requestMark(request, what()), signal };
}

function digestOf(bytes: Uint8Array): string {
  return createHash("sha256").update(bytes).digest("base64url");
}

/** The version of a value that another node has written for the same request. */
function versionIfSame(value: Value, written: Omit<Written, "stamp">): Ballot | undefined {
  const nothing = new Uint8Array(0);
  const isSame = Buffer.compare(value.body, written.body) === 0 &&
    Buffer.compare(value.content ?? nothing, written.content ?? nothing) === 0;
  return isSame ? value.version : undefined;
}

/** A version as text for entity tags. The end of a node's id is enough within one pool. */
function versionText([epoch, round, node, boot]: Ballot): string {
  return `${epoch}.${round}.${boot}.${idEnding(node satisfies NodeId)}`;
}

function infoOf(
  key: string,
  value: Value,
  { type, size }: KeyRecord,
): KeyInfo & Pick<KeyValue, "version"> {
  const { version, stamp: [modifiedAt] } = value;
  return { key, version: versionText(version), type, size, modifiedAt };
}

function conditionHolds(condition: KeyCondition | undefined, current: Value | undefined): boolean {
  if (condition === undefined) return true;
  if (condition.kind === "absent") return current === undefined;
  const key = current && { version: versionText(current.version), modifiedAt: current.stamp[0] };
  if (condition.kind === "judged") return condition.allows(key);
  return key !== undefined && condition.versions.includes(key.version);
}

function refuseKey(key: string): void {
  const fault = keyFault(key);
  if (fault === undefined) return;
  const data = { limit: keyBytesMax };
  throw new SkyringError("bad_name", `Cannot use key: ${fault}`, { data });
}

function tooLarge(bytes: number): SkyringError {
  const text = `Cannot store value: it has ${bytes} bytes; the limit is ${valueBytesMax}`;
  return new SkyringError("too_large", text, { data: { bytes, limit: valueBytesMax } });
}

function tooFewAnswers(key: string, hint = ""): SkyringError {
  const text = `Cannot determine the current value of key ${key}: too few of its voters responded`;
  return new SkyringError("no_quorum", text + hint, { data: { key }, retriable: true });
}

function notFound(key: string): SkyringError {
  return new SkyringError("not_found", `Cannot find key ${key}`, { data: { key } });
}

function conditionFailed(key: string, value: Value | undefined): SkyringError {
  const version = value && versionText(value.version);
  const state = version === undefined ? "it does not exist" : `its version is now ${version}`;
  const data = { key, version: version ?? "" };
  return new SkyringError("precondition_failed", `Cannot change key ${key}: ${state}`, { data });
}
