// Keeps requests away from the proxy of `http_proxy`. Deno sends it even those for loopback, with
// the admin token in them. Node.js loads this file, too.

import process from "node:process";

const loopback = "localhost,127.0.0.0/8,::1";

/**
 * Adds hosts to NO_PROXY, for this process and its children; "*" stands for all. Call it before the
 * first request, at which Deno reads the variable.
 */
export function bypassProxy(hosts: string = loopback): void {
  try {
    const given = (process.env.NO_PROXY || process.env.no_proxy || "").trim();
    const all = [given, hosts].includes("*") ? "*" : [given, hosts].filter(Boolean).join();
    process.env.NO_PROXY = all;
  } catch {
    // A process without this permission has the variable from the one that started it.
  }
}
