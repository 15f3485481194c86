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
  "../../../web/client/encryption.ts",
  "../../../web/client/hidden_names.ts",
  "../../../web/client/keyring.ts",
];
