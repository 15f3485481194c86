// Checks the `deletion` invariant: a text that the colleague has discarded stays out of the pool.

import type { Office } from "./office.ts";

/** Runs `change`, and returns the texts that it has removed from the pool. */
export async function discardedBy(office: Office, change: () => Promise<void>) {
  const before = await readTexts(office);
  await change();
  return before.difference(await readTexts(office));
}

/** Requires that the pool has none of these texts. */
export async function expectDeleted(office: Office, discarded: ReadonlySet<string>): Promise<void> {
  const texts = await readTexts(office);
  for (const text of discarded) {
    office.ledger.check("deletion", !texts.has(text), `${text} has come back`);
  }
}

/** Runs `action` while no user agrees to an upload that sync asks about. */
export async function withoutConsent({ computers }: Office, action: () => Promise<void>) {
  const usual = computers.map((computer) => [computer, computer.agreesTo] as const);
  for (const computer of computers) computer.agreesTo = /may be the last copies/;
  await action();
  for (const [computer, agreesTo] of usual) computer.agreesTo = agreesTo;
}

async function readTexts({ colleague }: Office): Promise<Set<string>> {
  const texts = (await colleague.contents()).values();
  return new Set(texts.filter((text) => /^(public|secret)/.test(text)));
}
