// A simulated computer. It runs the real sync engine on a disk in memory, with a real SQLite
// database whose uncommitted changes a crash discards.

import type { Command } from "../../../server/command/command.ts";
import { StateDatabase } from "../../../server/sync/state_database.ts";
import { createSession, type SyncSession } from "../../../server/sync/sync_pass.ts";
import type { RunResult } from "../../../server/sync/sync_rounds.ts";
import { runSync } from "../../../server/sync/sync_run.ts";
import { hasCode } from "../../../shared/base/errors.ts";
import { createClient } from "./client.ts";
import { Disk } from "./disk.ts";
import { poolFolder, type World } from "./world.ts";

export class Computer implements Disposable {
  readonly disk: Disk;
  isSyncing = false;
  /** The result of the last pass, if it finished. */
  result: RunResult | undefined;
  hasLostEvents = false;
  readonly #world: World;
  readonly #database = new StateDatabase(":memory:");
  #process: { readonly command: Command; readonly session: SyncSession } | undefined;

  constructor(world: World, name: string) {
    this.#world = world;
    this.#database.commit();
    this.disk = new Disk(name, world.clock);
    this.disk.onChange = (path) => {
      if (path.includes("/.skyring-")) return;
      if (world.fault("lost event", 0.2)) return void (this.hasLostEvents = true);
      const scanner = this.#process?.session.scanner;
      void world.clock.turn(name).then(() => scanner?.reportMoved(path.slice(name.length + 2)));
    };
  }

  /** Starts a pass, unless one is running. */
  sync({ scansAll = false } = {}): void {
    if (this.isSyncing) return;
    const [world, { owner }] = [this.#world, this.disk];
    const { command, session } = this.#process ??= this.#start();
    if (scansAll) session.scanner.invalidate();
    this.hasLostEvents &&= !scansAll;
    [this.isSyncing, this.result] = [true, undefined];
    world.count("pass");
    void world.clock.turn(owner).then(() => runSync(command, session)).then((result) => {
      for (const { name, error } of result.failed) world.trace(`${owner} fails ${name}: ${error}`);
      this.result = result;
    }, (error) => {
      world.trace(`${owner} fails: ${error}`);
      if (!hasCode(error, "unreachable")) world.violate(`error: ${error.stack}`);
    }).finally(() => this.isSyncing = false);
  }

  crash(): void {
    const [{ clock, starts, trace }, { owner }] = [this.#world, this.disk];
    trace(`${owner} crashes`);
    clock.kill(owner);
    starts.set(owner, (starts.get(owner) ?? 0) + 1);
    this.#rollBack();
    [this.#process, this.isSyncing] = [undefined, false];
  }

  /**
   * Simulates a power failure. Edits that were neither flushed nor uploaded are exempted from the
   * data loss check, since sync could not have saved them.
   */
  cutPower(): void {
    const { prng, pool, wanted, trace } = this.#world;
    this.crash();
    const before = new Set(this.disk.contents().values());
    this.disk.cutPower(prng);
    const stored = new Set([...pool.versions.values()].flat().map((cid) => pool.texts.get(cid)));
    const lost = before.difference(new Set(this.disk.contents().values()));
    trace(`${this.disk.owner} loses power, and with it: ${[...lost]}`);
    for (const text of lost.difference(stored)) wanted.delete(text);
  }

  [Symbol.dispose](): void {
    this.#database[Symbol.dispose]();
  }

  #rollBack(): void {
    this.#database.run("ROLLBACK");
    this.#database.run("BEGIN");
  }

  #start(): { readonly command: Command; readonly session: SyncSession } {
    const [world, { owner }] = [this.#world, this.disk];
    const say = (line: string) => {
      world.count("step");
      world.trace(`${owner} ${line}`);
    };
    const command = {
      args: { flags: new Map([["force", ""]]), operands: [] },
      client: createClient(world, owner),
      terminal: { json: true, say, warn: say },
      signal: new AbortController().signal,
      now: () => world.clock.now,
    } as unknown as Command;
    const opened = { database: this.#database, [Symbol.dispose]: () => this.#rollBack() };
    const session = {
      ...createSession(command, { root: `/${owner}`, folder: poolFolder.slice(0, -1) }),
      store: { open: () => opened, close: () => {} },
      batchSize: world.prng.chance(0.25) ? 6 : 1_000,
    };
    return { command, session };
  }
}
