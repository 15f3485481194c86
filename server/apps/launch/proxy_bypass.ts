// Keeps requests away from the proxy of `http_proxy`. Deno sends it even those for loopback, with
// the admin token in them. Node.js loads this file, too.

import process from "node:process";

const hostLists = {
  loopback: "localhost,127.0.0.0/8,::1",
  // For Deno, "*" stands for all names, but for no IP address.
  all: "*,0.0.0.0/0,::/0",
};

/**
 * Adds hosts to NO_PROXY, for this process and its children. Call it before the first request, at
 * which Deno reads the variable.
 */
export function bypassProxy(hosts: keyof typeof hostLists = "loopback"): void {
  try {
    const given = (process.env.NO_PROXY || process.env.no_proxy || "").trim();
    const added = hostLists[given === "*" ? "all" : hosts];
    if (!given.includes(added)) process.env.NO_PROXY = given === "" ? added : `${given},${added}`;
  } catch {
    // A process without this permission has the variable from the one that started it.
  }
}
