// IP addresses and ranges of them, such as 172.17.0.0/16 or fd00::/8.

import { BlockList, isIP } from "node:net";

/** The text if it is an address or a range; else undefined. */
export function readAddressRange(text: string): string | undefined {
  const [, address = "", bits = "0"] = /^([^/]+)(?:\/(\d{1,3}))?$/.exec(text) ?? [];
  const version = isIP(address);
  return version !== 0 && Number(bits) <= (version === 4 ? 32 : 128) ? text : undefined;
}

/** Whether an address lies in any of the ranges, which readAddressRange() has accepted. */
export function isInRanges(given: string, ranges: readonly string[]): boolean {
  const address = given.replace(/^::ffff:(?=\d+\.)/i, "");
  const version = isIP(address);
  const family = version === 4 ? "ipv4" : "ipv6";
  return ranges.some((range) => {
    const [start = "", bits = version === 4 ? "32" : "128"] = range.split("/");
    if (isIP(start) !== version) return false;
    const list = new BlockList();
    list.addSubnet(start, Number(bits), family);
    return list.check(address, family);
  });
}
