// The operations that report on the state of the pool, its ring and its file index.

import { declareApi } from "../endpoint.ts";
import { text } from "../fields.ts";
import { healthAnswer } from "../health_answers.ts";
import { timingsAnswer, transfersAnswer } from "../load_answers.ts";
import { fileIndexAnswer, okAnswer } from "../node_answers.ts";
import { onOff, required } from "../parameters.ts";
import { lookupAnswer, ringAnswer } from "../ring_answers.ts";

const walk = onOff("Traverses the ring node by node");

/** The operations, by their IDs. */
export const healthApi = declareApi("Health", {
  checkAlive: {
    at: "GET /health",
    summary: "Whether the process is responding",
    access: "public",
    gives: okAnswer,
  },
  checkReady: {
    at: "GET /ready",
    summary: "Whether the node has joined and accepts writes",
    access: "public",
    gives: okAnswer,
  },
  getHealth: {
    at: "GET /api/health",
    summary: "The pool's problems, each with a suggested fix",
    access: "admin",
    gives: healthAnswer,
  },
  dismissWarnings: {
    at: "PUT /api/health/accepted",
    summary: "Dismisses warnings about too few copies, a single zone or removed nodes",
    access: "admin",
    gives: healthAnswer,
  },
  showWarnings: {
    at: "DELETE /api/health/accepted",
    summary: "Shows dismissed warnings again",
    access: "admin",
    gives: healthAnswer,
  },
  listTransfers: {
    at: "GET /api/transfers",
    summary: "The running uploads and downloads of all nodes; a member gets only their own",
    access: "member",
    gives: transfersAnswer,
  },
  timeNodes: {
    at: "GET /api/timings",
    summary: "Times a disk sync on each node, and a block's way to it",
    access: "admin",
    gives: timingsAnswer,
  },
  lookUpKey: {
    at: "GET /api/ring/lookup",
    summary: "The nodes responsible for a key, and the hops of the lookup",
    access: "admin",
    query: { key: required(text, "A file name or a CID") },
    gives: lookupAnswer,
  },
  getRing: {
    at: "GET /api/ring",
    summary: "The hash ring and its slot owners; walk=1 traverses it node by node",
    access: "admin",
    query: { walk },
    gives: ringAnswer,
  },
  getRingGraph: {
    at: "GET /api/ring.dot",
    summary: "The hash ring in Graphviz format; walk=1 traverses it node by node",
    access: "admin",
    query: { walk },
    answers: "text/vnd.graphviz",
  },
  getFileIndex: {
    at: "GET /api/index",
    summary: "The state of this node's file index",
    access: "admin",
    gives: fileIndexAnswer,
  },
  checkFileIndex: {
    at: "POST /api/index/check",
    summary: "Starts checking this node's file index against its catalog, and repairs it",
    access: "admin",
    gives: fileIndexAnswer,
  },
  rebuildFileIndex: {
    at: "POST /api/index/rebuild",
    summary: "Starts rebuilding this node's file index from its catalog",
    access: "admin",
    gives: fileIndexAnswer,
  },
  getMetrics: {
    at: "GET /metrics",
    summary: "Metrics as Prometheus text",
    access: "admin",
    answers: "text/plain",
  },
});
