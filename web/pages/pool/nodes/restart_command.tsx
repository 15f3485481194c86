// The command that restarts a machine's nodes with changed flags, and how to apply it.

import type { StartCommand } from "../../../../shared/upkeep/admin/node_calls.ts";
import { Command } from "../../base/picture.tsx";
import { listed } from "../../base/words.ts";

/** The sentence that introduces the command, by how the node was started. */
export const restartSteps: Readonly<Record<StartCommand["kind"], string>> = {
  terminal: "Stop the node, and from now on start it with this command:",
  service: "This command updates the node's service and restarts it:",
  "older service": "This node seems to run as a service, which the command updates. If you " +
    "installed it with sudo, --run-as or --service, add those again. If it runs in a terminal, " +
    'replace "service install --keep-secrets" with "node", and give it its secrets as before:',
  container: "Recreate the container with its current volumes and variables, and this command " +
    "after the image's name:",
};

/** The command, and the variables that it needs. */
export function RestartCommand({ command, variables }: StartCommand) {
  return (
    <>
      <Command text={command} />
      {variables.length > 0 && (
        <p>
          First set {listed(variables)}{" "}
          in the environment to what the node uses now. This page does not show secrets.
        </p>
      )}
    </>
  );
}
