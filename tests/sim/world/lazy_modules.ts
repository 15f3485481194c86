// The modules that the product imports on demand. Loading takes real time, so the simulator loads
// them before it starts. The tidy test keeps this list complete.

export const lazyModules = [
  "@mdit/plugin-alert",
  "@mdit/plugin-footnote",
  "@mdit/plugin-tasklist",
  "@zxcvbn-ts/core",
  "@zxcvbn-ts/language-common",
  "github-slugger",
  "iconv-lite",
  "jschardet",
  "markdown-it",
  "otpauth",
  "../../../shared/api/endpoints/node_endpoints.ts",
  "../../../shared/api/endpoints/policy_endpoints.ts",
  "../../../shared/api/endpoints/undo_endpoints.ts",
  "../../../web/client/encryption.ts",
  "../../../web/client/hidden_names.ts",
  "../../../web/client/keyring.ts",
];
