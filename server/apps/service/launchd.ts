// Services of macOS: an agent for one user, or a daemon of the system.
// Source: launchd.plist(5), launchctl(1)

import { join } from "node:path";
import { messageOf } from "../../../shared/base/errors.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { readTextFile } from "../../platform/disk/text_file.ts";
import {
  followFile,
  madeMark,
  openFilesMax,
  pathOfSetup,
  restartSeconds,
  type RunProgram,
  type Service,
  type ServiceManager,
  stopSeconds,
  xmlText,
} from "./service_manager.ts";
import { shellWord } from "../../../shared/base/shell.ts";

const pollMs = 250;
/** launchctl's errors for a user who is logged in only over SSH. */
const missingDomain = /\b125: |Could not find domain/;

/** `library` is /Library, or the user's ~/Library. `logs` must exist before a service starts. */
export function launchd({ isSystem, library, uid, logs, run }: {
  readonly isSystem: boolean;
  readonly library: string;
  readonly uid: number;
  readonly logs: string;
  readonly run: RunProgram;
}): ServiceManager {
  const domain = isSystem ? "system" : `gui/${uid}`;
  const folder = join(library, isSystem ? "LaunchDaemons" : "LaunchAgents");
  const pathOf = (name: string) => join(folder, `${name}.plist`);
  const logOf = (name: string) => join(logs, `${name}.log`);
  // It fails for a service that is not loaded.
  const print = (name: string) =>
    run("launchctl", ["print", `${domain}/${name}`]).catch(() => undefined);
  const stop = async (name: string) => {
    if (await print(name) === undefined) return;
    await run("launchctl", ["bootout", `${domain}/${name}`]);
    // That returns before the program has ended, and until then the name cannot be loaded again.
    for (let ms = 0; ms <= stopSeconds * 1_000 && await print(name) !== undefined; ms += pollMs) {
      await waitFor(pollMs);
    }
  };
  return {
    folder,
    ending: ".plist",
    filesOf: (service) => [{
      path: pathOf(service.name),
      text: plistOf(service, { isSystem, log: logOf(service.name) }),
      isPrivate: true,
    }],
    otherPaths: () => [],
    variablesOf: (name) => variablesIn(readTextFile(pathOf(name)) ?? ""),
    start: async (name) => {
      await stop(name);
      try {
        await run("launchctl", ["enable", `${domain}/${name}`]);
        await run("launchctl", ["bootstrap", domain, pathOf(name)]);
      } catch (cause) {
        if (isSystem || !missingDomain.test(messageOf(cause))) throw cause;
        const text = `Cannot start ${name}: this user is not logged in at the Mac's desktop. ` +
          "Run the command with sudo to install a system service";
        throw new Error(text, { cause });
      }
    },
    stop,
    stateOf: async (name) => {
      const text = await print(name) ?? "";
      if (/^\s*state = (?:running|xpcproxy)$/m.test(text)) return "running";
      return /^\s*last exit code = [1-9]/m.test(text) ? "failing" : "stopped";
    },
    logOf,
    followLog: (name) => followFile(logOf(name)),
    // Source: Apple's technote TN3179, "Understanding local network privacy"
    caveat: "macOS grants a service its own permissions, so this check from the terminal does " +
      "not show that the service works. Under System Settings > Privacy & Security, give its " +
      "program Full Disk Access if it uses Documents, Desktop or an external disk" +
      (isSystem ? "" : ", and Local Network access if its pool is on other machines") +
      ". Then read the log",
    runsWhen: isSystem ? "from boot" : "while you are logged in",
  };
}

type Value = string | number | boolean | readonly string[] | { readonly [key: string]: Value };

function plistOf(
  service: Service,
  { isSystem, log }: { readonly isSystem: boolean; readonly log: string },
): string {
  const job: Value = {
    Label: service.name,
    ...isSystem ? { UserName: service.user } : {},
    ProgramArguments: commandOf(service),
    EnvironmentVariables: { ...service.environment, ...service.secrets },
    RunAtLoad: true,
    // By default, launchd limits a job's CPU and disk use.
    ...service.kind === "node" ? { ProcessType: "Interactive" } : {},
    KeepAlive: { SuccessfulExit: false },
    ThrottleInterval: restartSeconds,
    ExitTimeOut: stopSeconds,
    // In a daemon, this would also set kern.maxfiles for the whole Mac. Deno raises its own limit.
    ...isSystem ? {} : { SoftResourceLimits: { NumberOfFiles: openFilesMax } },
    StandardOutPath: log,
    StandardErrorPath: log,
  };
  return [
    '<?xml version="1.0" encoding="UTF-8"?>',
    `<!-- ${madeMark}. Run that again to change it. -->`,
    '<plist version="1.0">',
    ...linesOf(job),
    "</plist>",
    "",
  ].join("\n");
}

function variablesIn(plist: string): Record<string, string> {
  const [, list = ""] = /<key>EnvironmentVariables<\/key>(.*?)<\/dict>/s.exec(plist) ?? [];
  const pairs = [...list.matchAll(/<key>(\w+)<\/key>\s*<string>(.*?)<\/string>/g)];
  return Object.fromEntries(pairs.map(([, name, text = ""]) => [
    name,
    text.replaceAll("&lt;", "<").replaceAll("&gt;", ">").replaceAll("&amp;", "&"),
  ]));
}

/** launchd runs one program, so a shell runs the setup first. */
function commandOf({ command, setup }: Service): readonly string[] {
  if (setup === undefined) return command;
  const first = ["/usr/bin/env", `PATH=${pathOfSetup(setup)}`, ...setup.command].map(shellWord);
  return ["/bin/sh", "-c", `${first.join(" ")}; exec "$@"`, "skyring", ...command];
}

function linesOf(value: Value): string[] {
  if (typeof value === "string") return [`<string>${xmlText(value)}</string>`];
  if (typeof value === "number") return [`<integer>${value}</integer>`];
  if (typeof value === "boolean") return [`<${value}/>`];
  const [tag, inner] = Array.isArray(value) ? ["array", value.flatMap(linesOf)] : [
    "dict",
    Object.entries(value).flatMap(([key, item]) => [`<key>${key}</key>`, ...linesOf(item)]),
  ];
  return [`<${tag}>`, ...inner.map((line) => `  ${line}`), `</${tag}>`];
}
