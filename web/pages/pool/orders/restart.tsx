// The confirmation of a restart, which says whether the pool stays writable meanwhile.

import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { Crumbs, Head, Page, type PageProps } from "../../base/frame.tsx";
import { TextNotice } from "../../base/picture.tsx";
import { agreeing, listed } from "../../base/words.ts";
import { buttonForm, Form, FormNotice } from "../../base/form.tsx";
import type { FormSpec } from "../../base/form_spec.ts";

/** `node` is an ID, or "all". */
export const restartForm = {
  action: "/ui/forms/nodes/restart",
  subject: ["node"],
  fields: {},
} as const satisfies FormSpec;

interface RestartView {
  /** The node to restart; undefined for a rolling restart of all nodes. */
  readonly node: NodeSnapshot | undefined;
  readonly nodes: readonly NodeSnapshot[];
  /**
   * The name of a node whose restart would disconnect other nodes, since it is their only relay.
   */
  readonly relay: string | undefined;
}

/** Asks the admin to confirm the restart of one node, or of all nodes. */
export function RestartPage({ view, frame }: PageProps<RestartView>) {
  const [{ node }, warning] = [view, warningOf(view)];
  return (
    <Page view={frame} title="Restart" page="nodes" look="narrow">
      <Head
        above={<Crumbs href="/ui/nodes" group="Nodes" here="Restart" />}
        title={`Restart ${node?.name ?? "all nodes in turn"}?`}
        says={node
          ? "It closes its connections and its database, and starts again."
          : "Each node restarts only when all the others are ready."}
      />
      <FormNotice frame={frame} />
      <Form {...buttonForm(restartForm, { node: node?.id ?? "all" })} look="stack">
        <TextNotice sign={warning ? "suspect" : "seeding"} tone={warning ? "wanted" : "held"}>
          <b>{warning ?? "The pool stays writable."}</b>{" "}
          Transfers through a node are interrupted while it restarts.
        </TextNotice>
        <p>
          A restart applies the settings saved in the dashboard. To load a new version of Skyring or
          an edited skyring.json, restart the service on the node's machine instead.
        </p>
        <div class="acts">
          <a class="btn" href="/ui/nodes">Cancel</a>
          <button type="submit" class="btn btn-main">
            Restart
          </button>
        </div>
      </Form>
    </Page>
  );
}

function warningOf({ node, nodes, relay }: RestartView): string | undefined {
  const offline = nodes.filter(({ state }) => state !== "alive").map(({ name }) => name);
  if (offline.length > 0) {
    const effect = node ? "writes may pause during the restart" : "a rolling restart cannot start";
    return `${listed(offline)} ${agreeing(offline.length, "is")} offline, so ${effect}.`;
  }
  if (nodes.length < 3) return "With fewer than three nodes, writes pause during a restart.";
  return relay &&
    `Some nodes connect only through ${relay}, so writes may pause while it restarts.`;
}
