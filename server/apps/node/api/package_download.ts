// Serves this node's own program as an npm archive, so that a new computer needs only Node.js.
// A checkout serves its sources, which npm builds as it does from a git URL.
//
// npm sends no credentials. Instead, the address contains a signature that only users are shown.
// The same files always make the same archive, so one node can describe what another one serves.

import { createHash } from "node:crypto";
import { readdir, readFile } from "node:fs/promises";
import { join } from "node:path";
import { pageApi } from "../../../../shared/api/endpoints/page_endpoints.ts";
import { packageClaim } from "../../../../shared/api/package_answers.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import { toHex } from "../../../../shared/base/hash.ts";
import { version } from "../../../../shared/base/version.ts";
import type { App } from "../../../api/app/routes.ts";
import { serve } from "../../../api/app/serve.ts";
import type { Services } from "../../../api/app/services.ts";
import { packagePath } from "../../../api/dashboard/access/devices.ts";
import { urlOf } from "../../../api/http/plain_request.ts";
import { jsonResponse } from "../../../api/http/responses.ts";
import { packageKeyOf } from "../../../engine/access/auth/package_key.ts";
import { isSame } from "../../../engine/access/auth/signing.ts";
import { isManualPath } from "../../../platform/program/manual_files.ts";
import { isCheckout, programFolder } from "../../../platform/program/program.ts";

/** The files of the program. Its folder may also contain data, settings and secrets. */
const programPaths = isCheckout
  ? /^(LICENSE$|deno\.(json|lock)$|package\.json$|(docs|server|shared|web)\/)/
  : /^(?!node_modules\/)(LICENSE|(package|tab_bundle)\.json$|(manual|client)\/|.*(\.js|\/)$)/;
const tarBlockBytes = 512;
/** The fixed date that `npm pack` gives to all files. */
const fileTimeSeconds = 499_162_500;

/** Adds the routes. */
export function routePackage(app: App, services: Services): void {
  serve(app, pageApi.describePackage, async ({ query: { nonce } }) => {
    const { privateKey, publicKey } = packageKeyOf(services.shareKey());
    if (nonce === undefined) return jsonResponse({ version, publicKey });
    const hash = createHash("sha256");
    for await (const block of tarBlocks()) hash.update(block);
    const sha256 = hash.digest("hex");
    const signature = toHex(await privateKey.sign(packageClaim({ version, sha256, nonce })));
    const archive = { path: packagePath(services), sha256, signature };
    return jsonResponse(
      { version, publicKey, archive },
      { headers: { "cache-control": "no-store" } },
    );
  });
  serve(app, pageApi.getPackage, ({ request }) => {
    if (!isSame(urlOf(request).pathname, packagePath(services))) {
      const text = "Cannot find that package: copy its address from “Connect a device”";
      throw new SkyringError("not_found", text);
    }
    const body = ReadableStream.from(tarBlocks()).pipeThrough(new CompressionStream("gzip"));
    const headers = { "content-type": "application/gzip" };
    return new Response(body, { headers });
  });
}

async function* tarBlocks(): AsyncGenerator<Uint8Array<ArrayBuffer>> {
  for await (const path of pathsBelow("")) {
    const content = await readFile(join(programFolder, path));
    const blocks = 1 + Math.ceil(content.length / tarBlockBytes);
    const entry = new Uint8Array(blocks * tarBlockBytes);
    // npm does not make a command executable if an interrupted install has left its link behind.
    // The mode on disk is no guide, because Windows has none.
    const mode = content.toString("latin1", 0, 2) === "#!" ? 0o755 : 0o644;
    entry.set(tarHeader(`package/${path}`, { size: content.length, mode }));
    entry.set(content, tarBlockBytes);
    yield entry;
  }
  yield new Uint8Array(2 * tarBlockBytes);
}

async function* pathsBelow(folder: string): AsyncGenerator<string> {
  const entries = await readdir(join(programFolder, folder), { withFileTypes: true });
  for (const entry of entries.sort((a, b) => a.name < b.name ? -1 : 1)) {
    const path = folder + entry.name + (entry.isDirectory() ? "/" : "");
    if (entry.name.startsWith(".") || !(programPaths.test(path) || isManualPath(path))) continue;
    if (entry.isDirectory()) yield* pathsBelow(path);
    else if (entry.isFile()) yield path;
  }
}

/** The header of a regular file. Source: POSIX.1-2017, pax, "ustar Interchange Format" */
function tarHeader(path: string, { size, mode }: Record<"size" | "mode", number>): Uint8Array {
  const header = new Uint8Array(tarBlockBytes);
  const write = (offset: number, text: string) =>
    header.set(new TextEncoder().encode(text), offset);
  const octal = (value: number, digits: number) => value.toString(8).padStart(digits, "0");
  const slash = path.lastIndexOf("/");
  write(0, path.slice(slash + 1));
  write(345, path.slice(0, slash));
  write(100, octal(mode, 7));
  for (const owner of [108, 116]) write(owner, octal(0, 7));
  write(124, octal(size, 11));
  write(136, octal(fileTimeSeconds, 11));
  write(156, "0");
  write(257, "ustar\x0000");
  // The checksum counts its own field as spaces.
  write(148, " ".repeat(8));
  write(148, `${octal(header.reduce((sum, byte) => sum + byte, 0), 6)}\x00`);
  return header;
}
