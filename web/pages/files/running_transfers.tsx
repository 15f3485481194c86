// The running transfers of all nodes, with what each one is waiting for.

import type { TransferList } from "../../../shared/api/load_answers.ts";
import { describeGaps, transferWords } from "../../../shared/words/transfer_words.ts";
import { Live } from "../base/frame.tsx";
import { Section } from "../base/picture.tsx";
import { Table } from "../base/table.tsx";
import { capital, whole } from "../base/words.ts";

interface TransfersProps {
  /** Without it, the first poll fills the section. */
  readonly view?: TransferList | undefined;
  /** A member sees the section only while it has rows. */
  readonly isMember?: boolean;
}

/** The section that keeps itself up to date. */
export function RunningTransfers(props: TransfersProps) {
  return (
    <Live id="running-transfers" part="/ui/part/transfers">
      <TransfersPart {...props} />
    </Live>
  );
}

/** The part that a poll replaces. */
export function TransfersPart({ view, isMember }: TransfersProps) {
  const count = view === undefined ? 0 : view.items.length + view.omitted;
  if (isMember && count === 0) return <div hidden></div>;
  const small = view === undefined
    ? "asking the nodes"
    : `${count ? whole(count) : "none"} running`;
  return (
    <Section id="transfers" title="Transfers" small={small} look="block-end">
      {view !== undefined && count > 0 && (
        <Table
          label="Running transfers"
          look="table-stack"
          columns={["File", "User", "Node", ["Rate", "num"], ["Queued", "num hide-s"], "Waits for"]}
        >
          {view.items.map((transfer) => <Row transfer={transfer} />)}
        </Table>
      )}
      {view && describeGaps(view).map((gap) => <p class="caption">{capital(gap)}.</p>)}
    </Section>
  );
}

function Row({ transfer }: { readonly transfer: TransferList["items"][number] }) {
  const { who, what, rate, waited, cause } = transferWords(transfer);
  return (
    <tr>
      <td class="name clip" title={what}>
        <span class="soft">{transfer.direction}</span> <bdi>{what}</bdi>
      </td>
      <td>{who}</td>
      <td>
        <span class="only-s">on</span> {transfer.node}
      </td>
      <td class="num">{rate}</td>
      <td class="num hide-s">{waited}</td>
      <td class="soft">
        <span class="only-s">waits for</span> {cause}
      </td>
    </tr>
  );
}
