// Lets a running `sync` switch to a new key or address after `skyring login`. It refuses a login to
// another pool or as another user, which would upload the folder to people who should not have it.

import { waitFor, workIsOver } from "../../../shared/peer/wait.ts";
import type { SkyringClient } from "../../../web/client/skyring_client.ts";
import { homeFolder } from "../../platform/program/program.ts";
import { failureOf } from "../../command/cli_failure.ts";
import type { Command } from "../../command/command.ts";
import { loginPath } from "../../command/login_file.ts";
import type { SyncedAccount } from "../sync_state.ts";
import {
  fetchAccount,
  fetchUserId,
  type LoginSource,
  matchesAccount,
  requireFolderAccount,
} from "./folder_account.ts";
import { statusOf } from "../sync_proofs.ts";

const checkMs = 2_000;
const startRetryMs = 5_000;
const retryMs = 30_000;

/** The client for the most recent login that works. */
export class CurrentLogin implements AsyncDisposable {
  client: SkyringClient;
  onSwitch?: () => void;
  /** Called whenever the saved login is checked, so that other checks need no timer. */
  onCheck?: () => void;
  readonly #stop = new AbortController();
  readonly #command: Command;
  #following: Promise<void> | undefined;
  #userId: string | undefined;
  #isSuspect = false;

  constructor(command: Command) {
    this.#command = command;
    this.client = command.client;
  }

  /**
   * Waits for a working login that may sync the local folder `root`, and then starts following new
   * logins. With --once, it only checks the node's version.
   * @throws the signal's reason; with --once, as statusOf()
   */
  async start(root: string): Promise<void> {
    const { reconnect, now, args: { flags } } = this.#command;
    if (flags.has("once")) return void await statusOf(this.#command);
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
      const source = sourceOf(flags, { saved, first });
      const account = await requireFolderAccount(this.commandWith({}), { root, source });
      [this.#userId, this.#isSuspect] = [account.user, false];
      this.#following = this.#follow(account, { reconnect, saved });
    });
  }

  /**
   * Retries a startup step until it succeeds, since a background service may start before its disk
   * or network is ready. @throws the signal's reason; with --once, the step's first error
   */
  async retry<Result>(step: () => Promise<Result>): Promise<Result> {
    const { signal, terminal, args: { flags } } = this.#command;
    for (let warned = "";; await waitFor(startRetryMs, signal)) {
      signal.throwIfAborted();
      try {
        return await step();
      } catch (error) {
        if (flags.has("once") || signal.aborted) throw error;
        const { message } = failureOf(error);
        if (message !== warned) terminal.warn(`${message}; trying again`);
        warned = message;
        this.recheck();
      }
    }
  }

  /** Returns the ID of the logged-in user, or "" for the admin token. */
  async userId(): Promise<string> {
    return this.#userId ??= await fetchUserId(this.commandWith({}));
  }

  /**
   * Copies the command context and applies `changes`. The copy's `client` always uses the latest
   * login, and aborts its requests when `changes.signal` aborts.
   */
  commandWith(changes: Partial<Command>): Command {
    const command = { ...this.#command, ...changes };
    let bound: { readonly source: SkyringClient; readonly client: SkyringClient } | undefined;
    const get = (): SkyringClient => {
      const source = this.client;
      if (changes.signal === undefined) return source;
      if (bound?.source !== source) bound = { source, client: source.withSignal(changes.signal) };
      return bound.client;
    };
    return Object.defineProperty(command, "client", { get });
  }

  /**
   * Requests a new check of the login, since a node on this machine may have a new port or token.
   */
  recheck(): void {
    this.#isSuspect = true;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#stop.abort(workIsOver);
    await this.#following;
  }

  async #follow(
    account: SyncedAccount,
    { reconnect, saved }: { reconnect: () => Promise<SkyringClient>; saved: string | undefined },
  ): Promise<void> {
    const { now, terminal } = this.#command;
    const signal = AbortSignal.any([this.#command.signal, this.#stop.signal]);
    for (let triedAt = now(), refused = ""; !signal.aborted; await waitFor(checkMs, signal)) {
      this.onCheck?.();
      const latest = savedLogin();
      if (latest === saved && !(this.#isSuspect && now() - triedAt >= retryMs)) continue;
      [saved, triedAt, this.#isSuspect] = [latest, now(), false];
      try {
        const client = await reconnect();
        const offered = await fetchAccount({ ...this.#command, client: client.withSignal(signal) });
        if (matchesAccount(offered, account)) {
          this.client = client;
          this.onSwitch?.();
        } else if (JSON.stringify(offered) !== refused) {
          refused = JSON.stringify(offered);
          terminal.warn(
            "the new login is for another pool or user, so this sync keeps the previous one",
          );
        }
      } catch {
        this.#isSuspect = true;
      }
    }
  }
}

function savedLogin(): string | undefined {
  try {
    return Deno.readTextFileSync(loginPath(homeFolder()));
  } catch {
    return undefined; // The key may come from a flag, a variable or a local node instead.
  }
}

function sourceOf(
  flags: Command["args"]["flags"],
  { saved, first }: Record<"saved" | "first", string | undefined>,
): LoginSource {
  if (flags.get("token") || Deno.env.get("SKYRING_TOKEN")) return "explicit";
  if (saved !== first) return "replaced";
  const hasNode = flags.get("node") || Deno.env.get("SKYRING_NODE");
  return hasNode && saved === undefined ? "explicit" : "saved";
}
