// A node that has switched to the pool's first secret cannot recognize earlier links and keys until
// they are carried over. It answers with a retriable error meanwhile, so that no client gives up.

import { SkyringError } from "../../../../shared/base/errors.ts";

/**
 * Runs the check of a link or key. During a carry-over, the errors for which `mayBeValid` returns
 * true become retriable. @throws {SkyringError} not_ready, and as `check`
 */
export async function checkDuringCarryOver<Result>(
  check: () => Promise<Result>,
  { isCarryingOver, mayBeValid }: {
    readonly isCarryingOver: (() => boolean) | undefined;
    readonly mayBeValid: (error: unknown) => boolean;
  },
): Promise<Result> {
  // The carry-over may begin or finish during the check.
  const wasCarryingOver = isCarryingOver?.();
  try {
    return await check();
  } catch (error) {
    if (!(wasCarryingOver || isCarryingOver?.()) || !mayBeValid(error)) throw error;
    const text =
      "Cannot check this link or key yet: the pool is switching to its secret; try again";
    throw new SkyringError("not_ready", text, { retriable: true, cause: error });
  }
}
