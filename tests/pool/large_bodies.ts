// Sends a large body without a credential to every route of the table of permissions, and to S3.
//
// Only the start of each body is sent. A server that responds to that has read no more, and one
// that waits for the rest fails the test.

import assert from "node:assert/strict";
import { request } from "node:http";
import { KiB, MiB } from "../../shared/base/limits.ts";
import { untilMsMax } from "../e2e/until.ts";

const bodyBytes = 4 * MiB - KiB;
const readBytesMax = 128 * KiB;
/** The login form contains the whole style sheet. */
const returnedBytesMax = 128 * KiB;
const echoed = "from-the-body";

/** Bodies that a parser of their type accepts for as long as possible. */
const starts = {
  "application/x-www-form-urlencoded": `name=a.txt&cid=&text=${echoed}`,
  "application/json": `{"name":"${echoed}`,
  "multipart/form-data; boundary=b":
    `--b\r\ncontent-disposition: form-data; name="key"\r\n\r\n${echoed}`,
};

const s3Targets = ["", "?delete", "?policy", "/key", "/key?uploads", "/key?uploadId=a"]
  .map((rest) => `/bucket${rest}`);

function changingRequests(): string[] {
  const table = Deno.readTextFileSync(new URL("../golden/rights_table.txt", import.meta.url));
  const routes = table.match(/^(?!GET )[A-Z]+ \/\S*(?=: )/gm).map((route) =>
    route.replace(/:\w+\{(\w+)[^}]*\}/, "$1").replace(/:\w+(\{.*\})?|\*/g, "a")
  );
  assert.ok(routes.length > 150 && routes.includes("POST /ui/forms/file/save"));
  return [...routes, ...s3Targets.flatMap((target) => [`PUT ${target}`, `POST ${target}`])];
}

/** Returns the response to the start of a body. */
function sendStart(base: string, line: string, headers: Record<string, string>): Promise<string> {
  const [method, path] = line.split(" ");
  const { promise, resolve, reject } = Promise.withResolvers<string>();
  const sent = request(base + path, {
    method,
    agent: false,
    headers: { ...headers, accept: "text/html", origin: base },
  });
  const timer = setTimeout(() => reject(new Error("it waits for more of the body")), untilMsMax);
  sent.on("error", reject).on("response", (response) => {
    let text = "";
    response.on("data", (chunk) => text += chunk).on("close", () => resolve(text));
  });
  sent.write(starts[headers["content-type"]].padEnd(readBytesMax, "%22"));
  // The parser of multipart forms reads ahead, and finishes that read before it refuses.
  const trickle = setInterval(() => sent.write("a"), 200);
  return promise.finally(() => {
    clearInterval(trickle);
    clearTimeout(timer);
    sent.destroy();
  });
}

/** Checks that the server at `base` reads and returns little. It uses each type and framing. */
export async function assertBoundsStrangers(base: string): Promise<void> {
  const framings = [{ "content-length": String(bodyBytes) }, { "transfer-encoding": "chunked" }];
  const sends = changingRequests().flatMap((line) =>
    Object.keys(starts).flatMap((type) =>
      framings.map((framing) => ({ line, headers: { ...framing, "content-type": type } }))
    )
  ).values();
  const faults: string[] = [];
  await Promise.all(Array.from({ length: 24 }, async () => {
    for (const { line, headers } of sends) {
      const fault = await sendStart(base, line, headers).then(
        (text) =>
          text.includes(echoed) && "it repeats the body" ||
          text.length > returnedBytesMax && `it returns ${text.length} bytes`,
        (error) => error.message,
      );
      if (fault) faults.push(`${line} ${JSON.stringify(headers)}: ${fault}`);
      if (faults.length > 0) return;
    }
  }));
  assert.deepEqual(faults, []);
}
