// Parses the header with which a TCP proxy reports its client's address.
// Source: HAProxy's "The PROXY protocol", 2.1 (text) and 2.2 (binary)

import { parseUrl } from "./url_parts.ts";

/** A complete header. `source` is undefined for the proxy's own connections, such as its checks. */
export interface ProxyHeader {
  readonly bytes: number;
  readonly source: string | undefined;
}

type Parsed = ProxyHeader | "incomplete" | "invalid";

const textSignature = "PROXY ";
const textBytesMax = 107;
const textHeader =
  /^PROXY (?:UNKNOWN.*|TCP[46] ([\da-fA-F.:]+) [\da-fA-F.:]+ \d{1,5} \d{1,5})\r\n$/;
const binarySignature = "\r\n\r\n\0\r\nQUIT\n";
const addressesAt = 16;
/** Leaves ample space for extensions, which are skipped. */
const binaryBytesMax = 4_096;
const commands = { local: 0x20, proxy: 0x21 };
const families = { tcp4: 0x11, tcp6: 0x21 };

/** Parses the first bytes of a connection. */
export function parseProxyHeader(received: Uint8Array): Parsed {
  const text = String.fromCharCode(...received.subarray(0, textBytesMax));
  if (text.startsWith(textSignature)) return parseText(text);
  if (text.startsWith(binarySignature)) return parseBinary(received);
  return textSignature.startsWith(text) || binarySignature.startsWith(text)
    ? "incomplete"
    : "invalid";
}

function parseText(text: string): Parsed {
  const bytes = text.indexOf("\n") + 1;
  if (bytes === 0) return text.length < textBytesMax ? "incomplete" : "invalid";
  const match = textHeader.exec(text.slice(0, bytes));
  return match === null ? "invalid" : { bytes, source: match[1] };
}

function parseBinary(received: Uint8Array): Parsed {
  if (received.length < addressesAt) return "incomplete";
  const view = new DataView(received.buffer, received.byteOffset, received.length);
  const command = view.getUint8(12);
  const family = view.getUint8(13);
  const bytes = addressesAt + view.getUint16(14);
  if (!Object.values(commands).includes(command) || bytes > binaryBytesMax) return "invalid";
  if (received.length < bytes) return "incomplete";
  if (command === commands.local || !Object.values(families).includes(family)) {
    return { bytes, source: undefined };
  }
  // The header has two addresses, and two ports of two bytes each.
  const addressBytes = family === families.tcp4 ? 4 : 16;
  if (bytes < addressesAt + 2 * (addressBytes + 2)) return "invalid";
  const address = received.subarray(addressesAt, addressesAt + addressBytes);
  if (family === families.tcp4) return { bytes, source: address.join(".") };
  const groups = Array.from({ length: 8 }, (_, index) => view.getUint16(addressesAt + 2 * index));
  const full = groups.map((group) => group.toString(16)).join(":");
  const source = full.startsWith("0:0:0:0:0:ffff:")
    ? address.subarray(12).join(".")
    : parseUrl(`http://[${full}]`).hostname.slice(1, -1);
  return { bytes, source };
}
