// Runs the sync loop in one tab of the browser: the one that was used last. A lock would not do,
// because phones freeze background tabs without releasing their locks.

import { messageOf } from "../../shared/base/errors.ts";
import { connect } from "../client/connection.ts";
import { offlineName, type OfflineStore } from "../tab/offline_store.ts";
import { syncFiles, type SyncReport } from "./sync.ts";

/** The highest claim wins. `vacant` asks the remaining tabs to claim. */
type Message = SyncReport | { readonly t: "claim"; readonly rank: number } | {
  readonly t: "vacant";
};

/** Stops the loop in every tab, runs `change` if given, and restarts the loop in this tab. */
export type TakeOver = (change?: () => Promise<void>) => Promise<void>;

/** Joins the other tabs. `onEmpty` is called when nothing is kept any more. */
export function joinTabs(store: OfflineStore, { onReport, onEmpty }: {
  readonly onReport: (report: SyncReport) => void;
  readonly onEmpty: () => Promise<void>;
}): TakeOver {
  const channel = new BroadcastChannel(offlineName);
  const send = (message: Message) => channel.postMessage(message);
  const report = (message: SyncReport) => {
    send(message);
    onReport(message);
  };
  let rank = 0;
  let running = new AbortController();
  const run = async (signal: AbortSignal) => {
    const node = connect([location.origin], { signal, patienceMs: 0 });
    if (await store.state()) await syncFiles({ node, store }, report);
    if (signal.aborted || await store.state()) return;
    await onEmpty();
    report({ t: "status", text: "" });
    report({ t: "changed" });
  };
  const takeOver: TakeOver = async (change) => {
    running.abort();
    const { signal } = running = new AbortController();
    send({ t: "claim", rank: rank = Math.max(Date.now(), rank + 1) + Math.random() });
    report({ t: "status", text: "Checking for changes…" });
    try {
      await change?.();
    } finally {
      report({ t: "changed" });
      // A tab that claimed during the change has not seen it.
      if (change && signal.aborted) void takeOver();
      else run(signal).catch((error) => report({ t: "status", text: messageOf(error) }));
    }
  };
  channel.addEventListener("message", ({ data }: MessageEvent<Message>) => {
    if (data.t === "vacant") void takeOver();
    else if (data.t !== "claim") onReport(data);
    else if (data.rank > rank) {
      rank = data.rank;
      running.abort();
    }
  });
  addEventListener("online", () => takeOver());
  document.addEventListener("visibilitychange", () => {
    if (!document.hidden && running.signal.aborted) void takeOver();
  });
  addEventListener("pagehide", () => {
    if (!running.signal.aborted) send({ t: "vacant" });
    running.abort();
  });
  return takeOver;
}
