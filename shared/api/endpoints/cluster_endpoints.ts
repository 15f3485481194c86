// The operations on the processes of a cluster, which only its gateway serves.

import type { Endpoint } from "../endpoint.ts";
import { text } from "../fields.ts";
import { required } from "../parameters.ts";

/** The path of the processes. */
export const clusterRoot = "/api/cluster/nodes";
/** What can be done with one process. */
export const clusterVerbs = ["start", "stop", "kill", "pause", "resume"] as const;

const answers = "application/json";
const all = { tag: "Cluster", access: "admin" } as const;
const one = { ...all, params: { name: required(text, "The node's name") } };

/** For the API's description. */
export const clusterOperations: readonly Endpoint[] = [
  {
    ...all,
    id: "listProcesses",
    at: `GET ${clusterRoot}`,
    summary: "The processes of the cluster",
    answers,
  },
  {
    ...all,
    id: "addProcess",
    at: `POST ${clusterRoot}`,
    summary: "Adds a node and starts it",
    answers,
    statuses: [201],
  },
  { ...one, id: "getProcess", at: `GET ${clusterRoot}/:name`, summary: "One process", answers },
  {
    ...one,
    id: "removeProcess",
    at: `DELETE ${clusterRoot}/:name`,
    summary: "Stops a node and removes it from the cluster; its data is kept",
  },
  ...clusterVerbs.map((verb): Endpoint => ({
    ...one,
    id: `${verb}Process`,
    at: `POST ${clusterRoot}/:name/${verb}`,
    summary: `Tells a process to ${verb}`,
    answers,
  })),
];
