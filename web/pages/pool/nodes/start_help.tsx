// How to start a node that does not run. Another node can do that only during a failure drill.

import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { Command, Section } from "../../base/picture.tsx";
import { Crumbs, Head, Page, type PageProps } from "../../base/frame.tsx";
import { buttonForm, Form, FormNotice } from "../../base/form.tsx";
import type { FormSpec } from "../../base/form_spec.ts";

/** The page's address. */
export const startPath = "/ui/node/start";

/** Ends a failure drill. */
export const startForm = {
  action: "/ui/forms/nodes/start",
  subject: ["node"],
  fields: {},
} as const satisfies FormSpec;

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
export function StartPage({ view: node, frame }: PageProps<NodeSnapshot>) {
  const title = `Start ${node.name}`;
  return (
    <Page view={frame} title={title} page="nodes" look="order">
      <Head above={<Crumbs href="/ui/nodes" group="Nodes" here={node.name} />} title={title} />
      <FormNotice frame={frame} />
      {frame.forms.sent?.action !== startForm.action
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
        <Form {...buttonForm(startForm, { node: node.id })} look="block-end">
          <p class="block-end">
            If you killed it for a limited time or in a container, you can end the failure drill
            now.
          </p>
          <button type="submit" class="btn btn-main">Start {node.name}</button>
        </Form>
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
