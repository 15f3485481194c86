// HTTP in the simulator. fetch() streams requests over the simulated network to the product's own
// request listener. Only sockets, the HTTP parser, TLS and compression are left out.

import { EventEmitter } from "node:events";
import { Server, Socket } from "node:net";
import { Readable } from "node:stream";
import { createListener, type FetchHandler } from "../../../server/api/http/adapter.ts";
import { createRequestEnd } from "../../../server/api/http/request_end.ts";
import type { HttpServerOptions } from "../../../server/api/http/server.ts";
import { pendingHeader } from "../../../shared/api/pending_request.ts";
import { httpStopGraceMs } from "../../../shared/base/limits.ts";
import { Pipe } from "./pipe.ts";
import type { Overrides } from "./overrides.ts";
import { currentProcess, type Process } from "./world.ts";

const pieceBytes = 256 * 1024;

/** Stands in for createHttpServer(). */
export class SimulatedServer {
  readonly process = currentProcess() as Process;
  readonly exchanges = new Set<Exchange>();
  readonly end;
  readonly listener;
  #freePort: (() => void) | undefined;

  constructor(handler: FetchHandler, readonly options: HttpServerOptions) {
    this.end = createRequestEnd(options.log);
    const connection = { remoteAddress: "127.0.0.1", encrypted: false };
    this.listener = createListener(handler, {
      ...options,
      end: this.end,
      writeBytesMax: pieceBytes,
      connectionOf: () => ({ ...connection, trust() {}, begin() {}, end() {} }) as never,
      isStopping: () => this.#freePort === undefined,
    });
  }

  isAnswering(): boolean {
    return false;
  }

  start(): Promise<number> {
    this.#freePort = this.process.world.network.listen(this.options.port, this);
    return Promise.resolve(this.options.port);
  }

  async stop(): Promise<void> {
    this.#freePort?.();
    this.#freePort = undefined;
    for (let ms = 0; this.exchanges.size > 0 && ms < httpStopGraceMs; ms += 10) {
      await this.process.sleep(10);
    }
    for (const exchange of this.exchanges) exchange.destroy();
  }
}

export function simulateHttp(overrides: Overrides): void {
  overrides.methods(globalThis, {
    fetch: (process, input, init) => process.fetch?.(input, init) ?? send(process, input, init),
  });
  const refuse = () => {
    throw new Error("Cannot use a real socket in the simulator: use fetch(), or Deno.test()");
  };
  overrides.methods(Socket.prototype, { connect: refuse });
  overrides.methods(Server.prototype, { listen: refuse });
  overrides.methods(Deno, {
    // A node uses connect() and listen() only to probe ports.
    async connect(process, { port }) {
      await process.sleep(1);
      if (process.world.network.listeners.has(port)) return { close() {} };
      throw new Deno.errors.ConnectionRefused("Connection refused (os error 111)");
    },
    listen({ world: { network } }, { port }) {
      if (network.listeners.has(port)) throw new Deno.errors.AddrInUse();
      return { addr: { port: port || network.freePort() }, close() {} };
    },
    serve({ world: { network } }, options, handler) {
      const port = options.port || network.freePort();
      const log = { debug() {}, info() {}, warn() {}, error: console.error } as never;
      const server = new SimulatedServer(handler, { host: "127.0.0.1", port, log });
      const shutdown = () => server.stop();
      void server.start();
      return { addr: { hostname: "127.0.0.1", port }, shutdown, [Symbol.asyncDispose]: shutdown };
    },
  });
}

async function send(client: Process, input: Request | string, init: RequestInit = {}) {
  const request = new Request(input, { ...init, signal: null });
  const signal = init.signal ?? (input instanceof Request ? input.signal : undefined);
  const isStream = init.body instanceof ReadableStream;
  const whole = isStream ? undefined : request.body ? await request.bytes() : new Uint8Array();
  await client.sleep(0);
  signal?.throwIfAborted();
  const server = client.world.network.listeners.get(Number(new URL(request.url).port));
  if (!(server instanceof SimulatedServer)) {
    throw connectionError("client error (Connect): Connection refused (os error 111)");
  }
  const response = await new Exchange(client, server).send(request, { whole, signal });
  const location = response.headers.get("location");
  const isRedirect = [301, 302, 303, 307, 308].includes(response.status);
  if (!isRedirect || location === null || request.redirect === "manual") return response;
  await response.body?.cancel();
  const next = response.status >= 307 ? init : { ...init, method: "GET", body: null };
  return await send(client, new URL(location, request.url).href, next);
}

function connectionError(reason: string): TypeError {
  return new TypeError("fetch failed", { cause: new Error(reason) });
}

