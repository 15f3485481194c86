// The operations on background jobs, and those that start one for the whole pool.

import { declareApi } from "../endpoint.ts";
import { text, whole } from "../fields.ts";
import { jobAnswer, jobListAnswer, startedJobAnswer } from "../job_answers.ts";
import { jobWaitMsMax, onOff, pageParameters, required, withDefault } from "../parameters.ts";

/** The operations, by their IDs. */
export const jobApi = declareApi("Jobs", {
  listJobs: {
    at: "GET /api/jobs",
    summary: "All jobs, or a member's unfinished ones; `ended` adds the past jobs of their key",
    access: "member",
    query: { ...pageParameters, ended: onOff("Adds the past jobs of a member's key") },
    gives: jobListAnswer,
  },
  getJob: {
    at: "GET /api/jobs/:id",
    summary: "One job; `wait` delays the response until it ends",
    access: "member",
    params: { id: required(text, "The job's ID") },
    query: { wait: withDefault(whole(0, jobWaitMsMax), 0, "How long to wait for its end, in ms") },
    gives: jobAnswer,
  },
  cancelJob: {
    at: "DELETE /api/jobs/:id",
    summary: "Cancels a job",
    access: "member",
    params: { id: required(text, "The job's ID") },
    gives: jobAnswer,
  },
  collect: {
    at: "POST /api/collect",
    summary: "Deletes unreferenced blocks on all nodes now",
    access: "admin",
    query: { force: onOff("Also deletes the blocks of files whose metadata was lost") },
    gives: startedJobAnswer,
    statuses: [202],
  },
  verifyBlocks: {
    at: "POST /api/heal/read",
    summary: "Reads every block on every node, and replaces damaged ones",
    access: "admin",
    gives: startedJobAnswer,
    statuses: [202],
  },
  heal: {
    at: "POST /api/heal",
    summary: "Recreates missing copies on all nodes, without verifying stored blocks",
    access: "admin",
    answers: "application/x-ndjson",
  },
});
