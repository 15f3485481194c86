// Describes running transfers, for the dashboard and for `status`.

import type { Transfer } from "../access/memory/transfer.ts";
import type { TransferList } from "../api/load_answers.ts";
import { formatDuration, formatRate } from "../base/units.ts";
import { counted, listed } from "../base/words.ts";

const causes: Readonly<Record<Transfer["waitsFor"], string>> = {
  memory: "the memory budget",
  client: "the client",
  pool: "disks or nodes",
};

/** The texts of one transfer. */
export function transferWords(
  transfer: Transfer,
): Readonly<Record<"who" | "what" | "rate" | "waited" | "cause", string>> {
  const { user, isVisitor, name, requests, bytesPerSecond, waitedMs, waitsFor } = transfer;
  return {
    who: user ?? (isVisitor ? "a visitor" : "the admin token"),
    what: name ?? `data in ${counted(requests, "request")}`,
    rate: formatRate(bytesPerSecond),
    waited: formatDuration(waitedMs),
    cause: causes[waitsFor],
  };
}

/** What a list of transfers leaves out, as phrases. */
export function describeGaps(
  { omitted, unanswered }: Pick<TransferList, "omitted" | "unanswered">,
): string[] {
  return [
    ...omitted > 0 ? [`and ${counted(omitted, "more transfer")}`] : [],
    ...unanswered.length > 0 ? [`no list from ${listed(unanswered)}`] : [],
  ];
}
