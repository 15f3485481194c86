// Decides which problems a node posts to --notify, so that the pool posts each once when it begins
// and once when it ends. Members with the same address tell each other in their profiles what they
// have posted. The first of them that answers posts new problems. Whoever posted one also ends it,
// and the first member takes that over from one that is away.
//
// An outage is one message, and its end another. A node stays one problem whether it is stopped,
// silent or removed. Problems that begin or end together share a message, and those that merely
// follow from the outage are not posted.
//
// A post may come twice when a node dies right after it, or on both sides of a network cut. That is
// better than silence.

import { sha256Text, toHex } from "../../base/hash.ts";
import { isCalmChange, type Problem } from "./problem.ts";
import { type ProblemCode, problemCodes, problemKinds } from "./problem_kinds.ts";

/** A problem must last this long to be posted, and be gone this long to count as ended. */
const steadyMs = 10_000;
/** For this long after a node was offline, missing copies belong to its outage. */
const repairMs = 3_600_000;
const keyLength = 6;
/** The keys must fit in a profile. Further problems wait until some have ended. */
const postedMax = 24;
/** Calm notices last for days, and must leave room for warnings. */
const calmPostedMax = postedMax / 2;

/** Another member that posts to the same address. */
export interface Poster {
  readonly id: string;
  readonly isAlive: boolean;
  readonly isFailing: boolean;
  /** As in its report. */
  readonly posted: string;
}

/** One message to post. */
export interface Notice {
  readonly key: string;
  readonly event: "problem" | "resolved";
  readonly problem: Problem;
  /** Further problems of the same outage. */
  readonly related?: readonly Notice[];
}

/** The pool at one moment. `now` is in milliseconds that never go back. */
export interface NoticeMoment {
  readonly now: number;
  readonly problems: readonly Problem[];
  readonly self: Pick<Poster, "id" | "isFailing">;
  readonly others: readonly Poster[];
}

/** What one node has posted and seen. */
export class Notices {
  readonly #posted: Map<string, Problem>;
  /** Problems that exist or that some member has posted, and since when they exist or are gone. */
  readonly #seen = new Map<string, { problem: Problem; isOn: boolean; since: number }>();
  /** Keys that this node took over, with the member: its last profile lists them for ever. */
  readonly #taken = new Set<string>();

  /** When a node had last been offline for long enough to be posted. */
  #offlineAt = -Infinity;

  /** @param posted the result of posted() before the last stop */
  constructor(posted: readonly Problem[]) {
    this.#posted = new Map(posted.map((problem) => [keyOf(problem), problem]));
  }

