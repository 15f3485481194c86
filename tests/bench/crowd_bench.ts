// Crowd links: the same class with and without `--crowd` behind one slow connection, and the memory
// of a page. It needs root, Chromium, iproute2 and nftables.

import assert from "node:assert/strict";
import { GiB, MiB } from "../../shared/base/limits.ts";
import { type ClassOptions, downloadInClass } from "../lab/class_download.ts";
import { Classroom } from "../lab/classroom.ts";
import { familyOf, peakBytesOf } from "./process_meter.ts";
import type { Report } from "./report.ts";

const allRows = ["single", "crowd", "plain", "churn", "blocked", "memory"];
const bytes = 8 * MiB;

/** Measures the chosen rows. `plain` and `blocked` send a copy to each visitor, and take long. */
export async function crowdCosts(
  report: Report,
  { rows = allRows, visitors, mbit }: Pick<ClassOptions, "visitors" | "mbit"> & {
    readonly rows: readonly string[] | undefined;
  },
): Promise<void> {
  const unknown = rows.find((row) => !allRows.includes(row));
  assert.ok(unknown === undefined, `Cannot find the row ${unknown}: expected ${allRows}`);
  report.heading(`${visitors} visitors, 8 MiB, ${mbit} Mbit/s`);
  await using room = await Classroom.open({ desks: 3, nodes: rows.includes("churn") ? 3 : 1 });
  const measure = async (name: string, options: Partial<ClassOptions>) => {
    const costs = await downloadInClass(room, { visitors, bytes, mbit, crowd: true, ...options });
    const load = `CPU ${Math.round(100 * costs.cpuShare)} % busy, load ${Deno.loadavg()[0]}`;
    report.add(`${name}: traffic`, costs.copies, "copies");
    report.add(`${name}: until the last has saved`, costs.seconds, "s", load);
  };
  if (rows.includes("single")) await measure("one visitor, plain", { visitors: 1, crowd: false });
  if (rows.includes("crowd")) await measure("crowd", {});
  if (rows.includes("plain")) await measure("plain", { crowd: false });
  if (rows.includes("memory")) {
    for (const size of [64 * MiB, GiB]) await measureMemory(report, { room, bytes: size });
  }
  if (rows.includes("churn")) {
    await measure("a third leaves, a node dies", { leavers: Math.ceil(visitors / 3) });
  }
  if (rows.includes("blocked")) {
    await room.blockMulticast();
    await measure("multicast blocked", {});
  }
}

/** One browser downloads from the node, and then passes the file to another one. */
async function measureMemory(
  report: Report,
  { room, bytes }: { readonly room: Classroom; readonly bytes: number },
): Promise<void> {
  const file = await room.share({ bytes, crowd: true });
  const browsers = {
    parent: await room.visitWithProfile(file, 0),
    child: await room.visitWithProfile(file, 1),
  };
  for (const [role, { visitor }] of Object.entries(browsers)) {
    await room.limit(role === "parent" ? 10_000 : 1);
    const began = performance.now();
    const { sha256, savedAt } = await visitor.download(900_000);
    assert.equal(sha256, file.sha256);
    const sources = `${await visitor.text("neighbours")} from a neighbour`;
    report.add(
      `${bytes / MiB} MiB, ${role}: rate`,
      bytes / (savedAt - began) / 1e3,
      "MB/s",
      sources,
    );
  }
  for (const [role, { visitor, pid }] of Object.entries(browsers)) {
    const isPage = (one: number) =>
      Deno.readTextFileSync(`/proc/${one}/cmdline`).includes("--type=renderer");
    const page = Math.max(...familyOf(pid).filter(isPage).map(peakBytesOf));
    const browser = `the browser's main process: ${Math.round(peakBytesOf(pid) / MiB)} MiB`;
    report.add(`${bytes / MiB} MiB, ${role}: peak memory of the page`, page / MiB, "MiB", browser);
    await visitor.page.context().close();
  }
}
