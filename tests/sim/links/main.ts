// Prints the figures of the modelled links, for tuning the forwarding plan. Three numbers are the
// least, the median and the greatest over all seeds.
//
//   deno run -A --no-check tests/sim/links/main.ts [SEEDS] [SCENE ...]

import { quantile } from "../../bench/report.ts";
import { compare, scenes } from "./verdicts.ts";

const [seeds = "5", ...chosen] = Deno.args;
const spread = (values: number[]) =>
  [0, 0.5, 1].map((share) => quantile(values, share).toFixed(2)).join(" ");

for (const name of chosen.length > 0 ? chosen : Object.keys(scenes)) {
  const runs = await compare(name, { seeds: Number(seeds) });
  const fewer = runs.filter(({ least, direct }) => least < direct.least);
  console.log([
    name.padEnd(20),
    `speed-up ${spread(runs.map(({ speedUp }) => speedUp))}`,
    `uplink ${spread(runs.map(({ sent }) => sent[0]))}`,
    `short of 3 copies ${runs.filter(({ least }) => least < 3).length}`,
    `without orders ${runs.filter(({ direct }) => direct.least < 3).length}`,
    `fewer in seeds ${fewer.map(({ seed }) => seed)}`,
  ].join(" | "));
}
