// What the serving node is doing: its connections and its background workers.

import { Head, LivePage, type PageProps } from "../../base/frame.tsx";
import { Peers, type PeersView } from "./peers.tsx";
import { Workers, type WorkersView } from "./workers.tsx";

type View = PeersView & WorkersView;

const title = "Peers and workers";

/** The whole page. */
export function PeersAndWorkersPage({ view, frame }: PageProps<View>) {
  return (
    <LivePage view={frame} title={title} page="peers" part="/ui/part/peers">
      <PeersAndWorkersPart view={view} />
    </LivePage>
  );
}

/** The part that a poll replaces. */
export function PeersAndWorkersPart({ view }: { readonly view: View }) {
  return (
    <>
      <Head title={`${title} of ${view.pool.status.name}`} />
      <Peers view={view} />
      <Workers view={view} />
    </>
  );
}
