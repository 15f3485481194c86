// The ports of the Docker image's default command. They are not in the image's ENV, where they
// would also apply to `gateway`, `edge` and custom `node` commands. Node.js loads this file, too.

import { existsSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { variableValue } from "../../platform/program/typed_values.ts";

type Environment = Readonly<Record<string, string | undefined>>;

/** Replaces the flag `--image-ports` with --port and --p2p-port. */
export function withImagePorts(args: readonly string[], environment: Environment): string[] {
  return args.flatMap((arg) => {
    if (arg !== "--image-ports") return [arg];
    const port = portIn(environment["SKYRING_PORT"]) ?? platformPort(environment) ?? 8_080;
    return [`--port=${port}`, `--p2p-port=${portIn(environment["SKYRING_P2P_PORT"]) ?? 10_090}`];
  });
}

/**
 * Hosting platforms set PORT. But an existing container may have inherited a PORT that is meant for
 * another program, so it applies only to a data folder that was first started with it.
 */
function platformPort(environment: Environment): string | undefined {
  const port = portIn(environment["PORT"]);
  const folder = variableValue(environment["SKYRING_DATA"])?.split("\n")[0];
  if (port === undefined || folder === undefined) return undefined;
  const mark = join(folder, "uses-port-variable");
  if (existsSync(join(folder, "identity"))) return existsSync(mark) ? port : undefined;
  try {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    writeFileSync(mark, "");
  } catch {
    // The node reports an unusable folder, with advice.
  }
  return port;
}

/** Kubernetes sets SKYRING_PORT=tcp://... in all pods beside a service named skyring. */
function portIn(value: string | undefined): string | undefined {
  return value?.startsWith("tcp://") ? undefined : variableValue(value);
}
