// Measures the CPU time of a member's everyday actions, and each node's peak memory, in pools of
// different sizes. Trash, links, renames, users and shares grow with the square root of the file
// count.

import assert from "node:assert/strict";
import { join } from "node:path";
import { formatSize } from "../../shared/base/units.ts";
import { indexingWords } from "../../web/pages/base/words.ts";
import { agedName, dayMs, logIn, password } from "../aged/aged_records.ts";
import { type Ask, type Asked, asking } from "../http/team.ts";
import { adminOf, type AgedPool, buildAgedPool, dropRollups, startAgedPool } from "./aged_pool.ts";
import type { Fleet } from "./node_fleet.ts";
import { preciseCpuMsOf } from "./process_meter.ts";
import { quantile } from "./report.ts";
import type { Bench } from "./scenarios.ts";

export interface AgedOptions extends Pick<AgedPool, "nodes" | "memory"> {
  /** The number of files in each pool to measure. */
  readonly counts: readonly number[];
  /** Where the pools are kept for later runs. */
  readonly kept: string | undefined;
  /** How long the last pool keeps running afterwards, so that you can open its dashboard. */
  readonly browseMs: number;
}

type Action = (round: number) => Promise<unknown>;

/** The action whose first run is reported separately, because later runs use the node's cache. */
const pastAction = "open the largest folder's past";
const [warmRounds, rounds] = [5, 9];
/** Each visit of the Space page advances the backfill a little, so the visits are rare. */
const backfillPollMs = 5_000;

/** Measures each everyday action at each pool size, and adds one report row per action. */
export async function agedCosts(
  { report, folder, flags }: Bench,
  options: AgedOptions,
): Promise<void> {
  const { counts, nodes, memory, browseMs, kept = folder } = options;
  const figures: Map<string, number>[] = [];
  const pools = counts.map((files) => ({
    folder: join(kept, `${files}-files-${nodes}-nodes`),
    files,
    nodes,
    memory,
    flags,
  }));
  for (const pool of pools) {
    await buildAgedPool(pool);
    await using fleet = await startAgedPool(pool);
    figures.push(await measure(fleet));
    if (figures.length < counts.length) continue;
    const limit = memory ? `, each with ${formatSize(memory.bytes)}` : "";
    report.heading(`a member's actions, by the number of files; nodes: ${nodes}${limit}`);
    for (const row of figures[0]?.keys() ?? []) {
      const values = counts.map((count, at) => ({
        of: `${count}:`,
        value: figures[at]?.get(row) ?? NaN,
      }));
      report.compare(row, row.includes("memory") ? "MiB" : "CPU ms", values);
    }
    const peak = Math.max(...fleet.peakBytes());
    assert.ok(peak <= (memory?.bytes ?? Infinity), `a node has used ${formatSize(peak)}`);
    if (browseMs === 0) break;
    const urls = fleet.nodes.map(({ url }) => url).join(" ");
    console.log(`\nLog in as anna (member) or boss (admin) with "${password}": ${urls}`);
    await new Promise((resolve) => setTimeout(resolve, browseMs));
  }
  for (const pool of pools) await measureBackfill(pool, report);
}

/** Measures the first start after an upgrade from 0.8.0, which builds the index's rollups. */
async function measureBackfill(pool: AgedPool, report: Bench["report"]): Promise<void> {
  dropRollups(pool);
  const startedAt = performance.now();
  await using fleet = await startAgedPool(pool, { settles: false });
  const readyMs = performance.now() - startedAt;
  const admin = checked(adminOf(fleet));
  const waitsMs: number[] = [];
  while ((await admin("GET /ui/space")).text.includes(indexingWords)) {
    const askedAt = performance.now();
    await admin("PUT /api/files/office/busy.txt", { body: `${askedAt}` });
    await admin("GET /api/files/office/busy.txt");
    await admin("GET /ui/files?prefix=office/small/");
    waitsMs.push(performance.now() - askedAt);
    await new Promise((resolve) => setTimeout(resolve, backfillPollMs));
  }
  report.heading(`the first start after an upgrade, with ${pool.files} files`);
  const figures = [
    ["ready for requests", readyMs / 1_000, "s"],
    ["Space and Recent are complete", (performance.now() - startedAt) / 1_000, "s"],
    ["CPU time until then", fleet.cpuSeconds(), "s"],
    ["upload, download and list meanwhile, median", quantile(waitsMs, 0.5), "ms"],
    ["upload, download and list meanwhile, slowest", Math.max(...waitsMs), "ms"],
  ] as const;
  for (const [name, value, unit] of figures) {
    report.compare(name, unit, [{ of: `${pool.files}:`, value }]);
  }
}

