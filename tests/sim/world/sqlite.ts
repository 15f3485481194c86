// Connects real SQLite databases to the simulated disk. A commit is a crash point and can find the
// disk full. A kill leaves the write-ahead log in place, and a power failure cuts its unflushed
// end.

import { basename } from "node:path";
import { DatabaseSync, StatementSync } from "node:sqlite";
import { real, realInfo } from "./inodes.ts";
import type { Overrides } from "./overrides.ts";
import type { Process } from "./world.ts";

const { exec, prepare, close } = DatabaseSync.prototype;
const { run, get, all, iterate } = StatementSync.prototype;
/** Source: https://sqlite.org/fileformat2.html#walformat, with pages of 4 KiB */
const [walHeaderBytes, walFrameBytes] = [32, 24 + 4_096];

export function simulateSqlite(overrides: Overrides): void {
  const connections = new Map<DatabaseSync, Connection>();
  const statements = new WeakMap<StatementSync, { connection: Connection; sql: string }>();
  const connectionOf = (process: Process, database: DatabaseSync) =>
    connections.get(database) ?? new Connection(process, database, connections);
  overrides.methods(DatabaseSync.prototype, {
    exec(process, sql: string) {
      const connection = connectionOf(process, this);
      const unflushed = sql.replace(/synchronous = (\w+)/g, (_, level) => {
        connection.flushesCommits = level === "FULL" || level === "EXTRA";
        return "synchronous = OFF";
      });
      connection.execute(sql, () => exec.call(this, unflushed));
    },
    prepare(process, sql: string) {
      const statement = prepare.call(this, sql);
      statements.set(statement, { connection: connectionOf(process, this), sql });
      return statement;
    },
    close(process) {
      connectionOf(process, this).close();
    },
  });
  for (const [name, call] of Object.entries({ run, get, all, iterate })) {
    overrides.methods(StatementSync.prototype, {
      [name]({ world }, ...params) {
        const { connection, sql = "" } = statements.get(this) ?? {};
        const perform = () => Reflect.apply(call, this, params);
        const result = connection === undefined ? perform() : connection.execute(sql, perform);
        if (call === run && sql !== "COMMIT") world.counts.rows += Number(result.changes);
        return result;
      },
    });
  }
}

class Connection {
  flushesCommits = true;
  readonly path: string;
  #isDirty = false;
  /** How many frames of the log were flushed; undefined until this connection commits. */
  #flushedFrames: number | undefined;
  #frames = 0;

  constructor(
    readonly process: Process,
    readonly database: DatabaseSync,
    readonly open: Map<DatabaseSync, Connection>,
  ) {
    this.path = database.location() ?? "";
    open.set(database, this);
    process.cleanups.add(this.#crash);
    if (!process.isAlive) this.#crash();
  }

  execute<Result>(sql: string, perform: () => Result): Result {
    const { process } = this;
    const { world, machine: { disk } } = process;
    process.assertAlive();
    world.counts.statements++;
    const writes = /^\s*(INSERT|UPDATE|DELETE|REPLACE|CREATE)\b/.test(sql);
    this.#isDirty ||= writes;
    const commits = this.#isDirty &&
      (sql.includes("COMMIT") || writes && !this.database.isTransaction);
    if (!commits || this.path === "") return perform();
    return disk.write(process, `commit ${basename(this.path)}`, () => {
      if (disk.isFull) throw Object.assign(new Error("database or disk is full"), { errcode: 13 });
      const result = perform();
      this.#isDirty = false;
      const { log } = this.#logState();
      if (log <= this.#frames) this.#flushedFrames = 0; // the log has restarted
      // A commit that changes no page leaves the log as it was.
      world.counts.bytes += walFrameBytes * (log < this.#frames ? log : log - this.#frames);
      this.#frames = log;
      this.#flushedFrames = this.flushesCommits ? log : this.#flushedFrames ?? log;
      if (this.flushesCommits) {
        world.counts.fsyncs++;
        process.busyUntil = world.now + disk.delayMs("fsync");
      }
      return result;
    });
  }

  close(): void {
    this.open.delete(this.database);
    this.process.cleanups.delete(this.#crash);
    close.call(this.database);
  }

  #logState(): { log: number; checkpointed: number } {
    if (this.database.isTransaction) return { log: this.#frames + 1, checkpointed: Infinity };
    return get.call(prepare.call(this.database, "PRAGMA wal_checkpoint(NOOP)")) as never;
  }

  /** The length to which a power failure cuts the log. SQLite flushes it before a checkpoint. */
  #survivingBytes(): number {
    if (this.#flushedFrames === undefined) return Infinity;
    if (this.database.isTransaction) exec.call(this.database, "ROLLBACK");
    const { log, checkpointed } = this.#logState();
    const least = Math.min(log, Math.max(checkpointed, this.#flushedFrames));
    return walHeaderBytes + walFrameBytes * (least + this.process.world.prng.int(log - least + 1));
  }

  /**
   * Closing the last connection would checkpoint and delete the log, so both files are restored.
   */
  readonly #crash = (): void => {
    const { path, process: { machine, parent, pid } } = this;
    if (parent?.isAlive || !realInfo(`${path}-wal`) || !realInfo(path)) return this.close();
    const own = [...this.open.values()].filter((one) =>
      one.path === path && one.process.pid === pid
    );
    const lengths = machine.bootedAt === undefined ? own.map((one) => one.#survivingBytes()) : [];
    const [pages, log] = [real.readFileSync(path), real.readFileSync(`${path}-wal`)];
    for (const connection of own) connection.close();
    real.writeFileSync(path, pages);
    real.writeFileSync(`${path}-wal`, log.subarray(0, Math.min(...lengths)));
  };
}
