// Product files that are started or loaded from outside, each with its reason. Every other file
// must be imported by the product.

/** Paths from the root of the checkout. */
export const entryPoints: ReadonlySet<string> = new Set<string>([
  // Started by tasks of deno.json.
  "server/task_main.ts",
  "server/apps/cli/task_main.ts",
  "server/apps/edge/task_main.ts",
  "server/apps/playground/main.ts",
  "server/apps/example/main.ts",
  "server/apps/package/package_main.ts",
  "server/apps/package/client_main.ts",
  "server/apps/package/install_main.ts",
  // Started by the command and by the cluster.
  "server/main.ts",
  "server/apps/cli/main.ts",
  "server/apps/cluster/main.ts",
  "server/apps/gateway/main.ts",
  "server/apps/package/bundle_main.ts",
  "server/apps/service/main.ts",
  "server/apps/cluster/gateway_main.ts",
  // Installed as the command.
  "server/skyring_main.ts",
  // Started by Docker.
  "server/apps/launch/health_main.ts",
  // Loaded by the client library when a program encrypts.
  "web/client/encryption.ts",
  "web/client/hidden_names.ts",
  "web/client/keyring.ts",
  // The module that packages export and nodes serve.
  "web/library/skyring.ts",
  // Bundled for edge runtimes.
  "web/edge/edge.ts",
  // Bundled for browsers.
  "web/dashboard/dashboard.ts",
  "web/dashboard/login.ts",
  "web/dashboard/link.ts",
  "web/dashboard/link_upload.ts",
  "web/tab/page.ts",
  "web/tab/worker.ts",
  "web/tab/cipher.ts",
  "web/tab/decrypt.ts",
  "web/tab/check.ts",
  "web/crowd/crowd.ts",
  "web/offline/offline.ts",
  "web/offline/service_worker.ts",
]);
