// A whole class downloads one file at the same moment, for the bench and the long tests.

import assert from "node:assert/strict";
import { waitFor } from "../../shared/peer/wait.ts";
import type { Classroom, Visitor } from "./classroom.ts";

export interface ClassOptions {
  readonly visitors: number;
  readonly bytes: number;
  readonly mbit: number;
  readonly crowd: boolean;
  /** So many close their pages during the download, the root first, and the room's node dies. */
  readonly leavers?: number;
}

/** What the download has cost. */
export interface ClassCosts {
  /** From the first click until the last visitor has saved the file. */
  readonly seconds: number;
  /** All bytes that entered the router, including pages and packet headers, in file sizes. */
  readonly copies: number;
  /** The share of the machine's processor time that was in use. */
  readonly cpuShare: number;
}

/** Runs the download. @throws if a remaining visitor does not get the right file */
export async function downloadInClass(room: Classroom, options: ClassOptions): Promise<ClassCosts> {
  const { bytes, mbit, crowd, leavers = 0 } = options;
  const file = await room.share({ bytes, crowd });
  await room.limit(1_000);
  const bytesBefore = await room.router.receivedBytes();
  const visitors: Visitor[] = [];
  while (visitors.length < options.visitors) visitors.push(await room.visit(file));
  await room.limit(mbit);
  const copyMs = bytes * 8 / mbit / 1_000;
  const [began, cpuBefore] = [performance.now(), cpuTicks()];
  const isLeaver = (index: number) => index % 3 === 0 && index < 3 * leavers;
  const saved: Promise<{ sha256: string; savedAt: number }>[] = [];
  for (const [index, visitor] of visitors.entries()) {
    if (isLeaver(index)) await visitor.click();
    else saved.push(visitor.download(120_000 + 2 * copyMs * visitors.length));
    if (index === 0 && leavers > 0) await visitor.shows("status", /from the server/);
  }
  const disturb = async () => {
    for (const [order, { page }] of visitors.filter((_, index) => isLeaver(index)).entries()) {
      await waitFor(order === 0 ? copyMs / 4 : copyMs / 2 / leavers);
      await page.close();
      if (order === Math.floor(leavers / 2)) await killNodeOfRoom(room);
    }
  };
  const [files] = await Promise.all([Promise.all(saved), disturb()]);
  const cpu = cpuTicks();
  const copies = (await room.router.receivedBytes() - bytesBefore) / bytes;
  assert.deepEqual(files.filter(({ sha256 }) => sha256 !== file.sha256), []);
  assert.deepEqual(visitors.flatMap(({ errors }) => errors), []);
  await Promise.all(visitors.map(({ page }) => page.close()));
  return {
    seconds: (Math.max(...files.map(({ savedAt }) => savedAt)) - began) / 1_000,
    copies,
    cpuShare: 1 - (cpu.idle - cpuBefore.idle) / (cpu.all - cpuBefore.all),
  };
}

async function killNodeOfRoom(room: Classroom): Promise<void> {
  for (const node of room.nodes.filter(({ running }) => running)) {
    if (await room.metric("skyring_crowd_visitors", node) > 0) return await node.kill();
  }
  assert.fail("No node has a room");
}

/** Source: proc_stat(5) */
function cpuTicks(): { readonly all: number; readonly idle: number } {
  const [line = ""] = Deno.readTextFileSync("/proc/stat").split("\n");
  const ticks = line.split(/\s+/).slice(1, 9).map(Number);
  return { all: ticks.reduce((sum, one) => sum + one), idle: (ticks[3] ?? 0) + (ticks[4] ?? 0) };
}
