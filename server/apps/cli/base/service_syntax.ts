// The flags and modes of `skyring service`. It is a separate program (server/apps/service/), but
// the command line completes its words too.

import type { CommandSyntax, ModeSyntax } from "../../../command/modes.ts";
import { folderActions } from "../../../../shared/team/computers/sync_settings.ts";

/** A service refuses these flags, since most confirm a loss that a person must check each time. */
export const onceOnlyFlags: readonly string[] = [
  ...folderActions,
  "new-key",
  "renew",
  "new-pool",
  "force",
  "once",
  "after-undo",
  "unexclude",
];

/** The flags of `service` itself. */
export const serviceFlags = {
  "--user": "user service, started at login (default)",
  "--system": "system service, started at boot (default for root)",
  "--run-as USER": "account for a system service (default: the sudo caller)",
  "--service NAME": "custom name starting with skyring, such as skyring-disk2",
  "--keep-secrets": "keeps the secrets of the installed service",
  "--print": "only prints the service files, without secrets",
  "--json": "prints JSON, for scripts",
};
const scopeFlags = ["--user | [--system] [--run-as]"];
const installFlags = ["--service", "--keep-secrets", "--print", ...scopeFlags];

/** A mode of `service`. */
export interface ServiceMode extends ModeSyntax {
  readonly action:
    | "install"
    | "status"
    | "restart"
    | "remove"
    | "removeSync"
    | "removeBackup"
    | "removeWatch";
  /** The command that the service runs, whose flags the mode also takes. */
  readonly installs?: "node" | "sync" | "backup" | "watch";
}

/** The modes of `service`. Flags of the command that it runs count as operands here. */
export const serviceSyntax: CommandSyntax<ServiceMode> = {
  name: "service",
  flags: serviceFlags,
  modes: ([
    {
      selector: "install [node]",
      operands: "[NODE_FLAG...]",
      flags: installFlags,
      installs: "node",
      action: "install",
    },
    {
      selector: "install sync",
      operands: "DIR [FOLDER] [SYNC_FLAG...]",
      installs: "sync",
      flags: installFlags,
      action: "install",
    },
    {
      selector: "install backup",
      operands: "TARGET [BACKUP_FLAG...]",
      installs: "backup",
      flags: installFlags,
      action: "install",
    },
    {
      selector: "install watch",
      operands: "FOLDER [WATCH_FLAG...]",
      installs: "watch",
      flags: installFlags,
      action: "install",
    },
    { selector: "status", flags: ["--user | --system"], action: "status" },
    { selector: "restart", operands: "NAME", flags: scopeFlags, action: "restart" },
    { selector: "remove", operands: "[NAME]", flags: scopeFlags, action: "remove" },
    { selector: "remove --service", flags: scopeFlags, action: "remove" },
    { selector: "remove sync", operands: "DIR", flags: scopeFlags, action: "removeSync" },
    { selector: "remove backup", operands: "TARGET", flags: scopeFlags, action: "removeBackup" },
    { selector: "remove watch", operands: "FOLDER", flags: scopeFlags, action: "removeWatch" },
  ] as const).map((mode) => ({ ...mode, globalFlags: ["json"] })),
};
