// The running transfers in the output of `status`.

import { healthApi } from "../../../../shared/api/endpoints/health_endpoints.ts";
import type { TransferList } from "../../../../shared/api/load_answers.ts";
import { undefinedIf } from "../../../../shared/base/errors.ts";
import { printable } from "../../../../shared/base/visible.ts";
import { describeGaps, transferWords } from "../../../../shared/words/transfer_words.ts";
import { callApi } from "../../../../web/client/api_call.ts";
import type { Ask } from "../../../../web/client/connection.ts";
import type { Command } from "../../../command/command.ts";

/** --json has all of them. */
const rowsMax = 10;

/** Null if the node cannot list them yet, during a rolling upgrade. */
export async function readTransfers(
  client: Command["client"],
  ask: Pick<Ask, "patienceMs" | "quietMs"> = {},
): Promise<TransferList | null> {
  return await undefinedIf("not_found", callApi(client, healthApi.listTransfers, ask)) ?? null;
}

/** The oldest transfers, as rows of two columns. */
export function transferRows(list: TransferList | null): string[][] {
  if (list === null) return [];
  const shown = list.items.slice(0, rowsMax);
  const omitted = list.omitted + list.items.length - shown.length;
  return [
    ...shown.map((transfer) => {
      const { who, what, rate, waited, cause } = transferWords(transfer);
      const state = `${rate}, queued ${waited}, waits for ${cause}`;
      return [transfer.direction, printable(`${what} by ${who} on ${transfer.node}: ${state}`)];
    }),
    ...describeGaps({ ...list, omitted }).map((gap) => ["transfers", gap]),
  ];
}
