// How to start a node that does not run. Another node can do that only during a failure drill.

import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { Command } from "../../base/picture.tsx";
import { Crumbs, Head, Page, type PageProps } from "../../base/frame.tsx";
import { buttonForm, Form, FormNotice } from "../../base/form.tsx";
import type { FormSpec } from "../../base/form_spec.ts";
import type { NodeStart } from "../../../../shared/cluster/membership/node_report.ts";

/** The page's address. */
export const startPath = "/ui/node/start";

/** Ends a failure drill. */
export const startForm = {
  action: "/ui/forms/nodes/start",
  subject: ["node"],
  fields: {},
} as const satisfies FormSpec;

interface StartView {
  readonly node: NodeSnapshot;
  /** What the node last reported, if this node has heard from it. */
  readonly start?: NodeStart | undefined;
  /** Whether it is waiting in a failure drill. */
  readonly isWaiting?: boolean;
  /** Whether it was killed so recently that it may not be waiting yet. */
  readonly isJustKilled?: boolean;
}

/** The page for one node. */
export function startHref(id: string): string {
  return `${startPath}?node=${id}`;
}

/** A page of its own, because a node that the pool has removed has no other. */
export function StartPage({ view, frame }: PageProps<StartView>) {
  const { node } = view;
  const title = `Start ${node.name}`;
  return (
    <Page view={frame} title={title} page="nodes" look="order">
      <Head above={<Crumbs href="/ui/nodes" group="Nodes" here={node.name} />} title={title} />
      <FormNotice frame={frame} />
      {frame.forms.sent?.action !== startForm.action && (
        // A node that was just killed waits for a start only some seconds later.
        <div
          id="start"
          class="block-end"
          hx-get={startHref(node.id)}
          hx-trigger="every 3s"
          hx-select="#ways"
          hx-swap="innerMorph"
        >
          <div id="ways">
            <Ways {...view} />
          </div>
        </div>
      )}
      <a class="btn" href="/ui/nodes">Back to Nodes</a>
    </Page>
  );
}

function Ways({ node, start, isWaiting, isJustKilled }: StartView) {
  // A killed node counts as alive until it has missed some probes.
  if (node.state === "alive" && !isJustKilled) return <p>{node.name} is online.</p>;
  const rejoins = "It rejoins with its existing data and fetches what it missed.";
  if (isWaiting) {
    return (
      <Form {...buttonForm(startForm, { node: node.id })} look="">
        <p class="block-end">{node.name} is waiting in a failure drill. {rejoins}</p>
        <button type="submit" class="btn btn-main">Start {node.name}</button>
      </Form>
    );
  }
  if (isJustKilled) return <p role="status">Checking whether this page can start {node.name}…</p>;
  const host = /^https?:\/\/(\[.*?\]|[^:/]+)/.exec(node.http ?? "")?.[1];
  const isNamed = host !== undefined && !/^(127\.|localhost$|\[::1\])/.test(host);
  return (
    <>
      <p class="block-end">
        Start {node.name} on its machine{isNamed ? `, ${host}` : ""}. {rejoins}
      </p>
      <p class="caption">{instructionOf(start)}</p>
      {start?.command !== undefined && <Command text={start.command} />}
      {start?.command?.includes(":?}") && (
        <p class="caption block-s">
          Secrets are not shown, so first set the variables that it names.
        </p>
      )}
    </>
  );
}

function instructionOf(start: NodeStart | undefined): string {
  const sameFolder = "with --data set to its data folder. Otherwise another node may start.";
  switch (start?.kind) {
    case "terminal":
      if (start.command === undefined) return `Run its usual command, ${sameFolder}`;
      return start.isShared
        ? "This command starts all disks of that machine, so first stop it if it still runs:"
        : "Run this command in Skyring's folder:";
    case "service":
      return `Restart its service${start.command === undefined ? "." : ":"}`;
    case "container":
      return "Restart its container.";
    case "cluster":
      return "It belongs to a cluster. Press Start on the Nodes page at the cluster's own " +
        "address, or start the cluster again.";
    case undefined:
      return `Restart its service or container, or run its usual command ${sameFolder}`;
  }
}
