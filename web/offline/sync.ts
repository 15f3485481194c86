// The loop that keeps offline files up to date. Each pass checks the session, updates the records,
// downloads what is missing, and then waits on the change feed.

import { changeWaitSecondsMax } from "../../shared/api/change_answers.ts";
import { backoffMs } from "../../shared/base/backoff.ts";
import { messageOf } from "../../shared/base/errors.ts";
import { sizeOf } from "../../shared/base/words.ts";
import { waitFor } from "../../shared/peer/wait.ts";
import { isStorageFull } from "../tab/key_values.ts";
import { downloadMissing } from "./download.ts";
import { readFeed, refreshRecords, type SyncPorts } from "./listing.ts";
import { checkSession, type Session } from "./session.ts";

/** The pause between passes. It batches changes, and grows while passes fail. */
const pauses = { firstMs: 1_000, maxMs: 30_000 } as const;
const fullText = "The browser's storage is full. Free some space, and click “Check now”.";

/** What the loop tells all tabs. `changed` means that they should read the store again. */
export type SyncReport = { readonly t: "changed" } | {
  readonly t: "session";
  readonly session: Session;
} | {
  readonly t: "status";
  readonly text: string;
};

/** Runs until the connection's signal aborts, or nothing is kept any more. */
export async function syncFiles(
  ports: SyncPorts,
  report: (report: SyncReport) => void,
): Promise<void> {
  const { node, store } = ports;
  const say = (text: string) => node.signal?.aborted || report({ t: "status", text });
  let isComplete = false;
  for (let failures = 0; !node.signal?.aborted;) {
    try {
      report({ t: "session", session: await checkSession(store) });
      const state = await store.state();
      if (state === undefined) break;
      const { isStale, hasChanged } = await refreshRecords(ports, state);
      if (hasChanged || !isComplete) {
        report({ t: "changed" });
        await downloadMissing(ports, (done, total) => say(`Downloading: ${sizeOf(done, total)}`));
        report({ t: "changed" });
      }
      if (isStale) throw new Error("The pool cannot list all changes at the moment");
      [isComplete, failures] = [true, 0];
      const { cursor, refusedBytes } = await store.state() ?? {};
      say(refusedBytes === undefined ? "Up to date." : fullText);
      // This only waits. The next pass reads the changes, or meets the same error.
      await readFeed(node, { cursor, limit: 1, waitMs: changeWaitSecondsMax * 1_000 })
        .catch(() => undefined);
    } catch (error) {
      [isComplete, failures] = [false, failures + 1];
      report({ t: "changed" });
      say(isStorageFull(error) ? fullText : `${messageOf(error)}.`);
    }
    await waitFor(backoffMs(failures, pauses), node.signal);
  }
}
