// Asks the six places that give a verdict on a pool, and checks that they agree with /api/health.
// For a green verdict it also checks what that promises.

import assert from "node:assert/strict";
import { type HealthReport, healthStatuses, isFault } from "../../shared/upkeep/health/problem.ts";
import { testToken } from "../http/token_fetch.ts";
import type { LocalNode } from "../pool/local_pool.ts";
import { runVerb } from "../pool/local_verbs.ts";
import { runSkyring } from "./built_command.ts";
import { get, store } from "./content.ts";
import { NodeChild } from "./node_child.ts";
import { until } from "./until.ts";

type AnyNode = NodeChild | LocalNode;

/** What all places must say. */
export interface Expected {
  /** The codes of all problems, the worst first. */
  readonly codes: readonly string[];
  readonly summary?: RegExp;
  /** Whether /ready answers 200. It does by default. */
  readonly ready?: boolean;
  /** Whether the dashboard lists the warnings as next steps, below a green headline. */
  readonly isTrial?: boolean;
}

const tones = { ok: "held", info: "off", warning: "wanted", critical: "risk" } as const;

/** Runs a command at a node: as a process if the node is one, and otherwise in this process. */
export async function cli(node: AnyNode, ...args: string[]) {
  if (!(node instanceof NodeChild)) {
    const { code, text } = await runVerb(args, {
      url: node.url,
      token: testToken,
      folder: node.folder,
    });
    return { code, out: text, err: "" };
  }
  return await runSkyring(args, {
    home: node.options.folder,
    env: { SKYRING_NODE: node.url, SKYRING_TOKEN: testToken },
    signal: AbortSignal.timeout(120_000),
  });
}

/** Waits until a node reports these problems and no others. */
export async function reported(node: AnyNode, codes: readonly string[]): Promise<HealthReport> {
  let last = "";
  return await until(`${node.name} to report [${codes}]`, async () => {
    const report: HealthReport = await node.json("/api/health");
    last = JSON.stringify(report.problems.map(({ code, message }) => `${code}: ${message}`));
    return codesOf(report) === codes.join() && report;
  }, { detail: () => last });
}

/**
 * Waits for a state, and compares all places with it. A busy machine may miss a node for a moment,
 * so a round counts only if /api/health said the same all the time.
 */
export async function agreed(node: NodeChild, expected: Expected): Promise<HealthReport> {
  for (let round = 1;; round++) {
    const report = await reported(node, expected.codes);
    let [isAsking, hasChanged] = [true, false];
    const watching = until("the end of the round", async () => {
      const isLast = !isAsking;
      hasChanged ||= codesOf(await node.json("/api/health")) !== codesOf(report);
      return isLast;
    }, { everyMs: 100 });
    const [compared] = await Promise.allSettled([assertAgreement(node, report, expected)]);
    isAsking = false;
    await watching;
    if (compared.status === "fulfilled") return report;
    if (!hasChanged || round === 5) throw compared.reason;
  }
}

/** Checks once that all places agree with `report`. */
export async function assertAgreement(
  node: AnyNode,
  report: HealthReport,
  expected: Expected,
): Promise<void> {
  const { summary = /./, ready = true, isTrial = false } = expected;
  assert.match(report.summary, summary);
  const text = async (path: string) => await (await node.request(path)).text();

  const page = await text("/ui/part/overview");
  const tone = tones[isTrial ? "ok" : report.status];
  assert.equal(/class="sign is-(\w+)"/.exec(page)?.[1], tone, "the dashboard");
  // The headline of an outage covers several problems, so the page has its own order.
  const shown = [...page.matchAll(/data-problem="([\w ]+)"/g)]
    .flatMap(([, codes = ""]) => codes.split(" "));
  assert.deepEqual(shown.sort(), report.problems.map(({ code }) => code).sort(), "the dashboard");

  const metrics = await text("/metrics");
  const level = healthStatuses.indexOf(report.status);
  assert.match(metrics, new RegExp(`^skyring_health_status ${level}$`, "m"));
  const counted = [...metrics.matchAll(/^skyring_problems\{code="(\w+)".*\} (\d+)$/gm)]
    .flatMap(([, code, count]) => Array<string | undefined>(Number(count)).fill(code));
  assert.equal(counted.join(), codesOf(report), "/metrics");

  const readiness = await node.request("/ready");
  assert.equal(readiness.status, ready ? 200 : 503, await readiness.text());
  assert.equal((await node.json("/health")).ok, true);

  const exitCode = report.problems.some(isFault) ? 1 : 0;
  // Scripts heal between the steps of an upgrade, so different versions do not fail `heal`.
  const healFails = report.problems.some((one) => isFault(one) && one.code !== "version_differs");
  const verbs = [["status", 0], ["doctor", exitCode], ["heal", healFails ? 1 : 0]] as const;
  const runs = await Promise.all(verbs.map(([verb]) => cli(node, verb, "--json")));
  for (const [index, [verb, code]] of verbs.entries()) {
    const run = runs[index];
    assert.equal(run?.code, code, `${verb}: ${run?.out} ${run?.err}`);
    assert.equal(codesOf(JSON.parse(run.out).health), codesOf(report), verb);
  }
}

/**
 * Waits until all nodes are green. From then on nothing may need a second try: every earlier file
 * has `copies` copies, and every node writes and reads. `files` gets the new ones.
 */
export async function keepsPromise(
  nodes: readonly AnyNode[],
  { files, copies }: { readonly files: Map<string, string>; readonly copies: number },
): Promise<void> {
  for (const node of nodes) await reported(node, []);
  for (const [index, [name, text]] of [...files].entries()) {
    const node = nodes[index % nodes.length] as AnyNode;
    const { status, text: read, headers } = await get(node, name);
    assert.deepEqual([status, read, headers.get("skyring-stale")], [200, text, null], name);
    const { items } = await node.json(`/api/files/${name}?view=blocks`);
    assert.ok(items.length > 0);
    for (const { holders } of items) assert.ok(holders.length >= copies, `${name}: ${holders}`);
  }
  for (let index = 0; index < 12; index++) {
    const [name, text] = [`file-${files.size}`, crypto.randomUUID()];
    await store(nodes[index % nodes.length] as AnyNode, name, text);
    files.set(name, text);
  }
}

function codesOf({ problems }: Pick<HealthReport, "problems">): string {
  return problems.map(({ code }) => code).join();
}
