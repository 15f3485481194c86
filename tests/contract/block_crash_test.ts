// kill -9 of a process that stores blocks, at random instants: every acknowledged block is there
// and right at the next start, no half block is visible, nothing is left over.

import assert from "node:assert/strict";
import { createPrng } from "../../shared/base/prng.ts";
import { testSeed } from "../seed.ts";
import { checkFolder, lastWords } from "./crash_check.ts";
import { isRemoved } from "./crash_child.ts";
import { sampleOf } from "../repetitions.ts";

const child = new URL("./crash_child.ts", import.meta.url).pathname;
const seriesAtOnce = 2;
/** Each number is one child of a series, and decides how much that child stores. */
const children = sampleOf(Array.from({ length: 25 }, (_, at) => at), 5);
const kills = seriesAtOnce * children.length;
/** Kills in one folder before a fresh one: so restarts meet the leftovers of restarts. */
const killsInFolder = 5;
/** Successive children store 0, 1, 2, ... lasting blocks before the kill, on any machine. */
const keptBlocksMax = 12;

Deno.test(`block store keeps its word over ${kills} kills at random instants`, async () => {
  const seed = testSeed();
  try {
    const stored = await Promise.all(
      Array.from({ length: seriesAtOnce }, (_, series) => runSeries(seed + series)),
    );
    const sum = stored.reduce((total, each) => total + each, 0);
    assert.ok(sum > 5 * kills, `only ${sum} blocks were stored before the kills`);
  } catch (thrown) {
    throw new Error(`SKYRING_SEED=${seed} shows it`, { cause: thrown });
  }
});

/** Kills one child after the other; @returns how many blocks they acknowledged. */
async function runSeries(seed: number): Promise<number> {
  const prng = createPrng(seed);
  let acknowledged = 0;
  let folder = "";
  const said = new Map<number, string>();
  try {
    for (const [index, kill] of children.entries()) {
      if (index % killsInFolder === 0) {
        if (folder !== "") await Deno.remove(folder, { recursive: true });
        folder = await Deno.makeTempDir();
        said.clear();
      }
      const options = { start: kill * 10_000, keptBlocks: kill % (keptBlocksMax + 1), prng };
      const words = lastWords(await runAndKill(folder, options));
      for (const [block, word] of words) said.set(block, word);
      acknowledged += [...words.values()].filter((word) => word === "ok").length;
      await checkFolder(folder, said);
    }
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
  return acknowledged;
}

/** Counts the acknowledged blocks that the child will not remove. */
function countKept(output: string): number {
  return [...lastWords(output)].filter(([seed, word]) => word === "ok" && !isRemoved(seed)).length;
}

/** Kills the child shortly after it has acknowledged `keptBlocks` blocks that it keeps. */
async function runAndKill(
  folder: string,
  options: { start: number; keptBlocks: number; prng: ReturnType<typeof createPrng> },
): Promise<string> {
  const command = new Deno.Command(Deno.execPath(), {
    args: ["run", "-A", "--no-check", child, folder, String(options.start), "10000", "4"],
    stdout: "piped",
    stderr: "piped",
  });
  const process = command.spawn();
  const errors = new Response(process.stderr).text();
  // Instants within one batch: spins, not sleeps, as a batch takes a few milliseconds.
  const spins = options.prng.int(40);
  let output = "";
  let killed = false;
  for await (const text of process.stdout.pipeThrough(new TextDecoderStream())) {
    output += text;
    if (killed || !output.includes("ready") || countKept(output) < options.keptBlocks) continue;
    killed = true;
    for (let spin = 0; spin < spins; spin++) await new Promise((done) => setTimeout(done, 0));
    process.kill("SIGKILL");
  }
  const { signal } = await process.status;
  const message = `the child ended by itself: ${await errors}${output.slice(-200)}`;
  assert.ok(killed && signal === "SIGKILL", message);
  return output;
}
