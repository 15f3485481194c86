// Decides from its host who can open a URL. A firewall may still block a public name.

import { parseUrl } from "./url_parts.ts";

/** From the smallest audience to the largest. */
export const reaches = ["machine", "network", "anyone"] as const;

export type Reach = typeof reaches[number];

const loopbackHost = /(^|\.)localhost$|^127(\.\d+){3}$|^\[::(1|ffff:7f\w\w:\w+)?\]$|^0\.0\.0\.0$/;
const privateHosts = [
  /^(10\.\d+|192\.168|169\.254|172\.(1[6-9]|2\d|3[01]))\.\d+\.\d+$/,
  // Carrier-grade NAT, and VPNs such as Tailscale.
  /^100\.(6[4-9]|[7-9]\d|1[01]\d|12[0-7])\.\d+\.\d+$/,
  /^\[f([cd]\w|e[89ab])\w:/,
  /^[\w-]+$/,
  /\.(local|lan|internal|home|corp|localdomain|home\.arpa|fritz\.box|ts\.net)$/,
];

/** Classifies a valid URL. */
export function reachOf(url: string): Reach {
  const host = parseUrl(url).hostname.replace(/\.$/, "");
  if (loopbackHost.test(host)) return "machine";
  return privateHosts.some((pattern) => pattern.test(host)) ? "network" : "anyone";
}

/** Whether a URL is suitable for people outside the local network. */
export function isPublicHttps(url: string): boolean {
  return url.startsWith("https:") && reachOf(url) === "anyone";
}
