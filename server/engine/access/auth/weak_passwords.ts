// Detects passwords that an attacker would try early: leaked ones, their variations, keyboard
// patterns, and words from the account itself. Source: zxcvbn, USENIX Security 2016

/** The lowest accepted zxcvbn score, which means at least about 10^8 guesses. */
const scoreMin = 3;
/** Limits zxcvbn's work on a long password, because it blocks the event loop. */
const effort = { maxLength: 64, l33tMaxSubstitutions: 16 };
const productWords = ["skyring", "pool", "admin", "member"];

/** Whether a password is easy to guess for an attacker who knows `context`, such as user names. */
export async function isWeakPassword(
  password: string,
  context: readonly string[],
): Promise<boolean> {
  const { ZxcvbnFactory } = await import("@zxcvbn-ts/core");
  const { dictionary, adjacencyGraphs: graphs } = await import("@zxcvbn-ts/language-common");
  const words = context.flatMap((text) => [text, ...text.split(/[^\p{L}\p{N}]+/u)]).filter(Boolean);
  // Passwords are rarely set, so the estimator's tables are not kept in memory.
  const estimator = new ZxcvbnFactory({ dictionary, graphs, ...effort });
  return estimator.check(password.normalize("NFKC"), [...words, ...productWords]).score < scoreMin;
}
