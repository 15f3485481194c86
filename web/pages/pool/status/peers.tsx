// The connections of this node: the peers, how and since when they are connected, and the traffic.

import { formatRate, formatSize } from "../../../../shared/base/units.ts";
import { Ago, Glyph, Section } from "../../base/picture.tsx";
import type { PeerRow, PoolView } from "../../base/pool_view.ts";
import { Table } from "../../base/table.tsx";
import { counted, roundTrip } from "../../base/words.ts";

export interface PeersView {
  readonly pool: PoolView;
  readonly peers: readonly PeerRow[];
}

/** Most rows shown; the page gives only the number of others. */
const rowsMax = 200;

/** The section with the connections. */
export function Peers({ view }: { readonly view: PeersView }) {
  const { pool, peers } = view;
  if (peers.length === 0) {
    return (
      <Section id="peers" title="Peers" small="no connections" look="">
        <p class="soft">
          {pool.nodes.length > 1
            ? "This node is trying to reach the others."
            : "No peers are connected. They appear here as soon as they connect."}
        </p>
      </Section>
    );
  }
  const are = (role: string) => peers.filter((peer) => peer.role === role).length;
  const [tabs, strangers] = [are("tab"), are("stranger")];
  const others = [
    ...(tabs === 0 ? [] : [`${counted(tabs, "connection", "is")} to browser peers`]),
    ...(strangers === 0
      ? []
      : [`${counted(strangers, "connection", "is")} to peers outside the pool`]),
  ];
  return (
    <Section id="peers" title="Peers" small={counted(peers.length, "connection")} look="">
      <p class="soft block-end">
        {others.length === 0
          ? "All connections are to nodes of this pool."
          : `${others.join("; ")}.`}
      </p>
      <Table
        label="Connections"
        look="table-stack table-peers"
        columns={[
          "Peer",
          "Connection",
          ["Round trip", "num"],
          ["Download", "num"],
          ["Upload", "num"],
          ["Total", "num hide-s"],
          ["For", "num hide-s"],
        ]}
      >
        {peers.slice(0, rowsMax).map((peer) => <Row peer={peer} pool={pool} />)}
      </Table>
      {peers.length > rowsMax && (
        <p class="caption">and {counted(peers.length - rowsMax, "more connection")}</p>
      )}
    </Section>
  );
}

function Row({ peer, pool }: { readonly peer: PeerRow; readonly pool: PoolView }) {
  const name = pool.nodes.find((node) => node.id === peer.id)?.name;
  const relay = pool.nodes.find((node) => node.id === peer.via)?.name;
  const rates = pool.traffic.peers.get(peer.id);
  return (
    <tr>
      <td>
        {peer.role === "tab" && <Glyph sign="tab" tone="tab" />}{" "}
        <span title={peer.id}>
          {name ?? (peer.role === "tab" ? "Browser peer" : "Peer outside the pool")}
        </span>
      </td>
      <td class="soft wayof">
        {peer.direction === "inbound" ? "it connected over" : "this node connected over"}{" "}
        {relay === undefined
          ? <code title={peer.address}>{wayOf(peer.address)}</code>
          : `the relay ${relay}`}
      </td>
      <td class="num">{roundTrip(peer.roundTripMs ?? null)}</td>
      <td class="num">
        <span class="only-s">download</span> {formatRate(rates?.taken ?? 0)}
      </td>
      <td class="num">
        <span class="only-s">upload</span> {formatRate(rates?.given ?? 0)}
      </td>
      <td class="num hide-s">
        {formatSize(peer.bytesIn)} in, {formatSize(peer.bytesOut)} out
      </td>
      <td class="num hide-s">
        <Ago at={peer.since} now={pool.now} suffix="" />
      </td>
    </tr>
  );
}

/** The address without peer IDs: `/ip4/127.0.0.1/tcp/7001`. */
function wayOf(address: string): string {
  return address.replace(/\/p2p\/[^/]+/g, "");
}
