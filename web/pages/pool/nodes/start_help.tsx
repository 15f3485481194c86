// How to start a node that does not run. Another node can do that only during a failure drill.

import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { Command, Section } from "../../base/picture.tsx";
import { Hidden } from "../../base/fields.tsx";
import { Crumbs, Head, Page, type PageProps } from "../../base/frame.tsx";
import { type FormOutcome, Outcome } from "../../base/outcome.tsx";

/** The page, and the target of its form. */
export const startPath = "/ui/node/start";

const ways = [
  [
    "If the node ran in a terminal, use the same flags as before, such as --data:",
    "deno task node",
  ],
  [
    "If the node is a service (for a system service, use sudo and omit --user):",
    "systemctl --user start skyring",
  ],
  ["If the node is a container, restart it by name:", "docker restart NAME"],
] as const;

/** A page of its own, because a node that the pool has removed has no other. */
export function StartPage(
  { view: { node, outcome }, frame }: PageProps<
    { readonly node: NodeSnapshot; readonly outcome: FormOutcome }
  >,
) {
  const title = `Start ${node.name}`;
  return (
    <Page view={frame} title={title} page="nodes" look="order">
      <Head above={<Crumbs href="/ui/nodes" group="Nodes" here={node.name} />} title={title} />
      <Outcome {...outcome} />
      {outcome.told === null
        ? <StartHelp node={node} />
        : <a class="btn" href="/ui/nodes">Back to Nodes</a>}
    </Page>
  );
}

/** The section on the node's page. */
export function StartHelp({ node }: { readonly node: NodeSnapshot }) {
  const host = /^https?:\/\/(\[.*?\]|[^:/]+)/.exec(node.http ?? "")?.[1];
  const mayBeKilled = node.state !== "left";
  const isNamed = host !== undefined && !/^(127\.|localhost$|\[::1\])/.test(host);
  return (
    <Section id="start" title="Start it again">
      {mayBeKilled && (
        <form method="post" action={startPath} class="block-end">
          <Hidden node={node.id} />
          <p class="block-end">
            If you killed it for a limited time or in a container, you can end the failure drill
            now.
          </p>
          <button type="submit" class="btn btn-main">Start {node.name}</button>
        </form>
      )}
      <p class="block-end">
        {mayBeKilled ? "Otherwise, start" : "Start"} {node.name}{" "}
        on its machine{isNamed ? `, ${host}` : ""}. It rejoins with its existing data and fetches
        what it missed.
      </p>
      <div class="starts">
        {ways.map(([when, command]) => (
          <div>
            <p class="caption">{when}</p>
            <Command text={command} />
          </div>
        ))}
      </div>
    </Section>
  );
}
