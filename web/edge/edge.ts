// The entry of skyring-edge.js, the edge node for `deno serve`, Deno Deploy and Cloudflare Workers.

import { hasCode, isRefusal, messageOf, SkyringError } from "../../shared/base/errors.ts";
import { platformCache } from "./edge_cache.ts";
import { readEdgeSettings } from "./edge_settings.ts";
import { createPublicEdge, failureResponse, type PublicEdge } from "./public_edge.ts";
import type { Digest } from "./verified_blocks.ts";
import { limitWarnings } from "./warnings.ts";

/** Source: developers.cloudflare.com/workers/platform/limits (paid plan) */
const workerCallsMax = 1_000;

/** Workers pass their variables here, and Deno passes the connection. */
interface Environment {
  readonly [name: string]: unknown;
  readonly remoteAddr?: { readonly hostname?: string };
}

interface WorkerContext {
  waitUntil(work: Promise<unknown>): void;
}

const digest: Digest = async (bytes) =>
  new Uint8Array(await crypto.subtle.digest("SHA-256", bytes));

const warn = limitWarnings((line) => console.warn(line));

let running: { readonly settingsJson: string; readonly serve: PublicEdge } | undefined;

export default {
  async fetch(request: Request, given?: Environment, worker?: WorkerContext): Promise<Response> {
    const env = given ?? {};
    try {
      const runtime = worker ? workerRuntime(request, worker) : denoRuntime(env);
      return await edgeFor(env)(request, runtime);
    } catch (error) {
      if (hasCode(error, "bad_setting")) {
        warn("The edge node is misconfigured", error);
        return failureResponse(new SkyringError("not_ready", messageOf(error)), request);
      }
      if (!isRefusal(error)) console.error(error);
      return failureResponse(error, request);
    }
  },
};

/** Workers can change a variable without starting a new instance. */
function edgeFor(env: Environment): PublicEdge {
  const denoVariables: Map<string, string> | undefined = Reflect.get(globalThis, "Deno")?.env;
  const settings = readEdgeSettings((name) => env[name] ?? denoVariables?.get(name));
  const settingsJson = JSON.stringify(settings);
  if (running?.settingsJson !== settingsJson) {
    running = { settingsJson, serve: createPublicEdge(settings, warn) };
  }
  return running.serve;
}

function workerRuntime(request: Request, worker: WorkerContext): Parameters<PublicEdge>[1] {
  return {
    address: request.headers.get("cf-connecting-ip") ?? undefined,
    cache: platformCache(new URL(request.url).origin, warn),
    calls: { left: workerCallsMax },
    digest,
    freesSentChunks: false,
    waitUntil: (work) => worker.waitUntil(work),
  };
}

function denoRuntime({ remoteAddr }: Environment): Parameters<PublicEdge>[1] {
  return {
    address: remoteAddr?.hostname,
    // Deno accepts any Host header, and each would otherwise get its own copy of a file.
    cache: platformCache("https://skyring.invalid", warn),
    calls: { left: Infinity },
    digest,
    // Without a connection, the caller is not Deno's server, and may still need the chunks.
    freesSentChunks: remoteAddr !== undefined,
    waitUntil: () => undefined,
  };
}
