// Backs up the same real files to a local folder with Skyring and with restic:
//
//   deno task bench --only backup [--from FOLDER]
//
// restic reads the folder itself. Skyring reads a pool of one node that has the folder, and its CPU
// time includes that node's. Both restore the largest file to a local folder, without a cache.

import assert from "node:assert/strict";
import { cpSync } from "node:fs";
import { join } from "node:path";
import { filesIn } from "../pool/backup_fixture.ts";
import { presentProgram } from "../release/releases.ts";
import { measureCommand, measureSkyring } from "./measured_command.ts";
import { createFleet } from "./node_fleet.ts";
import { areInstalled } from "./rival_process.ts";
import type { Bench } from "./scenarios.ts";

const units = { seconds: "s", cpuSeconds: "s CPU", peakMib: "MiB" } as const;
const sizeOf = (path: string) => Deno.statSync(path).size;
const megabytesIn = (folder: string) =>
  filesIn(folder).reduce((sum, path) => sum + sizeOf(path), 0) / 1e6;

export async function backupVersusRestic(bench: Bench, source: string): Promise<void> {
  const { report } = bench;
  if (!await areInstalled("restic")) return report.add("restic", 0, "", "not installed");
  const folder = await Deno.makeTempDir({ dir: bench.folder });
  const at = (...names: string[]) => join(folder, ...names);
  const filter = (path: string) => !Deno.lstatSync(path).isSymlink;
  cpSync(source, at("files"), { recursive: true, filter });
  const paths = filesIn(at("files"));
  // A fixed name needs no quoting in either program's patterns.
  const largest = "files/largest";
  Deno.renameSync(
    paths.reduce((one, other) => sizeOf(other) > sizeOf(one) ? other : one),
    at(largest),
  );
  report.heading(`Backup of ${paths.length} files, ${megabytesIn(at("files")).toFixed(0)} MB`);
  const fleet = createFleet(bench);
  try {
    const { url } = await fleet.add();
    await fleet.untilReady(1);
    const skyring = (line: string) =>
      measureSkyring(line, { program: presentProgram, url, folder });
    const env = {
      RESTIC_PASSWORD: "open sesame",
      RESTIC_REPOSITORY: "repository",
      RESTIC_CACHE_DIR: at("cache"),
    };
    const restic = (line: string) =>
      measureCommand("restic", { args: line.split(" "), cwd: folder, env });
    const compare = async (name: string, lines: Record<"restic" | "skyring", string>) => {
      const theirs = await restic(lines.restic);
      const before = fleet.cpuSeconds();
      const cost = await skyring(`${lines.skyring} --key-file key vault`);
      const ours = { ...cost, cpuSeconds: cost.cpuSeconds + fleet.cpuSeconds() - before };
      for (const [field, unit] of Object.entries(units)) {
        report.compare(name, unit, [{ of: "restic", value: theirs[field] }, {
          of: "Skyring",
          value: ours[field],
        }]);
      }
    };
    await skyring("upload -r files");
    await restic("init");
    await compare("first run", { restic: "backup files", skyring: "backup --new-key" });
    await compare("unchanged run", { restic: "backup files", skyring: "backup" });
    for (const cache of ["cache", "backup-cache"]) Deno.removeSync(at(cache), { recursive: true });
    await compare(`restore ${(sizeOf(at(largest)) / 1e6).toFixed(0)} MB`, {
      restic: `restore latest --include /${largest} --target theirs`,
      skyring: `rescue --folder ${largest} --to ours`,
    });
    assert.deepEqual(
      Deno.readFileSync(at("ours", largest)),
      Deno.readFileSync(at("theirs", largest)),
    );
    report.compare("size", "MB", [
      { of: "restic", value: megabytesIn(at("repository")) },
      { of: "Skyring", value: megabytesIn(at("vault")) },
    ]);
  } finally {
    await fleet.stop();
  }
}
