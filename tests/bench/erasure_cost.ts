// What the code 4+2 costs on six nodes, beside three copies in the same run: processor time of all
// nodes for a push and a pull, and for a pull with two nodes dead.

import { setTimeout } from "node:timers/promises";
import { fetchWithToken as fetch } from "../http/token_fetch.ts";
import { createFleet, type Fleet, type FleetNode } from "./node_fleet.ts";
import { quantile } from "./report.ts";
import { type Bench, type Cost, costOf } from "./scenarios.ts";
import { pullFile, pushFile } from "./transfers.ts";

const MB = 1e6;
const deathMsMax = 60_000;
const members = 6;
/** An odd number, for the medians. One more round before them warms the compilers. */
const rounds = 5;
const forms = { "3 copies": { need: 1, replicas: 3 }, "4+2": { need: 4, replicas: 3 } } as const;
type FormName = keyof typeof forms;

/** Starts six nodes, and adds the rows. */
export async function erasureCost(bench: Bench): Promise<void> {
  const { report, bytes } = bench;
  // Dead nodes stay members, so that no repair runs beside the pulls.
  const fleet = createFleet({ ...bench, settings: ["--grace", "1h"] });
  try {
    await fleet.add();
    await Promise.all(Array.from({ length: members - 1 }, () => fleet.add()));
    await fleet.untilReady(members);
    const [writer, reader] = fleet.nodes as [FleetNode, FleetNode];
    const fileAt = ({ url }: FleetNode, form: FormName, round: number) => ({
      url,
      name: `bench/${forms[form].need}-${round}`,
      bytes,
    });
    const pull = (form: FormName, round: number) => pullFile(fileAt(reader, form, round));
    report.heading(`Erasure coding on ${members} nodes, medians of ${rounds}`);
    await compare(bench, { fleet, name: "push" }, (form, round) => {
      return pushFile(fileAt(writer, form, round), forms[form]);
    });
    const stat = await fetch(`${writer.url}/api/files/${fileAt(writer, "4+2", 0).name}?view=info`);
    const info = await stat.json();
    if (info.need !== 4) throw new Error(`Cannot store a coded file: ${JSON.stringify(info)}`);
    await compare(bench, { fleet, name: "pull" }, pull);
    report.add(
      "peak memory of the node that took the pushes",
      (fleet.peakBytes()[0] ?? NaN) / MB,
      "MB",
    );
    await killTwo(fleet);
    await compare(bench, { fleet, name: "pull, two nodes dead" }, pull);
  } finally {
    await fleet.stop();
  }
}

/** Kills two nodes, and waits until the others know. */
async function killTwo({ nodes }: Fleet): Promise<void> {
  await Promise.all(nodes.splice(-2).map((node) => node.kill()));
  const deadline = performance.now() + deathMsMax;
  for (const { url } of nodes) {
    for (;;) {
      const { items } = await (await fetch(`${url}/api/nodes`)).json();
      const alive = items.filter(({ state }: { state: string }) => state === "alive");
      if (alive.length === nodes.length) break;
      if (performance.now() > deadline) throw new Error("Cannot go on: nobody notices the deaths");
      await setTimeout(250);
    }
  }
}

/** The forms take turns. Each pull reads a file of its own, so that no cache helps one form. */
async function compare(
  { report, bytes }: Bench,
  { fleet, name }: { readonly fleet: Fleet; readonly name: string },
  transfer: (form: FormName, round: number) => Promise<number>,
): Promise<void> {
  const sides = (Object.keys(forms) as FormName[]).map((of) => ({ of, costs: [] as Cost[] }));
  for (let round = 0; round <= rounds; round++) {
    for (const { of, costs } of round % 2 === 0 ? sides : sides.toReversed()) {
      const cost = await costOf(fleet, bytes, () => transfer(of, round));
      if (round > 0) costs.push(cost);
    }
  }
  const medians = (figure: (cost: Cost) => number) =>
    sides.map(({ of, costs }) => ({ of, value: quantile(costs.map(figure), 0.5) }));
  report.compare(name, "CPU s/GiB", medians(({ cpu }) => cpu));
  report.compare(name, "MB/s", medians(({ rate }) => rate / MB));
}
