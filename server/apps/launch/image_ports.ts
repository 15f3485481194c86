// The ports of the Docker image's default command. They are not in the image's ENV, where they
// would also apply to `gateway`, `edge` and custom `node` commands. Node.js loads this file, too.

import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { variableValue } from "../../platform/program/typed_values.ts";

type Environment = Readonly<Record<string, string | undefined>>;

const portVariables = ["SKYRING_PORT", "PORT", "SKYRING_P2P_PORT"];

/** Replaces the flag `--image-ports` with --port and --p2p-port. */
export function withImagePorts(
  args: readonly string[],
  { environment, warn }: {
    readonly environment: Environment;
    readonly warn: (line: string) => void;
  },
): string[] {
  if (!args.includes("--image-ports")) return [...args];
  const given = portVariables.filter((name) => portIn(environment[name]) !== undefined);
  const folder = variableValue(environment["SKYRING_DATA"])?.split("\n")[0];
  const applies = folder !== undefined && adoptVariables(folder, { areSet: given.length > 0 });
  if (!applies && given.length > 0) {
    warn(
      `ignoring ${given.join(" and ")}, as earlier images did. For other ports, give the ` +
        "container the command `node --port=N --p2p-port=N`",
    );
  }
  const read = (name: string) => applies ? portIn(environment[name]) : undefined;
  const flags = [
    `--port=${read("SKYRING_PORT") ?? read("PORT") ?? 8_080}`,
    `--p2p-port=${read("SKYRING_P2P_PORT") ?? 10_090}`,
  ];
  return args.flatMap((arg) => arg === "--image-ports" ? flags : [arg]);
}

/**
 * Images before 0.9.0 ignored the variables, so an upgraded container may have them and still
 * publish port 8080. They apply once its data folder has been started empty, or without them.
 */
function adoptVariables(folder: string, { areSet }: { readonly areSet: boolean }): boolean {
  const mark = join(folder, "uses-port-variables");
  if (existsSync(mark)) return true;
  if (areSet && existsSync(join(folder, "identity"))) return false;
  try {
    if (areSet) mkdirSync(folder, { recursive: true, mode: 0o700 });
    writeFileSync(mark, "");
  } catch {
    // The node creates a missing folder, and reports an unusable one.
  }
  return true;
}

/** Kubernetes sets SKYRING_PORT=tcp://... in all pods beside a service named skyring. */
function portIn(value: string | undefined): string | undefined {
  return value?.startsWith("tcp://") ? undefined : variableValue(value);
}
