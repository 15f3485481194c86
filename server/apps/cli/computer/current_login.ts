// Lets a running `sync` switch to a new key or address after `skyring login`. It refuses a login to
// another pool or as another user, which would upload the folder to people who should not have it.

import * as v from "valibot";
import { lineageBeginning } from "../../../../shared/base/ids.ts";
import { waitFor, workIsOver } from "../../../../shared/peer/wait.ts";
import { readShape } from "../../../../web/client/answer_shape.ts";
import type { SkyringClient } from "../../../../web/client/skyring_client.ts";
import { homeFolder } from "../../launch/program.ts";
import type { Command } from "../base/command.ts";
import { loginPath } from "../base/login_file.ts";
import { ifKnown } from "../verbs/folder_reports.ts";

const checkMs = 2_000;
const retryMs = 30_000;
const statusShape = v.object({ roster: v.object({ lineage: v.string() }) });

/** The client for the most recent login that works. */
export class CurrentLogin implements AsyncDisposable {
  client: SkyringClient;
  onSwitch?: () => void;
  readonly #stop = new AbortController();
  readonly #following: Promise<void>;
  readonly #command: Command;
  /** Identifies the pool and user of this login; undefined until a node accepts a request. */
  #identity: string | undefined;
  #isSuspect = false;
  #refused: string | undefined;

  constructor(command: Command) {
    this.#command = command;
    this.client = command.client;
    this.#following = this.#follow(AbortSignal.any([command.signal, this.#stop.signal]));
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

  async #follow(signal: AbortSignal): Promise<void> {
    const { reconnect, now, args } = this.#command;
    if (reconnect === undefined || args.flags.has("once")) return;
    let [saved, triedAt] = [savedLogin(), now()];
    this.#identity = await identityOf(this.client, signal).catch(() => undefined);
    this.#isSuspect ||= this.#identity === undefined;
    for (; !signal.aborted; await waitFor(checkMs, signal)) {
      const latest = savedLogin();
      if (latest === saved && !(this.#isSuspect && now() - triedAt >= retryMs)) continue;
      [saved, triedAt, this.#isSuspect] = [latest, now(), false];
      try {
        if (await this.#adopt(await reconnect(), signal)) this.onSwitch?.();
      } catch {
        this.#isSuspect = true;
      }
    }
  }

  async #adopt(client: SkyringClient, signal: AbortSignal): Promise<boolean> {
    const identity = await identityOf(client, signal);
    this.#identity ??= await identityOf(this.client, signal).catch(() => undefined);
    if (identity === (this.#identity ??= identity)) {
      this.client = client;
      return true;
    }
    if (identity !== this.#refused) {
      this.#command.terminal.warn(
        "the new login is for another pool or user, so this sync keeps the previous one",
      );
    }
    this.#refused = identity;
    return false;
  }
}

function savedLogin(): string | undefined {
  try {
    return Deno.readTextFileSync(loginPath(homeFolder()));
  } catch {
    return undefined; // The key may come from a flag, a variable or a local node instead.
  }
}

async function identityOf(client: SkyringClient, signal: AbortSignal): Promise<string> {
  const { roster } = readShape(statusShape, await client.json("GET", "/api/status", { signal }));
  const caller = await ifKnown(client.json("GET", "/api/me", { signal }));
  return JSON.stringify([lineageBeginning(roster.lineage), caller?.["id"]]);
}
