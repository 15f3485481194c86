// The list of syncing computers: a member's own, or everyone's for an admin.

import {
  type ComputerState,
  computerState,
  type SyncReport,
} from "../../../shared/team/computers/sync_report.ts";
import { flowText } from "../../../shared/sync/direction.ts";
import type { Sign, Tone } from "../../charts/glyph.ts";
import { computerHref, Head } from "../base/frame.tsx";
import { Ago, Glyph } from "../base/picture.tsx";
import { Table } from "../base/table.tsx";
import { agreeing, counted } from "../base/words.ts";
import type { SyncRequest } from "../../../shared/team/computers/sync_settings.ts";

export interface ShownComputer {
  readonly id: string;
  /** The name of the computer's user; null if the computer syncs with the admin token. */
  readonly user: string | null;
  /** Whether the visitor owns this computer, and so may control its sync. */
  readonly isOwn: boolean;
  readonly report: SyncReport;
  readonly seenAt: number;
  readonly keyId?: string | undefined;
  readonly keyLabel?: string | undefined;
  readonly hasInvalidKey?: boolean;
  readonly answers: readonly { readonly question: string; readonly choice: string }[];
  readonly requests?: readonly SyncRequest[] | undefined;
}

export interface ComputersView {
  readonly computers: readonly ShownComputer[];
  readonly now: number;
  readonly showsUsers?: boolean;
}

/**
 * The text, icon and color of each sync state, most urgent first. The text is displayed after the
 * computer's name.
 */
export const stateLooks: Readonly<
  Record<ComputerState, { readonly text: string; readonly sign: Sign; readonly tone: Tone }>
> = {
  waiting: { text: "has stopped syncing some changes", sign: "suspect", tone: "wanted" },
  unauthorized: { text: "has no valid key", sign: "suspect", tone: "wanted" },
  silent: { text: "has stopped syncing", sign: "suspect", tone: "wanted" },
  stalled: { text: "is making no progress", sign: "suspect", tone: "wanted" },
  failing: { text: "cannot sync some files", sign: "suspect", tone: "wanted" },
  ignoring: { text: "no longer syncs some of its files", sign: "suspect", tone: "wanted" },
  paused: { text: "is paused", sign: "looking", tone: "off" },
  offline: { text: "is offline", sign: "looking", tone: "off" },
  syncing: { text: "is syncing", sign: "looking", tone: "held" },
  synced: { text: "is up to date", sign: "seeding", tone: "held" },
};

/** Shows the list of computers. This part of the Computers page refreshes automatically. */
export function ComputersPart({ view }: { readonly view: ComputersView }) {
  const { computers: { length }, computers, now } = view;
  const troubled =
    computers.filter((one) => stateLooks[computerState(one, now)].tone === "wanted").length;
  const all = counted(length, "computer");
  if (length === 0) {
    const says = <>To set one up, a user opens Connect a device on their Account page.</>;
    const link = <a href="/ui/devices">Connect a device</a>;
    return <Head title="No computer is syncing yet." says={view.showsUsers ? says : link} />;
  }
  return (
    <>
      <Head
        title={troubled > 0
          ? `${troubled} of ${all} ${troubled === 1 ? "needs" : "need"} attention.`
          : `${all} ${agreeing(length, "is")} set up to sync.`}
        says="Open a computer to see its progress, errors and folders."
      />
      <ComputerTable {...view} />
    </>
  );
}

/** One row for each computer, with those that need attention first. */
export function ComputerTable({ computers, now, showsUsers }: ComputersView) {
  const order = Object.keys(stateLooks);
  const rows = computers.map((computer) => ({ ...computer, state: computerState(computer, now) }));
  // Give "offline", "syncing" and "synced" the same rank, so that a computer's row does not move
  // whenever a sync pass starts or ends.
  const rank = (state: ComputerState) => Math.min(order.indexOf(state), order.indexOf("offline"));
  rows.sort((a, b) =>
    rank(a.state) - rank(b.state) ||
    `${a.user} ${a.report.computer}`.localeCompare(`${b.user} ${b.report.computer}`)
  );
  return (
    <Table
      label="Computers"
      look="table-stack table-computers"
      columns={[
        "Computer",
        ...showsUsers ? ["User"] : [],
        "Folder",
        "Key",
        "Last contact",
        "Problems",
      ]}
    >
      {rows.map(({ id, user, report, keyLabel, seenAt, state }) => (
        <tr>
          <td>
            <span>
              <Glyph {...stateLooks[state]} /> <a href={computerHref(id)}>{report.computer}</a>{" "}
              {stateLooks[state].text}
            </span>
          </td>
          {showsUsers && (
            <td>
              <span class="only-s">user</span> {user ?? "admin token"}
            </td>
          )}
          <td>
            <span class="only-s">syncs</span> {syncedFolderText(report)}
          </td>
          <td>{keyLabel && <span class="only-s">key</span>} {keyLabel}</td>
          <td>
            <span class="only-s">last contact</span> <Ago at={seenAt} now={now} />
          </td>
          <td class="is-wanted tone">{problemsOf(report)}</td>
        </tr>
      ))}
    </Table>
  );
}

/** Describes which of the pool's folders a computer syncs, and in which direction. */
export function syncedFolderText({ folder, details }: SyncReport): string {
  const text = details?.shares ? "home and shared folders" : folder || "an encrypted folder";
  const flow = details && flowText(details);
  return flow === undefined ? text : `${text} (${flow})`;
}

function problemsOf({ failed, isWaiting, details }: SyncReport): string {
  const counts = {
    question: details?.questions.length ?? Number(isWaiting ?? 0),
    error: failed + (details?.failedFolders ?? 0),
    conflict: details?.conflictCount ?? 0,
  };
  return Object.entries(counts).flatMap(([noun, count]) => count > 0 ? counted(count, noun) : [])
    .join(", ");
}
