// Sends requests to a store through the proxy of `https_proxy` or `http_proxy`. fetch() does that
// by itself, but node:http does not.

import { Agent as PlainAgent } from "node:http";
import { Agent as TlsAgent } from "node:https";
import { BlockList, isIP } from "node:net";
import { isLoopback } from "../../platform/net/addresses/loopback.ts";

/** Reads an environment variable. */
export type Environment = (name: string) => string | undefined;

/** The agent for a store; undefined without a proxy. */
export function agentFor(url: URL, read: Environment): PlainAgent | undefined {
  const proxy = proxyFor(url, read);
  if (proxy === undefined) return undefined;
  const options = { keepAlive: true, proxyEnv: { http_proxy: proxy, https_proxy: proxy } };
  return url.protocol === "https:" ? new TlsAgent(options) : new PlainAgent(options);
}

/** The URL of the proxy for a store, if it has one that node:http can use. */
export function proxyFor(url: URL, read: Environment): string | undefined {
  const proxy = configuredProxy(url, read) ?? "";
  return /^https?:/.test(proxy) && URL.canParse(proxy) ? proxy : undefined;
}

/** The warning about a proxy that is not used. A service may have saved one for SOCKS. */
export function proxyWarning(url: URL, read: Environment): string | undefined {
  if (configuredProxy(url, read) === proxyFor(url, read)) return undefined;
  return `connecting to ${url.hostname} directly, because the proxy is not HTTP or HTTPS`;
}

function configuredProxy({ protocol, hostname }: URL, read: Environment): string | undefined {
  const valueOf = (name: string) => (read(name.toUpperCase()) || read(name))?.trim();
  const given = valueOf(`${protocol.slice(0, -1)}_proxy`) || valueOf("all_proxy");
  const host = hostname.replace(/^\[|\]$/g, "");
  const exceptions = valueOf("no_proxy")?.toLowerCase().split(/[\s,]+/) ?? [];
  if (!given || isLoopback(hostname) || exceptions.some((one) => covers(one, host))) return;
  return given.includes("://") ? given : `http://${given}`;
}

/** Whether an entry of NO_PROXY applies to a host: a domain, an address, a subnet, or `*`. */
function covers(entry: string, host: string): boolean {
  const [name = "", bits] = entry.split("/");
  if (bits === undefined) return name === "*" || `.${host}`.endsWith(name.replace(/^\*?\.?/, "."));
  const version = isIP(name);
  if (version === 0 || version !== isIP(host) || !(Number(bits) <= (version === 4 ? 32 : 128))) {
    return false;
  }
  const [subnet, family] = [new BlockList(), version === 4 ? "ipv4" : "ipv6"] as const;
  subnet.addSubnet(name, Number(bits), family);
  return subnet.check(host, family);
}
