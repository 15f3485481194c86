// The part of the client library that sync uses, on the model pool. A request waits for the
// scheduler on its way there and on its way back, and can be lost in either direction.

import { SkyringError } from "../../../shared/base/errors.ts";
import { Lineage } from "../../../shared/files/lineage.ts";
import type { ChangePage } from "../../../web/client/changes.ts";
import type { GetOptions, LinkOptions } from "../../../web/client/files.ts";
import type { SkyringClient } from "../../../web/client/skyring_client.ts";
import { poolFolder, type World } from "./world.ts";
import { version } from "../../../shared/base/version.ts";

const pageSize = 12;
const status = {
  version,
  bootId: "1",
  roster: { epoch: 1, lineage: "00", members: 1, council: [] },
};
const decoder = new TextDecoder();

export function createClient(world: World, owner: string): SkyringClient {
  const { pool } = world;
  const request = requester(world, owner);
  const open = request((name: string) => ({ ...pool.get(name), text: pool.textOf(name) }));
  const link = (name: string, cid: string, options: LinkOptions) => {
    pool.requireNotRenamed(name, options);
    return pool.link(name, cid, options);
  };
  const files = {
    info: request((name: string) => pool.get(name)),
    link: request(link),
    put: request((name: string, bytes: Uint8Array, options: LinkOptions) => {
      world.noteTransfer(owner, { name, bytes: bytes.length });
      pool.requireNotRenamed(name, options);
      return pool.put(name, decoder.decode(bytes), options);
    }),
    delete: request((name: string, options: LinkOptions & { cid: string }) => {
      pool.requireNotRenamed(name, options);
      pool.delete(name, options.cid);
    }),
    versions: request((name: string) => ({
      items: (pool.versions.get(name) ?? []).map((cid) => ({ cid })),
    })),
    move: request(async (from: string, to: string, options: LinkOptions) => {
      for (const name of [from, to]) pool.requireNotRenamed(name, options);
      world.trace(`${owner} asks to rename ${from} to ${to}`);
      return { stayed: await pool.move({ from, to }) };
    }),
    changes: request((_prefix: string, { cursor }: { cursor?: string }) => readFeed(world, cursor)),
    async *list(prefix: string) {
      yield* await request(() => pool.namesIn(prefix).map((name) => pool.get(name)))();
    },
    async get(name: string, { old }: GetOptions) {
      world.hotName = name.slice(poolFolder.length);
      const { cid, size, text } = await open(name);
      const local = await old?.slice(0, size).arrayBuffer().catch(() => undefined);
      // Count the transfer now only if there is no local file to reuse blocks from. With such a
      // file, the real client downloads nothing until the caller reads the response body.
      if (old === undefined) world.noteTransfer(owner, { name, bytes: size });
      const body = {
        cancel: () => {},
        *[Symbol.iterator]() {
          if (old && decoder.decode(local) !== text) {
            world.noteTransfer(owner, { name, bytes: size });
          }
          yield new TextEncoder().encode(text);
        },
      };
      return { cid, size, start: 0, body };
    },
    undo: { restores: request(() => ({ items: [], next: 0 })) },
  };
  const folders = {
    info: request(() => ({
      attached: [...pool.shares].map((folder) => ({ folder, text: "a share" })),
    })),
    movedSince: request((folder: string, at: number) => {
      const to = new Lineage(pool.moves).currentName(`${folder}/`, at);
      return to === `${folder}/` ? { isMoved: false, to: null } : { isMoved: true, to };
    }),
  };
  const others = { json: request(() => status), request: request(() => undefined) };
  return { files, folders, ...others } as unknown as SkyringClient;
}

function requester(world: World, owner: string) {
  const start = world.starts.get(owner);
  const travel = async () => {
    // If the sync process that sent this request has since been killed, never resolve. Otherwise, a
    // pool job that finishes later would resume the code of the dead process.
    await (world.starts.get(owner) === start ? world.clock.turn(owner) : new Promise(() => {}));
    if (!world.fault("lost request", 0.004)) return;
    throw new SkyringError("unreachable", "Cannot reach the pool", { retriable: true });
  };
  return <Args extends unknown[], Result>(handle: (...args: Args) => Result) =>
  async (...args: Args): Promise<Awaited<Result>> => {
    await travel();
    try {
      return await handle(...args);
    } finally {
      await travel();
    }
  };
}

function readFeed(
  world: World,
  cursor: string | undefined,
): ChangePage {
  const { log, epoch, files } = world.pool;
  const [issued = epoch, start = log.length] = cursor?.split(".").map(Number) ?? [];
  if (issued !== epoch) throw new SkyringError("cursor_expired", "Cannot use this cursor");
  const entries = log.slice(start, start + pageSize);
  const end = start + entries.length;
  return {
    items: entries.filter((one) => typeof one === "string")
      .map((name) => ({ name, file: files.get(name) ?? null })),
    renames: entries.filter((one) => typeof one !== "string"),
    cursor: `${epoch}.${end}`,
    more: end < log.length,
    stale: false,
  };
}
