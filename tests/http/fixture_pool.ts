// The real pool in memory, with ways for a test to look into it and to damage it.

import type { Cid } from "../../shared/base/ids.ts";
import { codecOf } from "../../shared/blocks/cid.ts";
import type { RecordKey, Written } from "../../shared/cluster/consensus/value.ts";
import { fileKey } from "../../shared/files/file_record.ts";
import { isOwnRecord } from "../../shared/names/own_names.ts";
import { fileOf, infoOf, ownersUsable } from "../../server/engine/files/file_info.ts";
import { isImpliedRecord } from "../../server/engine/files/folder_marks.ts";
import type { FileInfo } from "../../server/engine/files/read_results.ts";
import type { Pool } from "../../server/engine/files/pool.ts";
import { createPool } from "../../server/engine/files/pool_service.ts";
import { accessRules } from "../../server/engine/access/people/directory.ts";
import { createPoolPorts } from "../unit/server/engine/files/real_pool.ts";
import type { PoolPorts } from "../../server/engine/files/pool_ports.ts";
import { compareReaders } from "../../shared/access/people/past_rights.ts";

export interface FixturePool extends Pool {
  readonly ports: ReturnType<typeof createPoolPorts>;
  /** Lets moves depend on the pool's users, as they do on a real node. */
  useAccounts(accounts: Parameters<typeof accessRules>[0]): void;
  /** The present files by name, in byte order, without own records and implied marks. */
  files(): ReadonlyMap<string, FileInfo>;
  holds(cid: Cid): boolean;
  /** Stores a block without a check, such as one of a test vector. */
  store(cid: Cid, bytes: Uint8Array): Promise<void>;
  /** Removes blocks; by default all. */
  lose(cids?: readonly Cid[]): Promise<void>;
  /** Stores a record exactly as given. */
  write(name: string, value: Written): Promise<void>;
  /** Gives the record of a name another time of its last change, in ms. */
  redate(name: string, modifiedAt: number): Promise<void>;
  /** @returns a function that puts all records back as they are now */
  snapshot(): () => Promise<void>;
}

/** An empty pool of one node, whose files want three copies. Times come from `now`. */
export function createFixturePool(
  now: () => number = () => 1_000_000,
  changes: Partial<Pick<PoolPorts, "nodeName" | "replicas" | "freshCatalog" | "retention">> = {},
): FixturePool {
  let stampMs: number | undefined;
  const ports = {
    ...createPoolPorts(now, () => stampMs),
    nodeName: "node-1",
    replicas: () => 3,
    ...changes,
  };
  const { catalog, store } = ports;
  const all = () => catalog.page({ after: null, limit: 1e6 });
  const rewrite = async (key: RecordKey, value: Written | undefined) => {
    stampMs = value?.stamp[0];
    const { deleted = true, body = new Uint8Array() } = value ?? {};
    await ports.records.change(key, () => ({ deleted, body }));
    stampMs = undefined;
  };
  let access: ReturnType<typeof accessRules> | undefined;
  return {
    ...createPool({
      ...ports,
      losesReaders: async (from, to) => await access?.losesReaders(from, to) === true,
      losesWriters: async (from, to) => await access?.losesWriters(from, to) === true,
      compareReaders: async (move) =>
        await access?.compareReaders(move) ?? compareReaders([], move),
      gainsOwner: async (from, to) => await access?.gainsOwner(from, to) === true,
    }),
    ports,
    useAccounts: (accounts) => void (access = accessRules(accounts)),
    files() {
      const entries = catalog.names("file", { prefix: "", after: undefined, limit: 1e6 });
      return new Map(
        entries.filter(({ key, value }) =>
          !isOwnRecord(key.name) && !isImpliedRecord({ ...key, ...value })
        ).map(({ key: { name }, value }) => {
          const { file } = fileOf(name, value);
          const copies = ownersUsable(ports, file);
          return [name, infoOf(name, { file, value, stale: false, copies })];
        }),
      );
    },
    holds: (cid) => store.has(cid),
    async store(cid, bytes) {
      await store.put(cid, bytes, codecOf(cid) === "raw" ? "leaf" : "inner");
    },
    async lose(cids = store.list(undefined, 1e6).map(({ cid }) => cid)) {
      for (const cid of cids) await store.remove(cid);
    },
    write: (name, value) => rewrite(fileKey(name), value),
    redate(name, modifiedAt) {
      const { value } = fileOf(name, catalog.get(fileKey(name))?.value);
      return rewrite(fileKey(name), { ...value, stamp: [modifiedAt, 0] });
    },
    snapshot() {
      const before = new Map(all().map(({ key, value }) => [key.name, value]));
      return async () => {
        for (const { key } of all()) await rewrite(key, before.get(key.name));
      };
    },
  };
}
