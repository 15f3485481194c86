// The admin tokens that this node accepts: its own, in the file `token`, and its pool's, in
// `pool-token.json`. Members exchange claims to the pool's token, and the highest-ranked one wins
// (token_claim.ts). A node is in one of these states:
//
//   standalone  started with `--control self`: accepts only its own token, and never shares it
//   unjoined    has no claim yet, and accepts its own token; enter() ends this state
//   separate    accepts its own token and the pool's, which differ
//   unified     its own token is the pool's. A rotation leads here, and revokes the earlier tokens
//   outdated    the roster has a revocation that is newer than its claim. It accepts only that
//               revocation's token, even if neither file is writable, until follow() stores it
//
// Invariants: changes run one at a time. A standalone node stores no claim. No revoked token is
// adopted. Within a lineage, no stored revocation or rotation is ever undone.

import { join } from "node:path";
import * as v from "valibot";
import {
  claimShape,
  endsOwnToken,
  outranks,
  type TokenClaim,
} from "../../../../shared/upkeep/admin/token_claim.ts";
import { assert } from "../../../../shared/base/assert.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { hashOfToken } from "../../access/auth/credentials.ts";
import type { NodeId } from "../../../../shared/base/ids.ts";
import type { Roster } from "../../../../shared/cluster/ring/roster.ts";
import { readIfThere, writeDurably } from "../../../platform/disk/durable_file.ts";
import { poolTokenFile, writeSecret } from "../../../platform/disk/secret_file.ts";
import { parseJsonAs } from "../../../platform/work/json.ts";
import type { Log } from "../../../platform/work/log.ts";
import type { ActiveRevocation } from "../../cluster/membership/keyring.ts";

const endedMax = 100;
const endedHelp =
  "the pool has a new token, so the configured one is rejected: remove it from the settings";

const stateShape = v.object({
  lineage: v.string(),
  joinedIn: v.number(),
  claim: claimShape,
  /** Hashes: of this node's own token when the file was written, and of those that were ended. */
  own: v.string(),
  ended: v.array(v.string()),
});

type State = v.InferOutput<typeof stateShape>;
type StatePlace = { readonly folder: string; readonly log?: Log };

export interface AdminTokenOptions {
  readonly folder: string;
  /** The token of the settings or of the folder. */
  readonly token: string;
  /** Nobody has seen that token, so the pool's may take its place in the folder. */
  readonly isProvisional: boolean;
  /** `--control self`: the node accepts only its own token, and tells it to nobody. */
  readonly isStandalone: boolean;
  readonly revocation?: () => ActiveRevocation | undefined;
  readonly now: () => number;
  readonly log: Log;
}

/** The tokens of one node. Its changes throw {SkyringError} disk_failed. */
export class AdminTokens {
  readonly #options: AdminTokenOptions;
  #state: State | undefined;
  #own: string;
  /** A program on this machine may have read it before the pool's token came. */
  #provisional: string | undefined;
  #changing: Promise<unknown> = Promise.resolve();

  private constructor(options: AdminTokenOptions) {
    this.#options = options;
    this.#own = options.token;
    this.#provisional = options.isProvisional ? options.token : undefined;
  }

  /** Reads the folder, and notices a token that an operator has replaced. */
  static async open(options: AdminTokenOptions): Promise<AdminTokens> {
    const tokens = new AdminTokens(options);
    const state = options.isStandalone ? undefined : await readState(options);
    if (state === undefined) return tokens;
    const { claim } = state;
    const own = hashOfToken(options.token);
    const isEnded = state.ended.includes(own) || tokens.#isRevoked(options.token);
    if (isEnded && options.token !== claim.token) {
      options.log.warn("token_ended", { help: endedHelp });
      await tokens.#store(state, claim.token);
    } else if (own !== state.own && state.own === hashOfToken(claim.token)) {
      const setAt = Math.max(options.now(), claim.setAt + 1);
      await tokens.#store({ ...state, claim: { ...claim, token: options.token, setAt } });
    } else if (own !== state.own) await tokens.#store(state);
    else tokens.#state = state;
    return tokens;
  }

