// Leave, stop, forget and resize of any node, through any node. ?dry-run=1 answers the plan and
// changes nothing. ?force=1 goes on where the order would be refused. A job answers 202 and the
// address that shows its progress. Here are also the jobs of all nodes, and two orders to the pool:
// collect, which is a job, and heal, which answers a stream of lines with a report at the end.

import * as v from "valibot";
import { SkyringError } from "../../../shared/base/errors.ts";
import {
  forgottenAnswer,
  jobAnswer,
  jobListAnswer,
  orderedAnswer,
  startedJobAnswer,
} from "../../../shared/api/job_answers.ts";
import { isOn, type Shaped } from "../../../shared/api/fields.ts";
import { streamOf } from "../../../shared/peer/byte_stream.ts";
import type { NodeActions, Ordered, OrderOptions } from "../../engine/upkeep/admin/node_actions.ts";
import { decodeSegments, readJson } from "../http/requests.ts";
import { jsonLines, type JsonResponse, jsonResponse } from "../http/responses.ts";
import { type App, pageQuery, route, routeAction } from "../app/routes.ts";
import type { Services } from "../app/services.ts";
import { listOf } from "./nodes.ts";
import { drillBody } from "../../../shared/upkeep/admin/drill.ts";
import { sizeInput } from "../../../shared/api/inputs.ts";

const orderQuery = { "dry-run": isOn, force: isOn };
const endings = [
  ["leave", "Copies all blocks to other nodes, then takes the node out of the pool"],
  ["stop", "Stops the node without removing it from the pool"],
  ["kill", "Ends the node as if it had crashed, as a failure drill"],
] as const;

/** The space that a node shall offer. */
const capacityBody = v.strictObject({
  bytes: v.pipe(sizeInput, v.minValue(1)),
});

/** Adds the routes. */
export function routeNodeActions(app: App, { nodeActions: actions }: Services): void {
  for (const [verb, summary] of endings) {
    route(app, `POST /api/nodes/:id/${verb}`, {
      summary,
      query: orderQuery,
      gives: orderedAnswer,
      statuses: [200, 202],
      handle: async ({ req }) => answerOf(await actions[verb](nodeOf(req.url), optionsOf(req.url))),
    });
  }
  route(app, "POST /api/nodes/:id/erase", {
    summary: "Like leave, but the node then also deletes its blocks and databases",
    query: orderQuery,
    gives: orderedAnswer,
    statuses: [200, 202],
    handle: async ({ req }) =>
      answerOf(await actions.leave(nodeOf(req.url), { ...optionsOf(req.url), erase: true })),
  });
  route(app, "POST /api/nodes/:id/drill", {
    summary: "Like kill, but the node starts again by itself after a downtime",
    query: orderQuery,
    body: drillBody,
    gives: orderedAnswer,
    statuses: [200, 202],
    handle: async ({ req }) => {
      const options = { ...optionsOf(req.url), ...await readJson(req.raw, drillBody) };
      return answerOf(await actions.kill(nodeOf(req.url), options));
    },
  });
  routeAction(app, "POST /api/nodes/:id/start", {
    summary: "Starts a node that was killed for a limited time, or in a container",
    handle: ({ req }) => actions.start(nodeOf(req.url)),
  });
  route(app, "POST /api/nodes/:id/forget", {
    summary: "Removes an offline node from the pool",
    query: orderQuery,
    gives: forgottenAnswer,
    handle: async ({ req }) =>
      jsonResponse(await actions.forget(nodeOf(req.url), optionsOf(req.url))),
  });
  route(app, "PUT /api/nodes/:id/capacity", {
    summary: "Changes the node's capacity",
    query: orderQuery,
    body: capacityBody,
    gives: orderedAnswer,
    statuses: [200, 202],
    handle: async ({ req }) => {
      const given = optionsOf(req.url);
      const { bytes } = await readJson(req.raw, capacityBody);
      return answerOf(await actions.resize(nodeOf(req.url), bytes, given));
    },
  });
}

