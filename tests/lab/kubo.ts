// Sets Kubo up so that it contacts nobody by itself.

/** The environment of `ipfs`, with its repository in this folder. */
export function kuboVariables(folder: string): Record<string, string> {
  return { IPFS_PATH: folder, IPFS_TELEMETRY: "off" };
}

/** A shell command that creates the repository. The profile `test` has no bootstrap peers. */
export const kuboSetup: string = [
  "ipfs init --profile test,unixfs-v1-2025",
  "ipfs config --json AutoConf.Enabled false",
  "ipfs config --json AutoTLS.Enabled false",
  "ipfs config --json Provide.Enabled false",
  "ipfs config Routing.Type none",
].join(" && ");
