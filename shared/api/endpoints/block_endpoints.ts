// The operations on single blocks, and on CARs of them.

import * as v from "valibot";
import { declareApi } from "../endpoint.ts";
import { text } from "../fields.ts";
import { onOff, pageParameters, required } from "../parameters.ts";
import { wantedListAnswer } from "../ring_answers.ts";
import { formParameters } from "../upload_parameters.ts";

/** The operations, by their IDs. */
export const blockApi = declareApi("Blocks", {
  listWantedBlocks: {
    at: "GET /api/blocks",
    summary: "Blocks that this node still has to fetch",
    access: "admin",
    query: { state: required(v.picklist(["wanted"]), "Which blocks to list"), ...pageParameters },
    gives: wantedListAnswer,
  },
  getBlock: {
    at: "GET /api/blocks/:cid",
    summary: "The content of one block; with `quick`, HEAD is faster but may miss the block",
    access: "member",
    params: { cid: required(text, "The block's CID") },
    query: { quick: onOff("Makes HEAD faster, but it may miss the block") },
    answers: "application/vnd.ipld.raw",
    statuses: [200, 304],
    head: true,
  },
  storeCar: {
    at: "POST /api/cars",
    summary: "Stores the blocks of a CAR, and lists the files in it",
    access: "admin",
    query: formParameters,
    takes: "application/vnd.ipld.car",
    answers: "application/x-ndjson",
  },
});