/** An accepted job: its id, its state, and the address of its progress. */
function startedJob(
  job: Extract<Ordered, { kind: "job" }>["job"],
): JsonResponse<Shaped<typeof startedJobAnswer>> {
  const location = `/api/jobs/${job.id}`;
  return jsonResponse({ ...job, job: job.id }, { status: 202, headers: { location } });
}

function answerOf(ordered: Ordered): JsonResponse<Shaped<typeof orderedAnswer>> {
  switch (ordered.kind) {
    case "plan":
      return jsonResponse({ plan: ordered.plan });
    case "job":
      return startedJob(ordered.job);
    case "done":
      return jsonResponse({ stopping: true }, { status: 202 });
    default:
      return ordered satisfies never;
  }
}

function nodeOf(url: string): Parameters<NodeActions["leave"]>[0] {
  return decodeSegments(url, 2)[0] ?? "";
}

/** `dry-run` and `force` of an order. @throws {SkyringError} bad_setting */
export function optionsOf(url: string): OrderOptions {
  const query = new URL(url).searchParams;
  return { dryRun: flagOf(query, "dry-run"), force: flagOf(query, "force") };
}

/** A switch of the query. An unclear value is refused, because some orders are final. */
function flagOf(query: URLSearchParams, name: string): boolean {
  const text = query.get(name);
  if (text === null || text === "0" || text === "false") return false;
  if (text === "" || text === "1" || text === "true") return true;
  throw new SkyringError("bad_setting", `Cannot use ${name}: expected 1 or 0`);
}

/** Adds the routes. */
export function routeJobs(app: App, services: Services): void {
  const { nodeActions: actions, heal, caller } = services;
  route(app, "GET /api/jobs", {
    summary: "All jobs, or a member's unfinished ones; `ended` adds the past jobs of their key",
    access: "member",
    query: { ...pageQuery, ended: isOn },
    gives: jobListAnswer,
    handle: ({ req }) => {
      const keyOf = (job: { readonly startedAt: number; readonly id: string }) =>
        `${String(job.startedAt).padStart(16, "0")} ${job.id}`;
      const includesEnded = caller.kind !== "user" || req.query("ended") === "1";
      return listOf(includesEnded ? actions.jobs() : actions.jobsOf(caller), {
        url: req.url,
        keyOf,
      });
    },
  });
  for (const name of ["jobs", "copy", "undo"] as const) {
    route(app, `GET /api/${name}/:id`, {
      summary: name === "jobs" ? "One job" : "Another name for /api/jobs/{id}",
      access: "member",
      gives: jobAnswer,
      handle: async ({ req }) => jsonResponse(await actions.job(req.param("id"))),
    });
  }
  route(app, "DELETE /api/jobs/:id", {
    summary: "Cancels a job",
    access: "member",
    gives: jobAnswer,
    handle: async ({ req }) => jsonResponse(await actions.cancel(req.param("id"))),
  });
  route(app, "POST /api/collect", {
    summary: "Deletes unreferenced blocks on all nodes now",
    query: { force: isOn },
    gives: startedJobAnswer,
    statuses: [202],
    handle: async ({ req }) => startedJob(await actions.collect(optionsOf(req.url))),
  });
  route(app, "POST /api/heal/read", {
    summary: "Reads every block on every node, and replaces damaged ones",
    gives: startedJobAnswer,
    statuses: [202],
    handle: async () => startedJob(await actions.checkAll()),
  });
  route(app, "POST /api/heal", {
    summary: "Recreates missing copies on all nodes, without verifying stored blocks",
    answers: "application/x-ndjson",
    handle: ({ req }) => {
      const stop = services.health.report().problems.find(({ code }) => code === "no_quorum");
      if (stop !== undefined) {
        throw new SkyringError("read_only", `Cannot heal: ${stop.message}`, { retriable: true });
      }
      return new Response(streamOf(jsonLines(heal(req.raw.signal))), {
        headers: { "content-type": "application/x-ndjson" },
      });
    },
  });
}
