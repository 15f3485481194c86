// The first build on a machine, which has to download its packages and esbuild.

import assert from "node:assert/strict";
import { cpSync, readdirSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

const root = fileURLToPath(new URL("../..", import.meta.url));
/** Without a network, the test uses this machine's cache, and still detects overlapping builds. */
const isOnline = Deno.networkInterfaces().some(({ name }) => name !== "lo");
const cache = isOnline ? "an empty cache" : "a filled cache";

Deno.test(`nodes that start together with ${cache} build each script once`, async () => {
  const folder = await Deno.makeTempDir({ prefix: "skyring-first-build-" });
  const [checkout, log] = [join(folder, "checkout"), join(folder, "log")];
  try {
    for (const name of ["deno.json", "deno.lock", "package.json", "server", "shared", "web"]) {
      cpSync(join(root, name), join(checkout, name), { recursive: true });
    }
    // Overlapping bundlers fail only sometimes, so a wrapper records when each one runs.
    const wrapper = `#!/bin/sh
      [ "$1" = bundle ] || exec "$REAL_DENO" "$@"
      echo start >> "$LOG"; "$REAL_DENO" "$@" && echo end >> "$LOG"`;
    await Deno.writeTextFile(join(folder, "deno"), wrapper, { mode: 0o755 });
    const { tasks } = JSON.parse(await Deno.readTextFile(join(root, "deno.json")));
    const build = new Deno.Command(Deno.execPath(), {
      args: tasks.node.command.split(" && ")[0].split(" ").slice(1),
      cwd: checkout,
      env: {
        ...isOnline && { DENO_DIR: join(folder, "cache") },
        PATH: `${folder}:${Deno.env.get("PATH")}`,
        REAL_DENO: Deno.execPath(),
        LOG: log,
      },
    });
    const starts = await Promise.all([1, 2, 3].map(async () => {
      const { code, stderr } = await build.output();
      const files = code === 0 ? readdirSync(join(checkout, "built")).sort().join(" ") : "";
      return { errors: new TextDecoder().decode(stderr), files };
    }));
    for (const { errors, files } of starts) {
      assert.equal(errors, "");
      assert.match(files, /node-\w+\.js tab_bundle\.json/);
    }
    assert.equal(await Deno.readTextFile(log), "start\nend\nstart\nend\n");
  } finally {
    await Deno.remove(folder, { recursive: true });
  }
});
