// What `watch` has done so far, in a database with the tables of a sync state:
//
//   remote   the pool's files, as of the saved cursor (remote_tree.ts)
//   synced   the version of each file that was handled
//   dirty    the names on which those two may differ
//
// A cursor alone would not do: once it has expired, nothing says which files are new.

import { dirname } from "node:path";
import { isFolder } from "../../../shared/base/paths.ts";
import { commonOf } from "../../../shared/sync/sync_plan.ts";
import { CliFailure, exitCodes } from "../../command/cli_failure.ts";
import { removeFiles } from "../../transfer/local/local_entry.ts";
import { type RemoteRow, StateDatabase } from "../state_database.ts";
import { isDamage } from "../state_file.ts";
import { commitState, loadState, type SyncState } from "../sync_state.ts";

const pageSize = 1_000;

/** A version that was not handled yet. `name` is relative to the folder, as the pool spells it. */
export interface Unhandled extends RemoteRow {
  readonly name: string;
}

/** The open position of one watch. Its methods throw StateFailure. */
export class WatchPosition implements Disposable {
  readonly state: SyncState;
  /** Whether an earlier position was unreadable, and has been discarded. */
  readonly wasDamaged: boolean = false;
  readonly #open: DisposableStack;

  /** @throws {CliFailure} if another process has the position open */
  constructor(path: string) {
    using open = new DisposableStack();
    Deno.mkdirSync(dirname(path), { recursive: true, mode: 0o700 });
    const lock = open.use(Deno.openSync(`${path}.lock`, { write: true, create: true }));
    if (!lock.tryLockSync(true)) {
      const message = "Cannot watch this folder: another process does so with the same command";
      throw new CliFailure(exitCodes.failed, message);
    }
    try {
      this.state = openState(path);
    } catch (error) {
      if (!isDamage(error)) throw error;
      removeFiles(path, `${path}-journal`);
      [this.state, this.wasDamaged] = [openState(path), true];
    }
    open.use(this.state.database);
    this.#open = open.move();
  }

  /** Whether the folder has never been listed. */
  get isNew(): boolean {
    return this.state.database.settings.names("1 LIMIT 1").length === 0;
  }

  /** Lists the unhandled files by name. The caller may read the change feed in between. */
  *unhandled(): Generator<Unhandled> {
    const { database, database: { remote, synced } } = this.state;
    for (let after: string | undefined = ""; after !== undefined;) {
      const names: string[] = database
        .names("SELECT name FROM dirty WHERE name > ? ORDER BY name LIMIT ?", after, pageSize);
      for (const name of names) {
        if (!remote.has(name)) synced.delete(name);
        yield* this.#unhandledAs(name);
        if (this.#unhandledAs(name).length > 0) continue;
        database.run("DELETE FROM dirty WHERE name = ?", name);
      }
      after = names[pageSize - 1];
    }
  }

  /** Whether this version is still the current one. */
  isCurrent({ name, cid }: Unhandled): boolean {
    return this.#unhandledAs(name.normalize("NFC"))
      .some((one) => one.name === name && one.cid === cid);
  }

  markHandled(file: Unhandled): void {
    this.state.database.synced.set(file.name, commonOf({ mtime: 0 }, file));
  }

  /** Makes the cursor and the handled versions durable, together. */
  save(): void {
    // A renamed folder's files arrive under their new names, so renames need no other handling.
    commitState(Object.assign(this.state, { renames: [], hasFeedGap: false, filesBeforeGap: [] }));
  }

  [Symbol.dispose](): void {
    this.#open.dispose();
  }

  /** The pool can have one name in several Unicode forms. */
  #unhandledAs(normalized: string): Unhandled[] {
    const { remote, synced } = this.state.database;
    return (isFolder(normalized) ? [] : remote.where("name = ?", normalized)).flatMap(([, row]) => {
      const name = row.spelling || normalized;
      const handled = synced.get(name);
      return handled?.cid === row.cid && handled.id === row.id ? [] : [{ ...row, name }];
    });
  }
}

function openState(path: string): SyncState {
  using undo = new DisposableStack();
  const database = undo.use(new StateDatabase(path));
  database.verify();
  const state = loadState(database);
  undo.move();
  return state;
}
