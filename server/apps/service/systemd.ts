// Services of systemd, for one user or for the system.
// Source: systemd.service(5), systemd.exec(5), systemd.syntax(7)

import { join } from "node:path";
import { utf8Of } from "../../../shared/base/bytes.ts";
import { readTextFile } from "../../platform/disk/text_file.ts";
import {
  madeMark,
  openFilesMax,
  pathOfSetup,
  restartSeconds,
  type RunProgram,
  type Service,
  type ServiceManager,
  type Setup,
  stopSeconds,
} from "./service_manager.ts";

/** A small machine needs minutes to build the command. */
const setupSeconds = 1_800;

/** `configFolder` is /etc, or the user's ~/.config. */
export function systemd({ isSystem, configFolder, run }: {
  readonly isSystem: boolean;
  readonly configFolder: string;
  readonly run: RunProgram;
}): ServiceManager {
  const scope = isSystem ? [] : ["--user"];
  const systemctl = (...args: string[]) => run("systemctl", [...scope, ...args]);
  const folder = join(configFolder, "systemd", isSystem ? "system" : "user");
  const secretsPath = (name: string) => join(configFolder, "skyring", `${name}.env`);
  return {
    folder,
    ending: ".service",
    filesOf: (service) => [
      {
        path: join(folder, `${service.name}.service`),
        text: unitOf(service, { isSystem, secretsPath: secretsPath(service.name) }),
        isPrivate: false,
      },
      { path: secretsPath(service.name), text: secretsOf(service), isPrivate: true },
    ],
    otherPaths: (name) => [secretsPath(name)],
    variablesOf: (name) => variablesIn(readTextFile(secretsPath(name)) ?? ""),
    // Containers and WSL often have systemctl, but no systemd that answers it.
    assertAvailable: async () => void await systemctl("show", "--property=Version"),
    start: async (name) => {
      await systemctl("daemon-reload");
      await systemctl("enable", `${name}.service`);
      await systemctl("restart", `${name}.service`);
    },
    stop: async (name) => void await systemctl("disable", "--now", `${name}.service`),
    forget: async () => void await systemctl("daemon-reload"),
    stateOf: async (name) => {
      const state = await systemctl("show", "--property=SubState", "--value", `${name}.service`);
      if (/^(?:failed|auto-restart)/.test(state)) return "failing";
      return /^(?:running|start)/.test(state) ? "running" : "stopped";
    },
    // The journal loses a user's unit for the last lines of a process, which say why it ended.
    logOf: (name) => `journalctl ${isSystem ? "--unit" : "--user --identifier"} ${name}`,
    followLog: (name) => {
      const since = `--since=@${(Date.now() / 1_000).toFixed(3)}`;
      const lines = [`--identifier=${name}`, since, "--output=cat", "--quiet"];
      return () => run("journalctl", [...scope, ...lines]).catch(() => "");
    },
    runsWhen: isSystem
      ? "from boot"
      : "while you are logged in; from boot if you run `loginctl enable-linger`",
  };
}

