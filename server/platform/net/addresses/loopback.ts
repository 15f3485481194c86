// Tells which host names and addresses are this machine alone, and which requests came by a proxy.

/** Whether a host name or address is this machine alone. @throws never */
export function isLoopback(host: string): boolean {
  const bare = host.replace(/^\[|\]$/g, "").toLowerCase();
  return bare === "localhost" || bare.endsWith(".localhost") || bare === "::1" ||
    /^(?:::ffff:)?127(?:\.\d{1,3}){3}$/.test(bare);
}

/** Whether a request came through a proxy, judged by the names of its headers. @throws never */
export function isProxied(names: Iterable<string>): boolean {
  return [...names].some((name) => name === "forwarded" || name.startsWith("x-forwarded-"));
}
