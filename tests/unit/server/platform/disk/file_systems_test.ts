// File systems that report their space or their limits in unusual ways.

import assert from "node:assert/strict";
import fs from "node:fs";
import { tmpdir } from "node:os";
import { explainDiskError } from "../../../../../server/platform/disk/disk_failure.ts";
import { failureOf } from "../../../../../server/platform/disk/sqlite_failure.ts";
import { spaceUnitOf, spaceUnitVariables } from "../../../../../server/platform/work/space_unit.ts";

Deno.test("a large write size is not taken for the unit of space, even in a sandbox", async () => {
  const { bsize, blocks } = fs.statfsSync(tmpdir());
  const counts = { bsize: 256 * bsize, blocks };
  assert.equal(spaceUnitOf(tmpdir(), counts), bsize);

  const module = import.meta.resolve("../../../../../server/platform/work/space_unit.ts");
  const script = `import { spaceUnitOf } from "${module}";
    console.log(String(spaceUnitOf(...${JSON.stringify([tmpdir(), counts])})));`;
  const { stdout } = await new Deno.Command(Deno.execPath(), {
    args: [
      "run",
      "--no-config",
      "--allow-read",
      "--allow-env=SKYRING_*",
      "--ignore-env",
      `data:text/javascript,${encodeURIComponent(script)}`,
    ],
    env: spaceUnitVariables([`${tmpdir()}/not/yet/created`]),
    stderr: "inherit",
  }).output();
  assert.equal(Number(new TextDecoder().decode(stdout)), bsize);
});

Deno.test("a refused memory map is not blamed on the disk", () => {
  const explain = (errcode: number) => {
    const { message } = failureOf(Object.assign(new Error("disk I/O error"), { errcode }));
    return explainDiskError(message) ?? message;
  };
  assert.match(explain(5_386), /not a disk failure.*mergerfs/);
  assert.match(explain(1_034), /replace the disk/);
});
