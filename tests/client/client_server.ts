// The HTTP app over a pool in memory, for tests of the client library on every platform. The first
// segment of a path chooses a fault, so a test needs no other way to break a node.

import { SkyringError } from "../../shared/base/errors.ts";
import { problemResponse } from "../../server/api/http/problems.ts";
import { createHttpServer } from "../../server/api/http/server.ts";
import { createFixture, now } from "../http/app_fixture.ts";
import { createFixturePool } from "../http/fixture_pool.ts";
import { createKeyPool } from "../unit/server/engine/files/keys/key_pool.ts";
import { openSetNodes } from "../unit/server/engine/files/sets/set_nodes.ts";
import { unreadLog } from "../http/test_logs.ts";

/** Bytes that a node under /breaks sends before it breaks off. */
const breaksAfter = 400_000;

type Answer = (request: Request) => Promise<Response>;
type Fault = (request: Request, answer: Answer, kind: string) => Promise<Response>;

/** What each fault does with a request; `answer` is the good node. */
const faults: Readonly<Record<string, Fault>> = {
  dead: () => Promise.resolve(new Response(broken(new Uint8Array()))),
  starting: () => Promise.resolve(refusal("not_ready")),
  full: () => Promise.resolve(refusal("full")),
  /** A proxy that takes 1 MiB. */
  narrow: async (request, answer) =>
    Number(request.headers.get("content-length") ?? 0) > 2 ** 20
      ? new Response(null, { status: 413 })
      : await answer(request),
  breaks: async (request, answer) => {
    const whole = await answer(request);
    const bytes = new Uint8Array(await whole.arrayBuffer());
    if (bytes.length <= breaksAfter) return new Response(bytes, whole);
    return new Response(broken(bytes.subarray(0, breaksAfter)), whole);
  },
  /** Sends files with one wrong byte near the end, or single blocks that are wrong. */
  wrong: async (request, answer, kind) => {
    const right = await answer(request);
    const isBlock = new URL(request.url).searchParams.get("format") === "raw";
    const isList = new URL(request.url).searchParams.has("view");
    if (isList || isBlock !== (kind === "block")) return right;
    const bytes = new Uint8Array(await right.arrayBuffer());
    const at = bytes.length - 1;
    bytes[at] = (bytes[at] ?? 0) ^ 1;
    return new Response(bytes, right);
  },
  /** Reports another CID for a link's file, or changes its inner blocks. */
  forges: async (request, answer, view) => {
    const right = await answer(request);
    if (!new URL(request.url).searchParams.get("view")?.startsWith(view)) return right;
    if (view === "inner") return new Response((await right.bytes()).reverse(), right);
    const cid = "bafkreihdwdcefgh4dqkjv67uzcmw7ojee6xedzdetojuzjevtenxquvyku";
    return Response.json({ ...await right.json(), cid, size: 0 });
  },
  /** Answers for member 2 of the set "honest" with something else that has a valid proof. */
  lies: async (request, answer, kind) => {
    const path = kind === "member" ? "honest/files/3" : `${kind}/files/2`;
    const url = new URL(`/api/sets/${path}`, request.url);
    if (kind !== "bytes") return await answer(new Request(url, request));
    const { headers } = await answer(request);
    return new Response(new Uint8Array(Number(headers.get("content-length"))), { headers });
  },
};

function refusal(code: "not_ready" | "full" | "not_found"): Response {
  return problemResponse(new SkyringError(code, `Cannot do this: ${code}`));
}

function broken(bytes: Uint8Array): ReadableStream<Uint8Array> {
  return new ReadableStream(
    {
      pull(controller) {
        if (bytes.length === 0) throw new Error("broken on purpose");
        controller.enqueue(bytes);
        bytes = new Uint8Array();
      },
    },
    { highWaterMark: 0 },
  );
}

/** A script for a page at /package/, or an empty page. */
async function fileIn(folder: string, path: string): Promise<Response> {
  const isScript = path.endsWith(".js");
  const headers = { "content-type": isScript ? "text/javascript" : "text/html" };
  return new Response(isScript ? await Deno.readFile(`${folder}${path}`) : "<!doctype html>", {
    headers,
  });
}

/**
 * Runs `use` with the URL of a server that ends with it. `folder` has scripts for /package/, where
 * a browser has the same origin.
 */
export async function withClientServer(
  use: (url: string) => Promise<void>,
  folder = "",
): Promise<void> {
  const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
  const { port } = listener.addr;
  listener.close();
  const setNodes = await openSetNodes(1);
  // Two changes of a file need different times, or neither is the earlier one.
  let time = now;
  const clock = () => ++time;
  const { app } = createFixture(
    { port },
    {
      pool: createFixturePool(clock),
      now: clock,
      sets: setNodes.node(0).sets,
      keys: createKeyPool().keys,
    },
  );
  let starts = 0;
  const server = createHttpServer(async (request, connection) => {
    const answer: Answer = async (asked) => await app.fetch(asked, connection);
    const { pathname } = new URL(request.url);
    if (pathname.startsWith("/package/")) return await fileIn(folder, pathname.slice(8));
    const [, fault = "", kind = "", path] =
      /^\/(\w+)(?:\/(\w+))??(\/(?:api\/|ipfs\/|s\/\w+\.).*)$/.exec(pathname) ?? [];
    if (path === undefined) return await answer(request);
    const inner = new Request(new URL(path + new URL(request.url).search, request.url), request);
    if (fault === "starts") return starts++ === 0 ? refusal("not_ready") : await answer(inner);
    const act = faults[fault];
    if (act === undefined) throw new Error(`Cannot act as ${fault}: unknown fault`);
    return await act(inner, answer, kind);
  }, { host: "127.0.0.1", port, log: unreadLog });
  await server.start();
  try {
    await use(`http://127.0.0.1:${port}`);
  } finally {
    await server.stop();
    await setNodes.stop();
  }
}
