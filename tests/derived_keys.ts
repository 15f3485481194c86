// Access keys as releases up to 0.11.0 issued them. No node creates one any more, so tests compute
// the secret and restore the record.

import { Buffer } from "node:buffer";
import { secretOf } from "../server/engine/access/auth/derived_keys.ts";
import { markOf } from "../server/engine/access/auth/stored_keys.ts";
import { randomText } from "../server/platform/work/random.ts";
import { ownFolders, valueHeader } from "../shared/names/own_names.ts";

/** Issues a derived key. `send` makes a request as an admin, and returns its JSON. */
export async function issueDerivedKey(
  send,
  { bucket = "", rights = "write", isRecorded = true } = {},
): Promise<{ id: string; secret: string }> {
  const poolKey = Buffer.from((await send("POST /api/backup/keys")).keys.access[0], "base64");
  const salt = randomText("0123456789abcdef", 8);
  const id = `${rights === "read" ? "r" : "rw"}-0-${salt}${bucket && `-${bucket}`}`;
  const headers = { [valueHeader]: JSON.stringify({ keyMark: markOf(poolKey) }) };
  const record = { name: ownFolders.access + id, madeAt: Date.now(), headers, content: "" };
  if (isRecorded) await send("POST /api/records", record);
  return { id, secret: secretOf(id, poolKey) };
}
