// Browsers send packets to every address in a session description that they are given. Nodes remove
// all but local addresses, so that no visitor can make another one contact the internet.

const localAddresses = [
  /^[\w-]+\.local$/,
  /^(10\.\d+|192\.168|169\.254|172\.(1[6-9]|2\d|3[01]))\.\d+\.\d+$/,
  /^(f[cd][0-9a-f]{2}|fe80):[0-9a-f:]+$/i,
];

/** The description with only its local UDP candidates. Source: RFC 8839, section 5.1 */
export function withLocalCandidates(description: string): string {
  const lines = description.split(/[\r\n]+/).filter((line) => {
    if (!/^\s*a\s*=\s*candidate/i.test(line)) return line !== "";
    const [, address = ""] = /^a=candidate:\S+ \d+ udp \d+ (\S+) \d+ typ host\b/i.exec(line) ?? [];
    return localAddresses.some((pattern) => pattern.test(address));
  });
  return `${lines.join("\r\n")}\r\n`;
}
