// The page that a gateway shows by itself while no node can serve the dashboard.

import { ActionButton } from "../../base/form.tsx";
import { LoneBox } from "../../base/lone_page.tsx";
import { Refusal } from "../../base/picture.tsx";
import type { ClusterProcess } from "../../base/pool_view.ts";
import { capital } from "../../base/words.ts";
import { clusterForm, ordersByState } from "./cluster.tsx";

export interface NoNodeView {
  /** Whether the gateway belongs to a cluster, whose processes the admin token can start. */
  readonly isCluster: boolean;
  /** Null unless the visitor may start them. */
  readonly processes: readonly ClusterProcess[] | null;
  /** Why the last command was refused. */
  readonly refusal: string | null;
}

const stateWords: Readonly<Record<ClusterProcess["state"], string>> = {
  running: "is running, but is not ready yet",
  paused: "is paused",
  waiting: "has exited, and will restart shortly",
  ended: "is stopped",
};

/** The whole document. */
export function NoNodePage({ isCluster, processes, refusal }: NoNodeView) {
  return (
    <LoneBox title="Unavailable" heading="The pool is unavailable.">
      <p id="no-node">
        This gateway cannot reach a node that is ready. The page continues as soon as it can.
      </p>
      <Refusal text={refusal} />
      {processes === null
        ? (
          <p class="soft">
            {isCluster
              ? "An admin can start a node here, after logging in with the admin token."
              : "An admin must start the nodes on their machines, or check the network."}
          </p>
        )
        : <Processes processes={processes} />}
      {processes !== null && processes.length > 1 && (
        <p class="soft">Until most nodes run, you may have to log in again.</p>
      )}
    </LoneBox>
  );
}

function Processes({ processes }: { readonly processes: readonly ClusterProcess[] }) {
  if (processes.length === 0) {
    return <ActionButton spec={clusterForm("add")} given={{ node: "" }}>Add a node</ActionButton>;
  }
  return (
    <ul class="processes">
      {processes.map(({ name, state }) => (
        <li>
          <b>{name}</b>
          <span class="soft">{stateWords[state]}</span>
          {ordersByState[state].filter((order) => order === "start" || order === "resume").map((
            order,
          ) => (
            <ActionButton spec={clusterForm(order)} given={{ node: name }} look="btn btn-main">
              {capital(order)} {name}
            </ActionButton>
          ))}
        </li>
      ))}
    </ul>
  );
}
