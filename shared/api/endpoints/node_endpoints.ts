// The operations that show the nodes, and that stop, remove or resize one.

import * as v from "valibot";
import { httpJsonBytesMax } from "../../base/limits.ts";
import { drillBody } from "../../upkeep/admin/drill.ts";
import { declareApi } from "../endpoint.ts";
import { text } from "../fields.ts";
import { sizeInput } from "../inputs.ts";
import { forgottenAnswer, orderedAnswer } from "../job_answers.ts";
import {
  inviteAnswer,
  nodeAnswer,
  nodeListAnswer,
  peerListAnswer,
  statusAnswer,
  workerAnswer,
  workerListAnswer,
} from "../node_answers.ts";
import { onOff, pageParameters, required } from "../parameters.ts";

/** The space that a node shall offer. */
const capacityBody = v.strictObject({
  bytes: v.pipe(sizeInput, v.minValue(1)),
});

const params = { id: required(text, "The node's name or ID") };
const query = {
  "dry-run": onOff("Returns the plan, and changes nothing"),
  force: onOff("Continues even if a safety check fails"),
};
const removalQuery = {
  ...query,
  yes: onOff("Confirms that the backups which the node runs will end"),
};
const order = {
  access: "admin",
  params,
  query,
  gives: orderedAnswer,
  statuses: [200, 202],
} as const;

/** The operations, by their IDs. */
export const nodeApi = declareApi("Nodes", {
  getStatus: {
    at: "GET /api/status",
    summary: "This node",
    access: "member",
    gives: statusAnswer,
  },
  listNodes: {
    at: "GET /api/nodes",
    summary: "All nodes of the pool",
    access: "admin",
    query: pageParameters,
    gives: nodeListAnswer,
  },
  getNode: {
    at: "GET /api/nodes/:id",
    summary: "One node by id or name",
    access: "admin",
    params,
    gives: nodeAnswer,
  },
  listPeers: {
    at: "GET /api/peers",
    summary: "Connections",
    access: "admin",
    query: pageParameters,
    gives: peerListAnswer,
  },
  createInvite: {
    at: "POST /api/invites",
    summary: "Creates an invitation for a new node",
    access: "admin",
    gives: inviteAnswer,
    statuses: [201],
  },
  listWorkers: {
    at: "GET /api/workers",
    summary: "Background workers",
    access: "admin",
    query: pageParameters,
    gives: workerListAnswer,
  },
  controlWorker: {
    at: "POST /api/workers/:name/:verb{pause|resume}",
    summary: "Pauses or resumes a background worker",
    access: "admin",
    params: {
      name: required(text, "The worker's name"),
      verb: required(v.picklist(["pause", "resume"]), "What to do with it"),
    },
    gives: workerAnswer,
  },
  leaveNode: {
    ...order,
    query: removalQuery,
    at: "POST /api/nodes/:id/leave",
    summary: "Copies all blocks to other nodes, then takes the node out of the pool",
  },
  stopNode: {
    ...order,
    at: "POST /api/nodes/:id/stop",
    summary: "Stops the node without removing it from the pool",
  },
  killNode: {
    ...order,
    at: "POST /api/nodes/:id/kill",
    summary: "Ends the node as if it had crashed, as a failure drill",
  },
  eraseNode: {
    ...order,
    query: removalQuery,
    at: "POST /api/nodes/:id/erase",
    summary: "Like leave, but the node then also deletes its blocks and databases",
  },
  drillNode: {
    ...order,
    at: "POST /api/nodes/:id/drill",
    summary: "Like kill, but the node starts again by itself after a downtime",
    body: drillBody,
    bodyBytesMax: httpJsonBytesMax,
  },
  startNode: {
    at: "POST /api/nodes/:id/start",
    summary: "Starts a node that was killed for a limited time, or in a container",
    access: "admin",
    params,
  },
  forgetNode: {
    at: "POST /api/nodes/:id/forget",
    summary: "Removes an offline node from the pool",
    access: "admin",
    params,
    query: removalQuery,
    gives: forgottenAnswer,
  },
  resizeNode: {
    ...order,
    at: "PUT /api/nodes/:id/capacity",
    summary: "Changes the node's capacity",
    body: capacityBody,
    bodyBytesMax: httpJsonBytesMax,
  },
});
