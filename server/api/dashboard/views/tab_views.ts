// Collects the names, stored blocks and sent blocks of seeding tabs for the dashboard.

import { asCid } from "../../../../shared/base/ids.ts";
import type { TabBlockMap } from "../../../../shared/peer/tab_copies.ts";
import type { FileTabs } from "../../../../web/pages/base/file_view.ts";
import type { PieceRow } from "../../../../web/pages/base/pool_view.ts";
import { tabsOf } from "../../../../web/pages/pool/status/health.ts";
import type { Services } from "../../app/services.ts";
import { createSharedAnswers } from "./shared_answers.ts";

/** Returns a function that asks which tabs store some blocks of a file. */
export function createFileTabs(
  { tabs, nodes, now }: Services,
): (pieces: readonly PieceRow[]) => Promise<FileTabs> {
  const recent = createSharedAnswers<readonly TabBlockMap[]>(now);
  return async (pieces) => {
    const count = tabsOf(nodes());
    if (count === 0) return { asked: [], unasked: 0 };
    const cids = pieces.map(({ cid }) => asCid(cid));
    const maps = await recent(cids.join(), () => tabs.holdings(cids));
    const named = tabs.named();
    const asked = maps.map(({ mark, held }) => (
      { name: named.find((tab) => tab.mark === mark)?.name ?? "Browser", held }
    ));
    return { asked, unasked: Math.max(0, count - asked.length) };
  };
}
