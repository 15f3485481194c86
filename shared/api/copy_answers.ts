// The response of POST /api/copy.

import * as v from "valibot";
import { answer } from "./fields.ts";
import { jobAnswer } from "./job_answers.ts";

/** The job that copies a folder, or null for a file, which the request itself copies. */
export const copyAnswer = answer("Copy", v.object({ job: v.nullable(jobAnswer) }));