/** One request and its response. To the server, it is a ServerResponse of node:http. */
class Exchange extends EventEmitter {
  destroyed = false;
  headersSent = false;
  writableFinished = false;
  readonly req = Object.assign(new Readable({ read: () => this.#resumeUpload?.() }), {
    complete: false,
    method: "",
    url: "",
    headers: {} as Record<string, string>,
    rawHeaders: [] as string[],
    socket: this,
  });
  readonly #up: Pipe;
  readonly #down: Pipe;
  readonly #response = Promise.withResolvers<Response>();
  #body: ReadableStreamDefaultController<Uint8Array> | undefined;
  #resumeUpload: (() => void) | undefined;
  #resumeDownload: (() => void) | undefined;
  #detachClient = () => {};

  constructor(readonly client: Process, readonly server: SimulatedServer) {
    super();
    this.#up = new Pipe(client, server.process);
    this.#down = new Pipe(server.process, client);
  }

  send(request: Request, { whole, signal }: { whole?: Uint8Array; signal?: AbortSignal }) {
    const { req, client, server } = this;
    const { host, pathname, search } = new URL(request.url);
    req.method = request.method;
    req.url = pathname + search;
    req.headers = { accept: "*/*", ...Object.fromEntries(request.headers), host };
    delete req.headers["accept-encoding"];
    if (whole === undefined) {
      if (!("content-length" in req.headers)) req.headers["transfer-encoding"] = "chunked";
    } else if (whole.length > 0 || /^(PUT|POST)$/.test(req.method)) {
      req.headers["content-length"] = `${whole.length}`;
    }
    req.rawHeaders = Object.entries(req.headers).flat();
    const onAbort = () => this.#abort(signal?.reason);
    signal?.addEventListener("abort", onAbort);
    client.cleanups.add(this.#resetServer);
    server.process.cleanups.add(this.#resetClient);
    this.#detachClient = () => {
      signal?.removeEventListener("abort", onAbort);
      client.cleanups.delete(this.#resetServer);
    };
    const isSmall = whole !== undefined && whole.length <= pieceBytes;
    this.#up.send(isSmall ? whole.length : 0, () => {
      server.exchanges.add(this);
      if (isSmall) this.#endUpload(whole);
      server.listener(req as never, this as never);
    });
    if (!isSmall) this.#upload(whole ? [whole] : request.body ?? []).catch(this.#abort);
    return this.#response.promise
      .then((response) => Object.defineProperty(response, "url", { value: request.url }));
  }

  writeHead(status: number, fields: Record<string, string | string[]>): void {
    const { req, server: { process, exchanges } } = this;
    this.headersSent = true;
    const headers = new Headers();
    for (const [name, values] of Object.entries({ date: new Date().toUTCString(), ...fields })) {
      for (const value of [values].flat()) headers.append(name, value);
    }
    const probed = req.url === "/health" && req.headers[pendingHeader];
    const isProbed = (one: Exchange) => one !== this && one.req.headers[pendingHeader] === probed;
    if (probed && exchanges.values().some(isProbed)) headers.set(pendingHeader, "true");
    process.world.note(`${process.machine.name} ${req.method} ${req.url} ${status}`);
    this.#reply(0, () => {
      const isEmpty = req.method === "HEAD" || [204, 205, 304].includes(status);
      const body = isEmpty ? null : new ReadableStream(
        {
          start: (controller) => void (this.#body = controller),
          pull: () => this.#resumeDownload?.(),
          cancel: this.#abort,
        },
        { highWaterMark: 4 },
      );
      this.#response.resolve(new Response(body, { status, headers }));
    });
  }

  write(data: Uint8Array | string, onWritten?: () => void): boolean {
    const bytes = typeof data === "string" ? new TextEncoder().encode(data) : new Uint8Array(data);
    onWritten?.();
    this.#reply(bytes.length, () => {
      this.#body?.enqueue(bytes);
      if (this.destroyed) return;
      this.#resumeDownload = () => {
        this.#resumeDownload = undefined;
        this.server.process.after(0, () => this.emit("drain"));
      };
      if ((this.#body?.desiredSize ?? 1) > 0) this.#resumeDownload();
    });
    return false;
  }

  end(data?: Uint8Array | string, onWritten?: () => void): void {
    if (data?.length) this.write(data, onWritten);
    this.#reply(0, () => {
      this.#body?.close();
      this.#detachClient();
    });
    this.writableFinished = true;
    this.#close();
  }

  destroy(): void {
    if (!this.destroyed) this.#resetClient();
    this.#close();
  }

  flushHeaders(): void {}
  writeContinue(): void {}

  async #upload(chunks: AsyncIterable<Uint8Array> | Uint8Array[]): Promise<void> {
    for await (const chunk of chunks) {
      for (let at = 0; at < chunk.length; at += pieceBytes) {
        if (this.destroyed || !this.client.isAlive) return;
        const piece = new Uint8Array(chunk.subarray(at, at + pieceBytes));
        await new Promise<void>((resolve) =>
          this.#up.send(piece.length, () => {
            this.#resumeUpload = () => this.client.after(0, resolve);
            if (this.destroyed || this.req.push(piece)) this.#resumeUpload();
          })
        );
      }
    }
    this.#up.send(0, () => this.#endUpload());
  }

  #endUpload(last?: Uint8Array): void {
    if (last?.length) this.req.push(last);
    this.req.complete = true;
    this.req.push(null);
  }

  #reply(bytes: number, deliver: () => void): void {
    if (this.server.process.isAlive && !this.destroyed) this.#down.send(bytes, deliver);
  }

  #close(): void {
    if (this.destroyed) return;
    this.destroyed = true;
    this.server.exchanges.delete(this);
    this.server.process.cleanups.delete(this.#resetClient);
    if (!this.req.complete) this.req.destroy();
    this.#resumeUpload?.();
    queueMicrotask(() => this.emit("close"));
  }

  readonly #resetServer = (): void => this.#up.send(0, () => this.#close());

  readonly #resetClient = (): void =>
    this.#down.send(
      0,
      () => this.#abort(connectionError("connection closed before message completed")),
    );

  /** Fails the client's side, and closes the connection. */
  readonly #abort = (reason: unknown): void => {
    this.#response.reject(reason);
    this.#body?.error(reason);
    this.#body = undefined;
    this.#detachClient();
    this.#resetServer();
  };
}
