// Sends a change that the pool refuses if it would delete data, and asks when it does.

import { warningOf } from "../../shared/base/consent.ts";
import { exitCodes, failureOf } from "./cli_failure.ts";
import { type Asker, requireConsent } from "./question.ts";

/** The options of a request that the pool refuses if it would delete data without `force`. */
export interface Consent {
  readonly force: boolean;
}

/**
 * Sends a change. If the pool warns of a loss, it asks, and sends the change again with `force`.
 * @throws {CliFailure}, and as `send`
 */
export async function withConsent<Result>(
  command: Asker<"force">,
  send: (consent: Consent) => Promise<Result>,
): Promise<Result> {
  if (command.args.flags.has("force")) return await send({ force: true });
  try {
    return await send({ force: false });
  } catch (error) {
    const warning = warningOf(error);
    if (warning === undefined) throw error;
    const { message, problem } = failureOf(error);
    const question = { text: `${warning} Continue?`, refusal: message, problem };
    await requireConsent(command, { ...question, flag: "force", exitCode: exitCodes.notEnough });
    return await send({ force: true });
  }
}