async function measure(fleet: Fleet): Promise<Map<string, number>> {
  const cpuMs = () => fleet.nodes.reduce((sum, { pid }) => sum + preciseCpuMsOf(pid), 0);
  const peakMiB = () => Math.max(...fleet.peakBytes()) / 2 ** 20;
  const [admin, peakAtStart] = [checked(adminOf(fleet)), peakMiB()];
  const { json: key } = await admin("POST /api/users/anna/keys", { body: { label: "bench" } });
  const actions = Object.entries(await actionsOf(fleet.nodes[0]?.url ?? "", key.secret));
  const costs = new Map(actions.map(([name]) => [name, new Array<number>()]));
  for (let round = 0; round < warmRounds + rounds; round++) {
    for (const [name, action] of actions) {
      // A colleague's change invalidates cached results, as it would in a real pool.
      await admin("PUT /api/files/office/busy.txt", { body: `${round} ${name}` });
      const before = cpuMs();
      await action(round);
      if (round === 0 && name === pastAction) {
        costs.set("first visit of the past", [cpuMs() - before]);
      }
      if (round >= warmRounds) costs.get(name)?.push(cpuMs() - before);
    }
  }
  await admin(`DELETE /api/users/anna/keys/${key.id}`);
  return new Map([...costs].map(([name, values]) => [name, quantile(values, 0.5)]))
    .set("peak memory at startup", peakAtStart).set("peak memory", peakMiB());
}

async function actionsOf(url: string, secret: string): Promise<Record<string, Action>> {
  const browser = checked(await logIn(url, "anna"));
  const adminBrowser = checked(await logIn(url, "boss"));
  const api = checked(asking(url, { authorization: `Bearer ${secret}` }));
  const page = (path: string): Action => () => browser(`GET /ui/${encodeURI(path)}`);
  const work = `office/bench/${Date.now()}`;
  for (let index = 0; index < 5; index++) {
    await api(`PUT /api/files/${work}/0/${index}`, { body: "x" });
  }
  let { cursor } = (await api("GET /api/changes")).json;
  return {
    "open the top folder": page("files"),
    "open the largest folder": page("files?prefix=office/"),
    "open a folder of a tenth of all files": page("files?prefix=office/scans/"),
    "open a folder of 11 files": page("files?prefix=office/small/"),
    "open a file's page": page("file?name=office/small/1.txt"),
    "open the trash": page("trash"),
    "open Recent": page("recent"),
    "filter Recent by folder": page("recent?folder=office/scans/"),
    // A member's Space page covers only their home folder, which is empty here.
    "open Space for the pool, as an admin": () => adminBrowser("GET /ui/space"),
    "open Links": page("links"),
    "open Shared with me": page("shared"),
    "open the Share page": page("sharing?name=office/"),
    "search for one file": page("files?q=small/7.txt"),
    "search that fills a page": page("files?q=report 77"),
    "search for one file in 1,000": page("files?q=report 777.txt"),
    "search for two characters": page("files?q=qz"),
    [pastAction]: page(`past?prefix=office/&at=${Date.now()}`),
    "plan a restore of that folder": page(`undo?folder=office/&at=${Date.now()}`),
    "list 1,000 names": () => api("GET /api/files?prefix=office/&limit=1000&copies=0"),
    "list a folder over WebDAV": () =>
      api("PROPFIND /dav/office/small/", { headers: { depth: "1" } }),
    "read the change feed":
      async () => ({ cursor } = (await api(`GET /api/changes?cursor=${cursor}`)).json),
    "download a file": (round) => api(`GET /api/files/${encodeURI(agedName(round))}`),
    "upload under a quota": (round) =>
      api(`PUT /api/files/${work}/new`, { body: `${work} ${round}` }),
    "create a link": () =>
      api("POST /api/shares", { body: { name: `${work}/new`, expires: Date.now() + dayMs } }),
    "delete a file": () => api(`DELETE /api/files/${work}/new`),
    "rename a folder of 5 files": (round) =>
      api("POST /api/moves", { body: { from: `${work}/${round}/`, to: `${work}/${round + 1}/` } }),
  };
}

/** Wraps `ask` to assert success, so that a refused request is not measured as a fast one. */
function checked(ask: Ask): Ask {
  return async (request: string, asked?: Asked) => {
    const response = await ask(request, asked);
    assert.ok(
      response.status < 300,
      `${request}: ${response.status} ${response.text.slice(0, 300)}`,
    );
    return response;
  };
}
