// How to start a node that does not run. No other node can do it: it has to happen on its machine.

import type { NodeSnapshot } from "../../../shared/cluster/membership/status.ts";
import { Command, Section } from "../base/picture.tsx";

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

/** The section on the node's page. */
export function StartHelp({ node }: { readonly node: NodeSnapshot }) {
  const host = /^https?:\/\/(\[.*?\]|[^:/]+)/.exec(node.http ?? "")?.[1];
  const isNamed = host !== undefined && !/^(127\.|localhost$|\[::1\])/.test(host);
  return (
    <Section id="start" title="Start it again">
      <p class="block-end">
        Start {node.name}{" "}
        on its machine{isNamed ? `, ${host}` : ""}. It rejoins with its existing data and fetches
        what it missed. After a failure drill with a time limit, it starts by itself.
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
