// A real Avahi on a host of the lab. It has a private /run, so it never meets the machine's own.

import { join } from "node:path";
import { until } from "../e2e/until.ts";
import type { LabHost } from "./lab_host.ts";

/** Starts Avahi as NAME.local. @returns a shell prefix for programs that resolve names with it */
export async function startAvahi(host: LabHost, name: string, moreSettings = ""): Promise<string> {
  await Deno.writeTextFile(
    join(host.home, "avahi.conf"),
    `[server]\nhost-name=${name}\nenable-dbus=no\nuse-ipv6=no\n[wide-area]\nenable-wide-area=no\n` +
      moreSettings,
  );
  const { output } = host.start(
    "echo $$ && mount -t tmpfs lab /run && " +
      "exec avahi-daemon -f ~/avahi.conf --no-drop-root --no-chroot --no-rlimits",
  );
  await until("Avahi", () => output().includes("Server startup complete"), { detail: output });
  return `nsenter --target ${/^\d+$/m.exec(output())?.[0]} --mount --net`;
}
