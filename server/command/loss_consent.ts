// Sends a change that the pool refuses if it would delete data, and asks when it does.

import { confirmationNeeded, warningOf } from "../../shared/base/consent.ts";
import { hasCode } from "../../shared/base/errors.ts";
import { type BucketLimits, setsLimit } from "../../shared/words/bucket_losses.ts";
import type { ReleaseNeed } from "../../web/client/release_check.ts";
import { exitCodes, failureOf } from "./cli_failure.ts";
import { type Asker, requireConsent } from "./question.ts";

/** The options of a request that the pool refuses if it would delete data without `force`. */
export interface Consent {
  readonly force: boolean;
  readonly needs?: ReleaseNeed;
}

/**
 * Sends a change. If the pool warns of a loss, it asks, and sends the change again with `force`.
 * `limits` are the quota and periods that the change sets. @throws {CliFailure}, and as `send`
 */
export async function withConsent<Result>(
  command: Asker<"force">,
  send: (consent: Consent) => Promise<Result>,
  limits: BucketLimits = {},
): Promise<Result> {
  if (command.args.flags.has("force")) return await send({ force: true });
  // A node of 0.10.0 would set a limit without a warning.
  const needs = setsLimit(limits) && { needs: { release: "0.11.0", action: "check a limit" } };
  try {
    return await send({ force: false, ...needs });
  } catch (error) {
    const refusal = needs && hasCode(error, "node_too_old")
      ? confirmationNeeded(
        "set a limit",
        "until all nodes run 0.11.0, the pool cannot tell " +
          "whether it would delete existing data",
      )
      : error;
    const warning = warningOf(refusal);
    if (warning === undefined) throw error;
    const { message, problem } = failureOf(refusal);
    const question = { text: `${warning} Continue?`, refusal: message, problem };
    await requireConsent(command, { ...question, flag: "force", exitCode: exitCodes.notEnough });
    return await send({ force: true });
  }
}
