// Measures a JSON text before it is parsed. Parsing makes an object of every `{}`, so a body within
// its size limit could still take a hundred times its size in memory.

import { SkyringError } from "../../../shared/base/errors.ts";
import { jsonDepthMax } from "../../../shared/base/request_limits.ts";

const [quote, backslash, comma] = [0x22, 0x5c, 0x2c];
const [openList, closeList, openObject, closeObject] = [0x5b, 0x5d, 0x7b, 0x7d];

/**
 * Refuses a text that is nested too deeply or has too many values. Whether it is JSON is left to
 * the parser. @throws {SkyringError} too_large
 */
export function assertJsonFits(bytes: Uint8Array, valuesMax: number): void {
  let [depth, values] = [0, 0];
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at];
    if (byte === quote) {
      for (at++; at < bytes.length && bytes[at] !== quote; at++) if (bytes[at] === backslash) at++;
    } else if (byte === closeList || byte === closeObject) {
      depth--;
    } else if (byte === comma || byte === openList || byte === openObject) {
      if (byte !== comma && ++depth > jsonDepthMax) {
        throw tooLarge(jsonDepthMax, "levels of nesting");
      }
      if (++values > valuesMax) throw tooLarge(valuesMax, "values");
    }
  }
}

function tooLarge(limit: number, what: string): SkyringError {
  return new SkyringError("too_large", `Cannot read body: the JSON has over ${limit} ${what}`, {
    data: { limit },
  });
}
