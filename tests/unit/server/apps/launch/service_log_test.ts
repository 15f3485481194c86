// The log files of services on macOS and Windows have a limited size.

import assert from "node:assert/strict";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { logBytesMax } from "../../../../../server/apps/launch/service_log.ts";

const server = new URL("../../../../../server/", import.meta.url);

/** Runs `write` on a full log, and returns what the new log contains. */
async function afterRotation(write): Promise<string> {
  const folder = Deno.makeTempDirSync();
  try {
    const log = join(folder, "skyring.log");
    Deno.writeFileSync(log, new Uint8Array(logBytesMax));
    Deno.writeTextFileSync(`${log}.1`, "the oldest lines");
    await write({ folder, log });
    assert.equal(Deno.statSync(`${log}.1`).size, logBytesMax);
    return Deno.readTextFileSync(log);
  } finally {
    Deno.removeSync(folder, { recursive: true });
  }
}

Deno.test("limitOwnLog() rotates the file that standard error appends to", async () => {
  const text = await afterRotation(({ folder, log }) => {
    const script = `const { limitOwnLog } = await import("${server}apps/launch/service_log.ts");
      limitOwnLog(${JSON.stringify(folder)}); console.error("later");`;
    const args = ["-c", '"$0" eval "$1" 2>>"$2"', Deno.execPath(), script, log];
    return new Deno.Command("sh", { args }).output();
  });
  assert.equal(text, "later\n");
});

Deno.test("a Windows service writes a rotated log, and keeps its exit code", async () => {
  const text = await afterRotation(async ({ folder, log }) => {
    const args = ["run", "-A", fileURLToPath(`${server}skyring_main.ts`), "node", "--no-such-flag"];
    const env = { SKYRING_SERVICE_LOG: log, SKYRING_HOME: folder };
    const { code } = await new Deno.Command(Deno.execPath(), { args, env }).output();
    assert.equal(code, 2);
  });
  assert.match(text, /no-such-flag/);
});
