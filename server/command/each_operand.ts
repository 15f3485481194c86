// Applies a command to each of its operands. One failure must not spare the others: a mistyped ID
// would otherwise leave the keys or links after it active.

import { forEachConcurrent } from "../platform/work/semaphore.ts";
import { CliFailure, failureOf } from "./cli_failure.ts";
import type { Command } from "./command.ts";

interface Attempts {
  readonly operands: readonly string[];
  /** For messages, such as "revoke", "revoked" and "keys". */
  readonly words: readonly [verb: string, participle: string, plural: string];
  readonly attempt: (operand: string) => Promise<unknown>;
  readonly atOnce?: number;
}

/**
 * Tries every operand, and warns of each that fails.
 * @returns the failure with which the command must end, after it has reported its successes
 * @throws the operand's own error if there is only one, or if the command was interrupted
 */
export async function tryEach(
  { terminal, signal }: Pick<Command, "terminal" | "signal">,
  { operands, words: [verb, participle, plural], attempt, atOnce = 1 }: Attempts,
): Promise<CliFailure | undefined> {
  const failures: CliFailure[] = [];
  await forEachConcurrent(operands, atOnce, async (operand) => {
    try {
      await attempt(operand);
    } catch (error) {
      if (operands.length === 1 || signal.aborted) throw error;
      const failure = failureOf(error);
      const isNamed = failure.message.startsWith(`Cannot ${verb} ${operand}:`);
      terminal.warn(
        isNamed ? failure.message : `${operand} was not ${participle}: ${failure.message}`,
      );
      failures.push(failure);
    }
  });
  const text = `Cannot ${verb} ${failures.length} of ${operands.length} ${plural}: see above`;
  return failures[0] && new CliFailure(failures[0].exitCode, text);
}
