// Every request over a socket is counted and its failure logged, whichever API it is for.

import assert from "node:assert/strict";
import { SkyringError } from "../../shared/base/errors.ts";
import { createHttpServer } from "../../server/api/http/server.ts";
import { createS3Face } from "../../server/api/s3/s3_face.ts";
import { OwnRecords } from "../../server/engine/files/own/own_records.ts";
import { createFixture, now } from "./app_fixture.ts";
import { logInto } from "./test_logs.ts";
import { fetchWithToken } from "./token_fetch.ts";

interface Served {
  readonly base: string;
  readonly logged: readonly string[];
}

/** A server whose pool throws `error` at every use, and so does its key for links. */
async function withFailing(error: Error, use: (served: Served) => Promise<void>): Promise<void> {
  const fail = () => {
    throw error;
  };
  const logged: string[] = [];
  const reads = { open: fail, stat: fail, level: fail, entries: fail, peek: fail };
  const pool = { ...createFixture().pool, ...reads };
  const { app } = createFixture({}, { pool, shareKey: fail, requests: () => server.end.counts() });
  const server = createHttpServer(
    (request, connection) => Promise.resolve(app.fetch(request, connection)),
    {
      host: "127.0.0.1",
      port: 0,
      log: logInto(logged),
      s3: {
        domains: {},
        answer: createS3Face({
          hosts: { loopback: false, allowHosts: [], token: "t" },
          isInStep: () => true,
          own: new OwnRecords(pool, pool.ports),
          pool,
          now: () => now,
          poolKeys: () => [],
          formerKeys: () => undefined,
        }),
      },
    },
  );
  const base = `http://127.0.0.1:${await server.start()}`;
  try {
    await use({ base, logged });
  } finally {
    await server.stop();
  }
}

/** Asks S3 with a real key. Its signature is wrong, but the pool is asked before that is seen. */
async function askS3(base: string): Promise<Response> {
  const credential = "rw-0-abcdefgh/20231114/here/s3/aws4_request";
  return await fetch(
    `${base}/bucket/key?X-Amz-Algorithm=AWS4-HMAC-SHA256&X-Amz-Expires=60&X-Amz-Signature=hidden&X-Amz-Credential=${credential}`,
  );
}

Deno.test("a bug in any API puts one line with its stack into the default log", () =>
  withFailing(new TypeError("inner secret"), async ({ base, logged }) => {
    const cases: readonly (readonly [string, () => Promise<Response>])[] = [
      ["/api/files/a", () => fetchWithToken(`${base}/api/files/a?token=hidden`)],
      ["/dav/a", () => fetchWithToken(`${base}/dav/a`)],
      ["/ui/file", () => fetchWithToken(`${base}/ui/file?name=a`)],
      ["/s/.../a", () => fetch(`${base}/s/hidden/a`)],
      ["/bucket/key", () => askS3(base)],
    ];
    for (const [index, [path, ask]] of cases.entries()) {
      const answer = await ask();
      assert.equal(answer.status, 500, path);
      assert.doesNotMatch(await answer.text(), /inner secret|TypeError|\.ts/);
      assert.equal(logged.length, index + 1, path);
      const line = logged[index] ?? "";
      assert.ok(line.includes(`error http_failed method=GET path=${path} status=500`), line);
      assert.match(line, /stack="TypeError: inner secret.*request_end_test\.ts/);
      assert.doesNotMatch(line, /hidden/);
    }
  }));

Deno.test("a failed disk is in the default log, and a refusal is not", async () => {
  for (const [code, lines] of [["disk_failed", 1], ["no_quorum", 0], ["not_found", 0]] as const) {
    await withFailing(new SkyringError(code, "Cannot read"), async ({ base, logged }) => {
      await (await fetchWithToken(`${base}/api/files/a`)).body?.cancel();
      assert.equal(logged.length, lines, code);
    });
  }
});

Deno.test("20 requests of S3 raise the counter by 20", () =>
  withFailing(new SkyringError("no_quorum", "Cannot read"), async ({ base }) => {
    for (let count = 0; count < 20; count++) await (await askS3(base)).body?.cancel();
    const text = await (await fetchWithToken(`${base}/metrics`)).text();
    assert.match(text, /^skyring_http_requests_total\{method="GET",status="503"\} 20$/m);
  }));