  /** The problems that this node has posted and not ended. */
  posted(): readonly Problem[] {
    return [...this.#posted.values()];
  }

  /** The same for the profile. */
  postedKeys(): string {
    return [...this.#posted.keys()].join("");
  }

  /** What to post now. It stays due until delivered() is called for it. */
  due(moment: NoticeMoment): Notice[] {
    const { now, problems, self, others } = moment;
    this.#observe(moment);
    const alive = others.filter(({ isAlive }) => isAlive);
    const isFirst = isFirstPoster(moment);
    for (const other of alive) {
      if (rankOf(other) > rankOf(self)) continue;
      for (const key of keysOf(other)) this.#posted.delete(key);
    }
    // A node without a majority may be the one that is cut off, so it tells only that.
    const isApart = problems.some(({ code }) => code === "no_quorum");
    this.#takeOver(others, isFirst && !isApart);
    const has = (code: ProblemCode): boolean => problems.some((one) => one.code === code);
    const elsewhere = new Set(alive.flatMap(keysOf));
    const isAnyOffline = problems.some(isOffline);
    const isRecent = now - this.#offlineAt < repairMs;
    const isHealing = !isAnyOffline && isRecent && (has("copies_missing") || has("counting"));
    // A node that was away itself knows of the outage only from the others' reports.
    const isAftermath = isAnyOffline || isRecent || elsewhere.has(hashOf(["node_down", self.id]));
    const isConsequence = ({ code }: Problem): boolean =>
      code === "copies_missing" ? isAftermath : code === "few_copies" && has("node_expelled");
    // Such a pool reports only `few_copies`, although its files are still in one place.
    const hasOneNode = problems.some(({ code, nodes }) =>
      code === "few_copies" && nodes.length === 1
    );
    const notices: Notice[] = [];
    const early: Notice[] = [];
    for (const [key, { problem, isOn, since }] of this.#seen) {
      const [posted, isSteady] = [this.#posted.get(key), now - since >= steadyMs];
      const due = isSteady ? notices : early;
      if (posted !== undefined) {
        const isCounted = ["copies_missing", "blocks_unavailable"].includes(problem.code);
        if (isOn || isApart || has("starting") || isCounted && has("counting")) continue;
        if (isHealing && isOutage(problem)) continue;
        if (problem.code === "single_zone" && hasOneNode) continue;
        // Nothing was wrong, or the change has turned into an alarm: neither is a resolution.
        // An alarm that was posted before its undo does get one.
        if (![problem, posted].every(isCalmChange)) {
          due.push({ key, event: "resolved", problem: { ...problem, code: posted.code } });
        } else if (isSteady) this.#posted.delete(key);
      } else if (isOn && isFirst && !elsewhere.has(key) && this.#hasRoomFor(problem, notices)) {
        if (isApart ? problem.code === "no_quorum" : !isConsequence(problem)) {
          due.push({ key, event: "problem", problem });
        }
      }
    }
    return this.#withOutagesJoined(notices, early);
  }

  /** Notes that the receiver has a notice. */
  delivered(notice: Notice): void {
    for (const { key, event, problem } of [notice, ...notice.related ?? []]) {
      if (event === "problem") this.#posted.set(key, problem);
      else this.#posted.delete(key);
    }
  }

  /** Joins the notices of an outage. Once one is due, the `early` ones need not wait. */
  #withOutagesJoined(due: readonly Notice[], early: readonly Notice[]): Notice[] {
    const rank = ({ problem }: Notice): number => problemCodes.indexOf(problem.code);
    const joined = (["problem", "resolved"] as const).flatMap((event) => {
      const belongs = (one: Notice): boolean => one.event === event && isOutage(one.problem);
      if (!due.some(belongs)) return [];
      const [worst, ...related] = [...due, ...early].filter(belongs)
        .sort((one, other) => rank(one) - rank(other))
        .slice(0, event === "problem" ? postedMax - this.#posted.size : undefined);
      return worst ? [{ ...worst, related }] : [];
    });
    return [...joined, ...due.filter(({ problem }) => !isOutage(problem))];
  }

  #hasRoomFor(problem: Problem, due: readonly Notice[]): boolean {
    const calm = [...this.posted(), ...due.map((one) => one.problem)].filter(isCalmChange).length;
    return this.#posted.size < postedMax && (!isCalmChange(problem) || calm < calmPostedMax);
  }

  #observe({ now, problems, others }: NoticeMoment): void {
    const present = new Map(problems.filter(isWorthPosting).map((one) => [keyOf(one), one]));
    for (const [key, problem] of [...this.#posted, ...present]) {
      const known = this.#seen.get(key);
      if (known === undefined) this.#seen.set(key, { problem, isOn: present.has(key), since: now });
      else if (present.has(key)) known.problem = problem;
    }
    const listed = new Set(others.flatMap(keysOf));
    for (const [key, known] of this.#seen) {
      const isOn = present.has(key);
      if (isOn !== known.isOn) Object.assign(known, { isOn, since: now });
      if (isOn && isOffline(known.problem) && now - known.since >= steadyMs) this.#offlineAt = now;
      if (!isOn && !this.#posted.has(key) && !listed.has(key)) this.#seen.delete(key);
    }
  }

  #takeOver(others: readonly Poster[], isOnDuty: boolean): void {
    const left = others.filter(({ isAlive }) => !isAlive)
      .flatMap((other) => keysOf(other).map((key) => ({ key, mark: `${other.id} ${key}` })));
    for (const mark of this.#taken) {
      if (!left.some((one) => one.mark === mark)) this.#taken.delete(mark);
    }
    for (const { key, mark } of isOnDuty ? left : []) {
      const problem = this.#seen.get(key)?.problem;
      if (problem === undefined || this.#taken.has(mark)) continue;
      this.#taken.add(mark);
      if (this.#posted.size < postedMax) this.#posted.set(key, problem);
    }
  }
}

/** Whether this node is the one that posts for the pool. */
export function isFirstPoster({ self, others }: Pick<NoticeMoment, "self" | "others">): boolean {
  return others.every((other) => !other.isAlive || rankOf(self) < rankOf(other));
}

function rankOf({ id, isFailing }: NoticeMoment["self"]): string {
  return `${Number(isFailing)} ${id}`;
}

function isOffline({ code }: Problem): boolean {
  return code === "node_down" || code === "node_stopped";
}

function isOutage({ code }: Problem): boolean {
  const { group } = problemKinds[code];
  return group === "absence" || group === "outage";
}

function isWorthPosting({ severity, code }: Problem): boolean {
  return code === "mass_change" || severity !== "info" && code !== "notify_failed";
}

function keyOf({ code, id, nodes, files }: Problem): string {
  const ids = problemKinds[code].isPoolWide ? [] : nodes.map(({ id }) => id).sort();
  const folders = [...code === "mass_change" ? files : [], ...id === undefined ? [] : [id]];
  const kind = problemKinds[code].group === "absence" ? "node_down" : code;
  return hashOf([kind, ...ids, ...folders]);
}

function hashOf(parts: readonly string[]): string {
  return toHex(sha256Text(parts.join(" "))).slice(0, keyLength);
}

function keysOf({ posted }: Poster): string[] {
  return posted.match(new RegExp(`.{${keyLength}}`, "g")) ?? [];
}
