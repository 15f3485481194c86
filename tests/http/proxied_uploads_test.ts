// Uploads through proxies that limit the duration of a request, or fail with their own statuses.

import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { KiB, MiB } from "../../shared/base/limits.ts";
import { SkyringClient } from "../../web/client/skyring_client.ts";
import { bytesOf } from "../e2e/content.ts";
import { withS3Server } from "./s3_server.ts";
import { testToken as token } from "./token_fetch.ts";

interface Proxied {
  readonly method: string;
  readonly path: string;
  readonly bytes: number;
  /** Sends the request to the node. */
  readonly pass: () => Promise<Response>;
}

/** Runs a test with a client behind a proxy, and one without. `asked` has each request's method. */
function withProxy(
  answer: (request: Proxied) => Promise<Response>,
  use: (clients: Record<"files" | "direct", SkyringClient["files"]>, asked: string[]) => unknown,
): Promise<void> {
  return withS3Server(async ({ endpoint }) => {
    const asked: string[] = [];
    const options = { hostname: "127.0.0.1", port: 0, onListen: () => undefined };
    await using proxy = Deno.serve(options, async (request) => {
      const { method, headers } = request;
      const { pathname: path, search } = new URL(request.url);
      const body = request.body && await request.bytes();
      const pass = () => fetch(endpoint + path + search, { method, headers, body });
      asked.push(method);
      return await answer({ method, path, bytes: body?.length ?? 0, pass });
    });
    const { files } = new SkyringClient(`http://127.0.0.1:${proxy.addr.port}`, { token });
    await use({ files, direct: new SkyringClient(endpoint, { token }).files }, asked);
  });
}

const failure = (status: number) => new Response(`error code: ${status}`, { status });

/** The client takes a failure for a time limit only if the request has lasted for a second. */
const cutOff = () => sleep(1_050, failure(499));

async function loseAnswer({ pass }: Proxied): Promise<Response> {
  await (await pass()).arrayBuffer();
  return failure(524);
}

Deno.test("an upload sends smaller requests after a proxy has cut one off", async () => {
  let [appends, hasCut] = [0, false];
  const answer = (request: Proxied) => {
    if (request.method === "PUT" && !hasCut) return cutOff().finally(() => hasCut = true);
    return request.method === "PATCH" && ++appends === 2 ? loseAnswer(request) : request.pass();
  };
  const bytes = bytesOf(1, 3 * MiB + 5);
  for (const partBytes of [2 * MiB, undefined]) {
    [appends, hasCut] = [0, false];
    await withProxy(answer, async ({ files, direct }, asked) => {
      const content = partBytes ? ReadableStream.from([bytes]) : bytes;
      const { cid } = await files.put("film", content, { partBytes });
      assert.equal(cid, (await direct.put("whole", bytes)).cid);
      assert.ok(appends > 2 && !asked.includes("DELETE"), asked.join());
    });
  }
});

Deno.test("Cloudflare's errors are retried, and never delete parts", () => {
  const statuses = [520, 521, 522, 523, 524, 530];
  let isDown = false;
  return withProxy(({ method, path, pass }) => {
    const status = isDown && path.endsWith("/2") ? 522 : method === "PUT" && statuses.pop();
    return status ? Promise.resolve(failure(status)) : pass();
  }, async ({ files }, asked) => {
    await files.put("film", bytesOf(3, 3 * MiB), { partBytes: MiB });
    isDown = true;
    const put = files.put("other", bytesOf(4, 3 * MiB), { partBytes: MiB, patienceMs: 0 });
    await assert.rejects(put, /responded with 522/);
    assert.deepEqual([statuses, asked.includes("DELETE")], [[], false]);
  });
});

Deno.test("an upload whose last response is lost succeeds only if the file has its content", () => {
  let isPassed = true;
  return withProxy((request) => {
    const { method, path } = request;
    const isLast = method === "POST"
      ? path !== "/api/parts"
      : method === "PUT" && /files/.test(path);
    if (!isLast) return request.pass();
    return isPassed ? loseAnswer(request) : Promise.resolve(failure(524));
  }, async ({ files, direct }) => {
    for (const size of [300 * KiB, 2 * MiB + 1]) {
      const options = { partBytes: MiB, patienceMs: 0, mtime: 5 };
      isPassed = true;
      const { cid } = await files.put("film", bytesOf(5, size), options);
      assert.equal(cid, (await direct.info("film")).cid);
      isPassed = false;
      await assert.rejects(files.put("film", bytesOf(6, size), options), /responded with 524/);
      for (const change of [{ mode: 0o100755 }, { replicas: 5 }]) {
        const put = files.put("film", bytesOf(5, size), { ...options, ...change });
        await assert.rejects(put, /responded with 524/);
      }
    }
  });
});
