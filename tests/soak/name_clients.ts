// Clients that write, read and delete a few names through all nodes of a pool, and write down what
// they were told. Every write has bytes of its own, so its ETag names it.
//
// No connection is used twice: fetch() sends a request again, a PUT too, when a kept connection
// breaks before its answer, and one question would then take effect twice.

import { messageOf } from "../../shared/base/errors.ts";
import { sha256Text } from "../../shared/base/hash.ts";
import { createPrng, type Prng } from "../../shared/base/prng.ts";
import { cidOfDigest } from "../../shared/blocks/cid.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { fetchWithToken } from "../http/token_fetch.ts";
import type { Answer, Condition, Operation, Question } from "./name_history.ts";

/** More questions never wait at one node, so that one without answers does not hold all clients. */
const openPerNodeMax = 3;
const namesAtOnce = 3;
/** Names change this often, so that no history gets too long to judge. */
const generationMs = 20_000;
const timeoutMs = 10_000;
const restMs = 100;
/** Who is refused for want of a quorum does not hammer. */
const refusedRestMs = 500;
const peaceMs = 60_000;

/** Codes after which surely nothing was written. */
const nothingWritten: ReadonlySet<string> = new Set([
  ...["no_quorum", "read_only", "not_ready", "too_few_copies", "busy", "clock_off", "full"],
  "metadata_full",
]);

/** An operation with what people want to know of it. */
export interface Asked extends Operation {
  readonly node: string;
  /** Status and code of the answer, or how the connection broke. */
  readonly note: string;
}

interface AskedNode {
  readonly name: string;
  /** The URL of a file on this node. */
  file(name: string): string;
}

/** What all clients saw. */
export interface Histories {
  /** By name; answers that promise nothing are left out. */
  readonly names: Map<string, Asked[]>;
  /** Answers that no order of operations could explain. */
  readonly lies: string[];
  /** How many questions ended how. */
  readonly counts: Map<string, number>;
}

interface Work extends Histories {
  readonly nodes: readonly AskedNode[];
  readonly run: string;
  readonly client: Deno.HttpClient;
  readonly now: () => number;
  /** Tag that was last seen under a name, by anyone. */
  readonly last: Map<string, string>;
  /** Questions that wait for an answer, by node. */
  readonly open: Map<AskedNode, number>;
  /** Every tag that a write was asked to bring, with its name. */
  readonly written: Map<string, string>;
  lastId: number;
}

/** Asks until `stop`; then, in peace, reads every name through every node. */
export async function askNames(
  nodes: readonly AskedNode[],
  options: {
    readonly seed: number;
    readonly clients?: number;
    readonly stop: AbortSignal;
    /** Resolves when the pool is whole again. */
    readonly peace: Promise<void>;
  },
): Promise<Histories> {
  const began = performance.now();
  const work: Work = {
    nodes,
    names: new Map(),
    lies: [],
    counts: new Map(),
    last: new Map(),
    open: new Map(),
    written: new Map(),
    lastId: 0,
    run: `linear/${options.seed}`,
    client: Deno.createHttpClient({ poolMaxIdlePerHost: 0 }),
    now: () => performance.now() - began,
  };
  try {
    await Promise.all(Array.from({ length: options.clients ?? 16 }, async (_, number) => {
      const prng = createPrng(options.seed * 1_000 + number);
      while (!options.stop.aborted) await askOnce(work, prng);
    }));
    await options.peace;
    for (const name of work.names.keys()) await readEverywhere(work, name);
  } finally {
    work.client.close();
  }
  return work;
}

async function askOnce(work: Work, prng: Prng): Promise<void> {
  const generation = Math.floor(work.now() / generationMs);
  const name = `${work.run}/${generation}-${prng.int(namesAtOnce)}`;
  const node = prng.pick(work.nodes.filter((each) => (work.open.get(each) ?? 0) < openPerNodeMax));
  if (node === undefined) return await waitFor(restMs);
  const question = drawQuestion(work, { name, prng });
  const answer = await ask(work, { name, node, question });
  const isKnown = answer !== undefined && answer.kind !== "unknown";
  await waitFor(prng.between(0, isKnown ? restMs : refusedRestMs));
}

function drawQuestion(
  work: Work,
  { name, prng }: { readonly name: string; readonly prng: Prng },
): Question {
  const tag = work.last.get(name);
  const conditions: (Condition | undefined)[] = [
    ...[undefined, { kind: "absent" as const }],
    tag === undefined ? { kind: "absent" } : { kind: "tag", tag },
  ];
  const draw = prng.next();
  if (draw < 0.4) return { kind: "get" };
  if (draw < 0.85) return { kind: "put", tag: "", ...conditioned(prng.pick(conditions)) };
  const isBlind = tag === undefined || prng.chance(0.5);
  return { kind: "delete", ...conditioned(isBlind ? undefined : { kind: "tag", tag }) };
}

