// The operations of browser tabs that store blocks.

import { httpJsonBytesMax } from "../../base/limits.ts";
import { declareApi } from "../endpoint.ts";
import { whole } from "../fields.ts";
import { optional, pageParameters, withDefault } from "../parameters.ts";
import {
  missingBlocksAnswer,
  missingBlocksBody,
  rareBlocksAnswer,
  tabListAnswer,
  tabReportBody,
  ticketAnswer,
  ticketBody,
} from "../tab_answers.ts";

const rareLimitDefault = 256;
const rareLimitMax = 1_024;
/** The largest seed of a sample of blocks. */
export const seedMax = 2 ** 31 - 1;

/** The operations, by their IDs. */
export const tabApi = declareApi("Browser peers", {
  createTabTicket: {
    at: "POST /api/tab/ticket",
    summary: "Creates a ticket that lets a browser peer connect for one day",
    access: "seeder",
    body: ticketBody,
    bodyBytesMax: httpJsonBytesMax,
    takes: "application/json",
    gives: ticketAnswer,
  },
  reportTabBlocks: {
    at: "POST /api/tab/blocks",
    summary: "Reports how many blocks a browser peer stores, for the dashboard",
    access: "seeder",
    body: tabReportBody,
    bodyBytesMax: httpJsonBytesMax,
  },
  findMissingBlocks: {
    at: "POST /api/tab/missing",
    summary: "Finds which of a browser peer's blocks files need and no online node has",
    access: "seeder",
    body: missingBlocksBody,
    bodyBytesMax: httpJsonBytesMax,
    gives: missingBlocksAnswer,
  },
  listRareBlocks: {
    at: "GET /api/tab/rare",
    summary: "This node's least replicated blocks, for browser peers to store",
    access: "seeder",
    query: {
      limit: withDefault(whole(1, rareLimitMax), rareLimitDefault, "The most blocks to return"),
      seed: optional(whole(0, seedMax), "Selects among equally rare blocks"),
    },
    gives: rareBlocksAnswer,
  },
  listTabs: {
    at: "GET /api/tabs",
    summary: "Connected tabs",
    access: "admin",
    query: pageParameters,
    gives: tabListAnswer,
  },
});
