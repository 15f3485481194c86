// Detects passwords that an attacker would try early: leaked ones, their variations, keyboard
// patterns, and words from the account itself. Source: zxcvbn, USENIX Security 2016

import type { ZxcvbnFactory as Estimator } from "@zxcvbn-ts/core";

/** The lowest accepted zxcvbn score, which means at least about 10^8 guesses. */
const scoreMin = 3;
/** Limits zxcvbn's work on a long password, because it blocks the event loop. */
const effort = { maxLength: 64, l33tMaxSubstitutions: 16 };
const productWords = ["skyring", "pool", "admin", "member"];
/** Its tables are slow to build, but passwords are rarely set, so the collector may take them. */
let recent: WeakRef<Estimator> | undefined;

/** Whether a password is easy to guess for an attacker who knows `context`, such as user names. */
export async function isWeakPassword(
  password: string,
  context: readonly string[],
): Promise<boolean> {
  const { ZxcvbnFactory } = await import("@zxcvbn-ts/core");
  const { dictionary, adjacencyGraphs: graphs } = await import("@zxcvbn-ts/language-common");
  const words = context.flatMap((text) => [text, ...text.split(/[^\p{L}\p{N}]+/u)]).filter(Boolean);
  const estimator = recent?.deref() ?? new ZxcvbnFactory({ dictionary, graphs, ...effort });
  recent = new WeakRef(estimator);
  return estimator.check(password.normalize("NFKC"), [...words, ...productWords]).score < scoreMin;
}