function conditioned(condition: Condition | undefined): { readonly condition?: Condition } {
  return condition === undefined ? {} : { condition };
}

/** Asks one question and writes it down. @returns undefined when surely nothing happened */
async function ask(
  work: Work,
  { name, node, question: drawn }: {
    readonly name: string;
    readonly node: AskedNode;
    readonly question: Question;
  },
): Promise<Answer | undefined> {
  const id = ++work.lastId;
  const body = `${work.run} ${id}`;
  const tag = cidOfDigest(sha256Text(body), "raw");
  const question: Question = drawn.kind === "put" ? { ...drawn, tag } : drawn;
  if (question.kind === "put") work.written.set(tag, name);
  const start = work.now();
  work.open.set(node, (work.open.get(node) ?? 0) + 1);
  const heard = await send(work, { url: node.file(name), question, body });
  work.open.set(node, (work.open.get(node) ?? 1) - 1);
  const asked = { id, question, start, end: work.now(), node: node.name, note: heard.note };
  const { answer } = heard;
  count(work, `${question.kind} ${answer?.kind ?? "nothing"}${heard.isStale ? " stale" : ""}`);
  const seen = answer?.kind === "saw" ? answer.state : question.kind === "put" ? tag : null;
  if (answer?.kind === "saw" && seen !== null && work.written.get(seen) !== name) {
    work.lies.push(`${name} at ${node.name}: a read saw ${seen}, which nobody wrote there`);
  }
  if (question.kind === "put" && answer?.kind === "done" && heard.tag !== tag) {
    work.lies.push(`${name} at ${node.name}: the answer to ${tag} names ${heard.tag}`);
  }
  if (answer === undefined || heard.isStale) return undefined;
  if (seen !== null && answer.kind !== "unknown") work.last.set(name, seen);
  const history = work.names.get(name) ?? [];
  work.names.set(name, history);
  history.push({ ...asked, answer });
  return answer;
}

interface Heard {
  readonly answer: Answer | undefined;
  readonly note: string;
  /** The node said that it asked no quorum: its answer promises nothing. */
  readonly isStale: boolean;
  readonly tag: string | null;
}

async function send(
  { client }: Work,
  { url, question, body }: {
    readonly url: string;
    readonly question: Question;
    readonly body: string;
  },
): Promise<Heard> {
  const condition = question.kind === "get" ? undefined : question.condition;
  const init: RequestInit & { readonly client: Deno.HttpClient } = {
    client,
    method: question.kind.toUpperCase(),
    signal: AbortSignal.timeout(timeoutMs),
    headers: {
      ...(condition?.kind === "absent" ? { "if-none-match": "*" } : {}),
      ...(condition?.kind === "tag" ? { "if-match": `"${condition.tag}"` } : {}),
    },
    ...(question.kind === "put" ? { body } : {}),
  };
  try {
    const response = await fetchWithToken(url, init);
    const text = await response.text().catch(() => ""); // the headers have said what matters
    const code = /"code":"([a-z_]+)"/.exec(text)?.[1] ?? "";
    const tag = response.headers.get("etag")?.replaceAll('"', "") ?? null;
    const { status } = response;
    return {
      answer: answerOf(question, { status, code, tag }),
      note: `${status} ${code}`,
      tag,
      isStale: response.headers.has("skyring-stale"),
    };
  } catch (error) {
    const answer: Answer | undefined = question.kind === "get" ? undefined : { kind: "unknown" };
    return { answer, note: messageOf(error), isStale: false, tag: null };
  }
}

/** What an answer means; undefined: surely nothing happened. */
function answerOf(
  question: Question,
  { status, code, tag }: {
    readonly status: number;
    readonly code: string;
    readonly tag: string | null;
  },
): Answer | undefined {
  const isAbsent = status === 404 && code === "not_found";
  if (question.kind === "get") {
    if (status === 200) return { kind: "saw", state: tag };
    return isAbsent ? { kind: "saw", state: null } : undefined;
  }
  if (status >= 200 && status < 300) return { kind: "done" };
  if (isAbsent) return { kind: "refused", because: "nothing" };
  if (status === 412) return { kind: "refused", because: "condition" };
  return nothingWritten.has(code) ? undefined : { kind: "unknown" };
}

/** Reads a name through every node until each answered with a quorum. */
async function readEverywhere(work: Work, name: string): Promise<void> {
  for (const node of work.nodes) {
    const giveUpAt = work.now() + peaceMs;
    while (await ask(work, { name, node, question: { kind: "get" } }) === undefined) {
      if (work.now() > giveUpAt) {
        work.lies.push(`${name} at ${node.name}: cannot be read ${peaceMs} ms after all was well`);
        break;
      }
      await waitFor(refusedRestMs);
    }
  }
}

function count({ counts }: Work, what: string): void {
  counts.set(what, (counts.get(what) ?? 0) + 1);
}