function unitOf(
  service: Service,
  { isSystem, secretsPath }: { readonly isSystem: boolean; readonly secretsPath: string },
): string {
  const { kind, folders, home, mountPoints, setup, cache } = service;
  const places = [...folders, ...service.innerPaths];
  // One disk that has failed must not keep the nodes of the others from starting.
  const isSingle = folders.length === 1;
  const needed = [...new Set([home, ...isSingle ? places : []])];
  const awaited = ["network-online.target", ...mountPoints.map(mountUnitOf)];
  const writable = [...needed, ...isSingle ? [] : places.map((path) => `-${path}`)];
  if (service.backupFolder !== undefined) writable.push(`-${service.backupFolder}`);
  const shown = (folders.join(", ") || service.folder).replaceAll("%", "%%").replaceAll("\\", "/");
  const environment = { ...service.environment, ...isSystem && cache && { DENO_DIR: cache } };
  // "+" runs a command as root, and outside the sandbox.
  const outside = isSystem ? "+" : "";
  // Even so, each writable path is a mount point for it. So it asks for the mounts of process 1.
  const findMount = ["findmnt", ...isSystem ? ["--task=1"] : [], "--noheadings", "--mountpoint"];
  return [
    `# ${madeMark}. Run that again to change it.`,
    "[Unit]",
    `Description=Skyring ${kind} in ${shown}`,
    // The systemd of a user can wait neither for the network nor for a disk. No disk is required,
    // because systemd never tries a service again whose requirement has failed.
    ...isSystem
      ? [`Wants=${awaited.join(" ")}`, `After=${awaited.join(" ")} remote-fs.target`]
      : [],
    "StartLimitIntervalSec=0",
    "",
    "[Service]",
    ...isSystem ? [`User=${service.user}`] : [],
    ...Object.entries(environment).map(([name, text]) => `Environment=${word(`${name}=${text}`)}`),
    `EnvironmentFile=${secretsPath.replaceAll("%", "%%")}`,
    ...(isSingle ? mountPoints : []).map((path) =>
      `ExecStartPre=${outside}${lineOf([...findMount, path])}`
    ),
    ...setup === undefined ? [] : [
      `ExecStartPre=-${outside}${lineOf(setupCommand(setup, isSystem))}`,
      `TimeoutStartSec=${setupSeconds}`,
    ],
    `ExecStart=${lineOf(service.command)}`,
    `SyslogIdentifier=${service.name}`,
    // `skyring stop` and `skyring leave` end a node with 0, and it stays off.
    "Restart=on-failure",
    `RestartSec=${restartSeconds}`,
    // The launcher passes the signal on.
    "KillMode=mixed",
    `TimeoutStopSec=${stopSeconds}`,
    // A verb that is told to stop ends as after Ctrl-C.
    ...kind !== "node" ? ["SuccessExitStatus=130"] : [],
    `LimitNOFILE=${openFilesMax}`,
    "NoNewPrivileges=yes",
    ...isSystem && service.needsLowPorts ? ["AmbientCapabilities=CAP_NET_BIND_SERVICE"] : [],
    // Only its user knows where the program of a watch writes.
    ...isSystem && kind !== "watch"
      ? sandboxOf([...writable, ...cache === undefined ? [] : [`-${cache}`]])
      : [],
    "",
    "[Install]",
    `WantedBy=${isSystem ? "multi-user" : "default"}.target`,
    "",
  ].join("\n");
}

/** A service of the system may not write to the package, so its owner runs the setup. */
function setupCommand(setup: Setup, isSystem: boolean): string[] {
  const { uid, gid, homeFolder } = setup.owner;
  const asOwner = ["setpriv", `--reuid=${uid}`, `--regid=${gid}`, "--init-groups"];
  const variables = ["--unset=DENO_DIR", `HOME=${homeFolder}`, `PATH=${pathOfSetup(setup)}`];
  // Services that start together must not build in one folder at once.
  const alone = ["flock", setup.command[1] ?? ""];
  return [...isSystem ? asOwner : [], "env", ...variables, ...alone, ...setup.command];
}

function lineOf([program = "", ...args]: readonly string[]): string {
  return [word(program), ...args.map((text) => word(text).replaceAll("$", () => "$$"))].join(" ");
}

/** Only these paths can be written, and the temporary folders, where SQLite sorts large tables. */
function sandboxOf(paths: readonly string[]): string[] {
  const writable = `ReadWritePaths=${paths.map(word).join(" ")} /tmp -/var/tmp`;
  return ["ProtectSystem=strict", "ProtectHome=read-only", writable];
}

/** The unit that mounts a path. Source: systemd.unit(5), "String Escaping" */
function mountUnitOf(path: string): string {
  const escaped = (text: string) =>
    [...utf8Of(text)].map((byte) => `\\x${byte.toString(16).padStart(2, "0")}`).join("");
  return `${path.slice(1).replace(/^\.|[^\w:./]/gu, escaped).replaceAll("/", "-")}.mount`;
}

function word(text: string): string {
  if (/^[\w/.,:=@+-]+$/.test(text)) return text;
  return `"${text.replace(/["\\]/g, "\\$&").replaceAll("%", "%%")}"`;
}

function secretsOf({ secrets }: Service): string {
  const lines = Object.entries(secrets)
    .map(([name, text]) => `${name}="${text.replace(/["\\`$]/g, "\\$&")}"\n`);
  return `# ${madeMark}.\n${lines.join("")}`;
}

/** Reads what secretsOf() writes, and lines that were added by hand with other or no quotes. */
function variablesIn(text: string): Record<string, string> {
  const lines = text.matchAll(/^[ \t]*(\w+)=[ \t]*(["']?)(.*?)\2[ \t]*$/gm);
  return Object.fromEntries([...lines].map(([, name, quote, value = ""]) => [
    name,
    quote === "'" ? value : value.replace(quote === '"' ? /\\(["\\`$])/g : /\\(.)/g, "$1"),
  ]));
}
