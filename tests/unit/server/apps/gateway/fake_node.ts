// A small node for gateway tests: the real HTTP app on a real port, over a pool in memory.

import type { Pool } from "../../../../../server/engine/files/pool.ts";
import { createHttpServer, type HttpServer } from "../../../../../server/api/http/server.ts";
import type { HttpConfig } from "../../../../../server/api/http/auth.ts";
import type { S3Handler } from "../../../../../server/api/http/raw_request.ts";
import type { Services } from "../../../../../server/api/app/services.ts";
import { freePort } from "../../../../e2e/free_port.ts";
import { createFixture, now } from "../../../../http/app_fixture.ts";
import { createFixturePool, type FixturePool } from "../../../../http/fixture_pool.ts";
import { unreadLog } from "../../../../http/test_logs.ts";

export interface FakeNode {
  readonly base: string;
  readonly port: number;
  readonly pool: FixturePool;
  readonly http: HttpServer;
  /** Requests from clients, without the gateway's own ones. */
  readonly asked: { readonly method: string; readonly path: string; readonly headers: Headers }[];
  stop(): Promise<void>;
}

export interface FakeOptions {
  readonly config?: Partial<HttpConfig>;
  readonly services?: Partial<Services>;
  readonly change?: (pool: FixturePool) => Partial<Pool>;
  /** Called before the app. If it throws, the connection breaks. */
  readonly before?: (request: Request) => Promise<void> | void;
  /** Answers signed requests. */
  readonly signed?: S3Handler;
  /** The answer in place of the app's. */
  readonly instead?: (request: Request, answer: Response) => Response;
}

/** Starts one. */
export async function startFake(options: FakeOptions = {}): Promise<FakeNode> {
  const port = freePort();
  // On another clock than the app's, the receipt of a form would seem too old to show.
  const pool = createFixturePool(() => now);
  const { app } = createFixture(
    { port, ...options.config },
    { nodes: () => [], ...options.services, pool: { ...pool, ...options.change?.(pool) } },
  );
  const asked: { method: string; path: string; headers: Headers }[] = [];
  const http = createHttpServer(async (request, connection) => {
    const { pathname, search } = new URL(request.url);
    if (pathname !== "/ready" && pathname !== "/api/nodes") {
      asked.push({ method: request.method, path: pathname + search, headers: request.headers });
    }
    try {
      await options.before?.(request);
    } catch {
      // The answer's body fails at once, which breaks the connection.
      return new Response(new ReadableStream({ pull: (c) => c.error(new Error("died")) }));
    }
    const answer = await app.fetch(request, connection);
    return options.instead?.(request, answer) ?? answer;
  }, {
    host: "127.0.0.1",
    port,
    log: unreadLog,
    ...(options.signed && { s3: { answer: options.signed, domains: {} } }),
  });
  await http.start();
  const stop = () => http.stop();
  return { base: `http://127.0.0.1:${port}`, port, pool, http, asked, stop };
}
