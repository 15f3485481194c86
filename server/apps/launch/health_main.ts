// The Docker image's health check: exits with 0 if the container's node responds. It runs twice a
// minute, so it loads no other module.

import type { FolderInfo } from "../../platform/disk/folder_lock.ts";

function findNode(): Pick<FolderInfo, "http" | "tlsChain"> {
  const [node] = (Deno.env.get("SKYRING_NODE") ?? "").split(",");
  if (!node) return { http: `http://127.0.0.1:${Number(Deno.env.get("SKYRING_PORT")) || 8_080}` };
  if (/^[./]/.test(node)) return JSON.parse(Deno.readTextFileSync(`${node}/node.json`));
  return { http: node.includes("://") ? node : `http://${node}` };
}

try {
  const { http, tlsChain } = findNode();
  if (http === null) throw new Error("it is starting, or was stopped");
  // A node on this machine is never reached through the container's proxy.
  Deno.env.set("NO_PROXY", "*");
  const client = Deno.createHttpClient({ caCerts: tlsChain === undefined ? [] : [tlsChain] });
  const { ok, status } = await fetch(new URL("/health", http), { client });
  if (!ok) throw new Error(`it responded with status ${status}`);
} catch (error) {
  console.error(`Cannot reach the node: ${error instanceof Error ? error.message : error}`);
  Deno.exit(1);
}
