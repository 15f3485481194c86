// Lets a running `sync` switch to a new key or address after `skyring login`. It refuses a login to
// another pool or as another user, which would upload the folder to people who should not have it.

import { loginApi } from "../../../shared/api/endpoints/login_endpoints.ts";
import { lineageBeginning } from "../../../shared/base/ids.ts";
import { waitFor, workIsOver } from "../../../shared/peer/wait.ts";
import { callApi } from "../../../web/client/api_call.ts";
import type { SkyringClient } from "../../../web/client/skyring_client.ts";
import { homeFolder } from "../../platform/program/program.ts";
import { idlePollMs } from "../../platform/work/idle_scheduler.ts";
import { retryMessageOf } from "../../command/cli_failure.ts";
import { loginPath } from "../../command/login_file.ts";
import { ifKnown } from "../../command/folder_reports.ts";
import type { SavedBinding } from "../saved_binding.ts";
import { requireSameReaders } from "../state_binding.ts";
import { statusOf } from "../sync_proofs.ts";
import { cannotSync } from "../sync_root.ts";
import type { SyncContext } from "../sync_context.ts";

/** A pool, and the ID of a user or "" for the admin token. */
interface Account {
  readonly pool: string;
  readonly user: string;
}

const checkDelay = { ms: 2_000, idleMs: idlePollMs };
const startRetryMs = 5_000;
const retryMs = 30_000;

/** The client for the most recent login that works. */
export class CurrentLogin implements AsyncDisposable {
  client: SkyringClient;
  onSwitch?: () => void;
  /** Called whenever the saved login is checked, so that other checks need no timer. */
  onCheck?: () => void;
  readonly #stop = new AbortController();
  readonly #context: SyncContext;
  #following: Promise<void> | undefined;
  #userId: string | undefined;
  #isSuspect = false;

  constructor(context: SyncContext) {
    this.#context = context;
    this.client = context.client;
  }

  /**
   * Waits for a working login that may sync the local folder `root`, and then starts following new
   * logins. With --once, it only checks the current one.
   * @throws the signal's reason; with --once, as statusOf() and requireSameReaders()
   */
  async start(root: string, binding: SavedBinding | undefined): Promise<void> {
    const { reconnect, now, options } = this.#context;
    const requireUser = (user: string): void => {
      if (binding && !options.resets) {
        requireSameReaders(root, { saved: binding, wanted: { user } });
      }
    };
    if (options.isOnce) {
      const [, user] = await Promise.all([statusOf(this.#context), this.userId()]);
      return requireUser(user);
    }
    if (reconnect === undefined) return;
    let [saved, triedAt] = [savedLogin(), now()];
    let first = saved;
    await this.retry(async () => {
      const latest = savedLogin();
      if (latest !== saved || now() - triedAt >= retryMs) {
        [this.client, saved, triedAt] = [await reconnect(), latest, now()];
      }
      // A service may start before the user's first login, which then replaces nothing.
      first ??= saved;
      const account = await fetchAccount(this.contextWith({}));
      requireUser(account.user);
      const isReplaced = saved !== first && !options.hasExplicitToken;
      if (isReplaced && ((binding?.user ?? null) === null || options.resets)) {
        const why = "the new login cannot be verified as the same user's; restart sync to use it";
        throw cannotSync(root, why);
      }
      [this.#userId, this.#isSuspect] = [account.user, false];
      this.#following = this.#follow(account, { reconnect, saved });
    });
  }

  /** As retryAtStartup(), and checks the login again after each failure. */
  retry<Result>(step: () => Promise<Result>): Promise<Result> {
    return retryAtStartup(this.#context, () =>
      step().catch((error) => {
        this.recheck();
        throw error;
      }));
  }

  /** Returns the ID of the logged-in user, or "" for the admin token. */
  async userId(): Promise<string> {
    return this.#userId ??= await fetchUserId(this.contextWith({}));
  }

  /**
   * Copies the context and applies `changes`. The copy's `client` always uses the latest
   * login, and aborts its requests when `changes.signal` aborts.
   */
  contextWith(changes: Partial<SyncContext>): SyncContext {
    const context = { ...this.#context, ...changes };
    let bound: { readonly source: SkyringClient; readonly client: SkyringClient } | undefined;
    const get = (): SkyringClient => {
      const source = this.client;
      if (changes.signal === undefined) return source;
      if (bound?.source !== source) bound = { source, client: source.withSignal(changes.signal) };
      return bound.client;
    };
    return Object.defineProperty(context, "client", { get });
  }

  /**
   * Requests a new check of the login, since a node on this machine may have a new port or token.
   */
  recheck(): void {
    this.#context.scheduler.noteActivity();
    this.#isSuspect = true;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort(workIsOver);
    await this.#following;
  }

  async #follow(
    account: Account,
    { reconnect, saved }: { reconnect: () => Promise<SkyringClient>; saved: string | undefined },
  ): Promise<void> {
    const { now, emit, scheduler } = this.#context;
    const signal = AbortSignal.any([this.#context.signal, this.#stop.signal]);
    const rest = () => scheduler.wait(checkDelay, signal);
    for (let triedAt = now(), refused = ""; !signal.aborted; await rest()) {
      this.onCheck?.();
      const latest = savedLogin();
      if (latest === saved && !(this.#isSuspect && now() - triedAt >= retryMs)) continue;
      [saved, triedAt, this.#isSuspect] = [latest, now(), false];
      try {
        const client = await reconnect();
        const offered = await fetchAccount({ ...this.#context, client: client.withSignal(signal) });
        if (isSameAccount(offered, account)) {
          this.client = client;
          this.onSwitch?.();
        } else if (JSON.stringify(offered) !== refused) {
          refused = JSON.stringify(offered);
          emit({
            kind: "warning",
            text: "the new login is for another pool or user, so this sync keeps the previous one",
          });
        }
      } catch {
        this.#isSuspect = true;
      }
    }
  }
}

/**
 * Retries a step until it succeeds, since a background service may start before its disk or network
 * is ready. @throws the signal's reason; with --once, the step's first error
 */
export async function retryAtStartup<Result>(
  { signal, emit, options, statusFile, scheduler }: SyncContext,
  step: () => Promise<Result>,
): Promise<Result> {
  for (let warned = "";; await waitFor(startRetryMs, signal)) {
    signal.throwIfAborted();
    try {
      return await step();
    } catch (error) {
      if (options.isOnce || signal.aborted) throw error;
      const message = retryMessageOf(error);
      if (message !== warned) emit({ kind: "warning", text: message });
      warned = message;
      scheduler.noteActivity();
      if (statusFile) statusFile.startError = message;
    }
  }
}

async function fetchUserId({ client, statusFile }: SyncContext): Promise<string> {
  const caller = await ifKnown(callApi(client, loginApi.getCaller));
  if (statusFile) statusFile.isAdmin = caller?.role === "admin";
  return caller?.id ?? "";
}

async function fetchAccount(context: SyncContext): Promise<Account> {
  return { pool: (await statusOf(context)).roster.lineage, user: await fetchUserId(context) };
}

/** A user keeps their random ID in a restored pool. The next pass then asks about that pool. */
function isSameAccount(one: Account, other: Account): boolean {
  return one.user === other.user &&
    (one.user !== "" || lineageBeginning(one.pool) === lineageBeginning(other.pool));
}

function savedLogin(): string | undefined {
  try {
    return Deno.readTextFileSync(loginPath(homeFolder()));
  } catch {
    return undefined; // The key may come from a flag, a variable or a local node instead.
  }
}
