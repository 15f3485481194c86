// What to do about a problem, as data. Terminals and webhooks show its text, which names commands.
// The dashboard shows links and buttons in the place of the commands that it can run itself.

/** The label and the path of a page of the dashboard. */
export type Link = readonly [label: string, path: string];

/** Words of a remedy that the dashboard shows differently. */
export interface Phrase {
  /** The words for a terminal, with commands between backticks. */
  readonly text: string;
  /** What the dashboard shows instead: `lead`, followed by the link. */
  readonly link?: Link | undefined;
  readonly lead?: string | undefined;
  /** The dashboard omits the words where the problem's buttons follow them. */
  readonly hasButton?: boolean | undefined;
}

/** Sentences, in parts. */
export type Wording = readonly (string | Phrase)[];

/** The steps that resolve a problem, and the page on which to begin. */
export interface Remedy {
  readonly wording: Wording;
  readonly link: Link;
}

/** The pages that resolve problems. */
export const links = {
  accessKeys: ["Review keys…", "/ui/access"],
  addMachine: ["Add a machine…", "/ui/node/add"],
  address: ["Review the pool's address", "/ui/settings#address"],
  backups: ["Review backups…", "/ui/backup"],
  capacities: ["Review capacities", "/ui/nodes"],
  computers: ["Show computers", "/ui/computers"],
  copies: ["Choose copies…", "/ui/policies"],
  files: ["Open files", "/ui/files"],
  freeSpace: ["Free up space…", "/ui/space"],
  heal: ["Heal…", "/ui/maintenance#heal"],
  jobs: ["Show jobs", "/ui/jobs"],
  maintenance: ["Review…", "/ui/maintenance"],
  network: ["Review access…", "/ui/network"],
  nodes: ["Show nodes", "/ui/nodes"],
  quotas: ["Review quotas", "/ui/buckets"],
  records: ["Review…", "/ui/records"],
  revocation: ["Review…", "/ui/revocation"],
  settings: ["Open settings", "/ui/settings"],
  wanted: ["Show wanted blocks", "/ui/wanted"],
} as const satisfies Record<string, Link>;

/** The commands that a page can replace. */
export const tools = {
  collect: tool("collect --force", ["Delete unused blocks", "/ui/maintenance#collect"]),
  emptyTrash: tool("trash --empty", ["Empty the trash", "/ui/trash"]),
  forceForget: tool("forget --force NODE", ["Stop or remove", "/ui/nodes"]),
  forgetBackup: tool("backup --forget TARGET", ["Forget", "/ui/backup"]),
  heal: tool("heal", ["Heal", "/ui/maintenance#heal"]),
  health: tool("health", ["Maintenance", "/ui/maintenance"]),
  invite: tool("invite", ["Add a machine", "/ui/node/add"]),
  policy: tool("policy", ["Storage policies", "/ui/policies"]),
  resize: tool("resize", ["Resize", "/ui/nodes"]),
  workers: tool("workers", ["Workers", "/ui/peers#workers"]),
} as const;

/** A subcommand of `skyring`, and the page that does the same. */
export function tool(command: string, link: Link): Phrase {
  return { text: `\`skyring ${command}\``, link };
}

/** "run COMMAND" in a terminal, and "use PAGE" in the dashboard. */
export function run({ text, link }: Phrase, verb: "run" | "Run" = "run"): Phrase {
  return { text: `${verb} ${text}`, lead: verb === "run" ? "use " : "Use ", link };
}

/** A sentence that only names the command of one of the problem's buttons. */
export function byButton(text: string): Phrase {
  return { text, hasButton: true };
}

/** The last sentence of the remedy for a problem that the owner may accept. */
export const orAccept = byButton(" To keep the pool as it is, run `skyring health --accept`.");

/** The words for a terminal or a webhook. */
export function plainText(wording: string | Wording): string {
  return [wording].flat().map((part) => typeof part === "string" ? part : part.text).join("");
}
