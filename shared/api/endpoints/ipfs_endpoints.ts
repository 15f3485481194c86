// The IPFS gateway and Delegated Routing. Source: specs.ipfs.tech

import * as v from "valibot";
import { blockListView } from "../edge_protocol.ts";
import { bytesType, declareApi } from "../endpoint.ts";
import { text, whole } from "../fields.ts";
import { optional, required, withDefault } from "../parameters.ts";
import { blockListParameters, downloadParameter } from "../read_parameters.ts";
import { providersAnswer } from "../ring_answers.ts";

/** The parameters of a request for a raw block or a CAR. */
export const blockParameters = {
  format: optional(text, "`raw` for a block, or `car`"),
  filename: optional(text, "The name under which browsers save the content"),
  "dag-scope": optional(text, "For a CAR: `block`, `entity` or `all`"),
  "entity-bytes": optional(text, "For a CAR: a range of the file, as FROM:TO"),
  "car-version": optional(text, "For a CAR: 1"),
  "car-order": optional(text, "For a CAR: the order of its blocks"),
  "car-dups": optional(text, "For a CAR: `y` repeats duplicate blocks, and `n` does not"),
  "skip-leaves": withDefault(
    whole(0, Number.MAX_SAFE_INTEGER),
    0,
    "For a CAR: omits this many of its first raw blocks, to resume a download",
  ),
};

/** The operations, by their IDs. */
export const ipfsApi = declareApi("IPFS", {
  resolveIpns: {
    at: "GET /ipns/*",
    summary: "Always refused: IPNS is not supported",
    access: "admin",
    params: { name: required(text, "An IPNS name") },
    statuses: [501],
  },
  getIpfsPath: {
    at: "GET /ipfs/*",
    summary: "IPFS gateway: raw blocks, CARs, files with ranges, and folders",
    access: "member",
    params: { path: required(text, "A CID, and optionally a path below it") },
    query: {
      ...blockParameters,
      download: downloadParameter,
      view: optional(v.picklist([blockListView]), "Returns a block list for an edge node"),
      ...blockListParameters,
    },
    answers: bytesType,
    statuses: [200, 206, 304],
    head: true,
  },
  findProviders: {
    at: "GET /routing/v1/providers/:cid",
    summary: "Delegated Routing V1",
    access: "admin",
    params: { cid: required(text, "The content's CID") },
    query: {
      "filter-addrs": optional(text, "The address protocols to keep, separated by commas"),
      "filter-protocols": optional(text, "The transfer protocols to keep, separated by commas"),
    },
    gives: providersAnswer,
  },
});