  /** The token in this node's folder, unless a revocation has replaced it. */
  get own(): string {
    const revocation = this.#options.revocation?.();
    if (revocation === undefined) return this.#own;
    return this.#stored().find((token) => this.#isValid(token)) ?? revocation.token;
  }

  /** Whether this node runs with `--control self`. */
  get isStandalone(): boolean {
    return this.#options.isStandalone;
  }

  /** The further tokens that this node accepts. */
  get others(): readonly string[] {
    const { own } = this;
    return this.#stored().filter((token) => token !== own && this.#isValid(token));
  }

  /** Hashes of the tokens that were revoked, the latest last. */
  get ended(): readonly string[] {
    const revoked = this.#options.revocation?.()?.endedTokens ?? [];
    return [...new Set([...revoked, ...this.#state?.ended ?? []])];
  }

  /** What this node tells the members of this lineage. */
  claimIn(lineage: string): TokenClaim | undefined {
    return this.#state?.lineage === lineage ? this.#state.claim : undefined;
  }

  /** Offers the own token to a pool that this node has entered. A forced pool keeps its token. */
  enter(roster: Roster, self: NodeId): Promise<void> {
    return this.#change(async () => {
      const { lineage, parent, older = [] } = roster;
      const since = roster.members.find(({ id }) => id === self)?.since;
      const state = this.#state;
      if (this.#options.isStandalone || since === undefined || state?.lineage === lineage) return;
      if (state && [parent, ...older].some((place) => place?.lineage === state.lineage)) {
        return await this.#store({ ...state, lineage });
      }
      const claim = { token: this.#own, orderedAt: 0, orderedIn: 0, setAt: 0, since };
      await this.#store({ lineage, joinedIn: since, claim, ended: state?.ended ?? [] });
    });
  }

  /**
   * Takes a member's claim if it is better than the known one. `ended` are hashes of tokens that
   * the member refuses: a node that joins after a rotation may still have one in its settings.
   */
  receive(lineage: string, claim: TokenClaim, ended: readonly string[]): Promise<void> {
    return this.#change(async () => {
      if (this.#state?.lineage !== lineage || this.#isRevoked(claim.token)) return;
      if (outranks(claim, this.#state.claim)) await this.#adopt(this.#state, claim);
      const [state, own] = [this.#state, hashOfToken(this.#own)];
      if (claim.orderedAt === 0 || this.#own === state.claim.token || !ended.includes(own)) return;
      this.#options.log.warn("token_ended", { help: endedHelp });
      await this.#store({ ...state, ended: [...state.ended, own] }, state.claim.token);
    });
  }

  /** Adopts the token of a revocation, unless this node already has it or a later one. */
  async follow(lineage: string): Promise<void> {
    const revocation = this.#options.revocation?.();
    if (revocation === undefined) return;
    const { token, generation, since: orderedIn, endedTokens } = revocation;
    // The generation ranks this claim, so its time need only show that it was ordered.
    const claim = { token, generation, orderedAt: 1, orderedIn, setAt: 0, since: 0 };
    if (!this.#options.isStandalone) return await this.receive(lineage, claim, endedTokens);
    // A node with --control self may have been given the same token as the revoked machine.
    await this.#change(async () => {
      if (!endedTokens.includes(hashOfToken(this.#own))) return;
      this.#options.log.warn("token_ended", { help: endedHelp });
      await writeSecret(this.#options.folder, "token", token);
      this.#own = token;
    });
  }

  /** Makes `token` the only one. @throws {SkyringError} forbidden, not_ready, bad_request */
  rotate(token: string, roster: Roster | undefined): Promise<void> {
    return this.#change(async () => {
      if (this.#options.isStandalone) {
        const text = "Cannot change the pool's token here: a node with --control self keeps its " +
          "own token. Use another node, or start this one with a new --token";
        throw new SkyringError("forbidden", text);
      }
      const state = this.#state;
      if (state === undefined || state.lineage !== roster?.lineage) {
        const text = "Cannot change the token: this node has not joined yet";
        throw new SkyringError("not_ready", text, { retriable: true });
      }
      if (this.#isRevoked(token)) {
        throw new SkyringError(
          "bad_request",
          "Cannot use this token: a revoked machine may know it",
        );
      }
      const orderedAt = Math.max(this.#options.now(), state.claim.orderedAt + 1);
      await this.#adopt(state, { ...state.claim, token, orderedAt, orderedIn: roster.epoch });
    });
  }

  #stored(): string[] {
    return [this.#own, this.#state?.claim.token, this.#provisional].filter((token) =>
      token !== undefined
    );
  }

  #isRevoked(token: string): boolean {
    return this.#options.revocation?.()?.endedTokens.includes(hashOfToken(token)) ?? false;
  }

  /** A revocation also invalidates the tokens that only this survivor had. */
  #isValid(token: string): boolean {
    const { generation = 0, since = 0 } = this.#options.revocation?.() ?? {};
    const state = this.#state;
    const isOutdated = state && state.joinedIn <= since &&
      (state.claim.generation ?? 0) < generation;
    return !isOutdated && !this.#isRevoked(token);
  }

  async #adopt(state: State, claim: TokenClaim): Promise<void> {
    assert(state === this.#state, "a claim is compared with the current state");
    assert(!this.#isRevoked(claim.token), "no revoked token is adopted");
    if (!endsOwnToken(claim, state)) {
      const own = this.#provisional === undefined ? this.#own : claim.token;
      return await this.#store({ ...state, claim }, own);
    }
    const ended = [...new Set([...state.ended, ...this.#stored().map(hashOfToken)])];
    await this.#store({ ...state, claim, ended: ended.slice(-endedMax) }, claim.token);
    this.#provisional = undefined;
    this.#options.log.info("token_changed", {});
  }

  /**
   * Writes `token` first. After a crash between the two files, the node treats its token as one
   * that an operator has set, and learns the rest from the other members again.
   */
  async #store(next: Omit<State, "own">, own = this.#own): Promise<void> {
    const { folder, isStandalone } = this.#options;
    const before = this.#state;
    assert(!isStandalone, "a standalone node stores no claim");
    assert(
      before?.lineage !== next.lineage || !predates(next.claim, before.claim),
      "a revocation or rotation is never undone",
    );
    const state = { ...next, own: hashOfToken(own) };
    if (own !== this.#own) await writeSecret(folder, "token", own);
    await writeDurably(join(folder, poolTokenFile), `${JSON.stringify(state)}\n`);
    assert(this.#state === before, "changes of the tokens run one at a time");
    [this.#state, this.#own] = [state, own];
  }

  #change(run: () => Promise<void>): Promise<void> {
    return this.#changing = this.#changing.then(run, run);
  }
}

/** The pool's token as a data folder last knew it. */
export async function readPoolToken(
  place: StatePlace,
): Promise<string | undefined> {
  return (await readState(place))?.claim.token;
}

function predates(one: TokenClaim, other: TokenClaim): boolean {
  return ((one.generation ?? 0) - (other.generation ?? 0) || one.orderedAt - other.orderedAt) < 0;
}

async function readState(
  { folder, log }: StatePlace,
): Promise<State | undefined> {
  const bytes = await readIfThere(join(folder, poolTokenFile));
  if (bytes === undefined) return undefined;
  const state = parseJsonAs(stateShape, bytes);
  if (state) return state;
  log?.warn("pool_token_unreadable", {
    next: "this node will get the admin token from the other nodes",
  });
  return undefined;
}
