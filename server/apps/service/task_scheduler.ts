// Services as tasks of the Windows task scheduler, from logon or from boot. A task has no variables
// and no log, and is not started again after an error. So it runs a batch file that does all three.
// Source: Task Scheduler Schema, https://learn.microsoft.com/windows/win32/taskschd/

import { existsSync } from "node:fs";
import { join } from "node:path";
import { removeIfThere } from "../../platform/disk/durable_file.ts";
import { readTextFile } from "../../platform/disk/text_file.ts";
import { serviceLogVariable } from "../../platform/program/program.ts";
import {
  followFile,
  madeMark,
  restartSeconds,
  type RunProgram,
  type Service,
  type ServiceManager,
  xmlText,
} from "./service_manager.ts";

/** A PowerShell script that prints the process ID and command line of each cmd.exe. */
const listShells = "Get-CimInstance Win32_Process -Filter 'Name=''cmd.exe''' -ErrorAction Stop | " +
  "ForEach-Object { '{0} {1}' -f $_.ProcessId, $_.CommandLine }";
const killsMax = 3;

/** `folder` lies in the user's profile, which others cannot read. `logs` must exist. */
export function taskScheduler({ isSystem, folder, logs, run }: {
  readonly isSystem: boolean;
  readonly folder: string;
  readonly logs: string;
  readonly run: RunProgram;
}): ServiceManager {
  const pathOf = (name: string, ending: string) => join(folder, name + ending);
  const logOf = (name: string) => join(logs, `${name}.log`);
  // The batch file makes it while it waits after an error, and the task then counts as running.
  const markOf = (name: string) => pathOf(name, ".failing");
  const schtasks = (verb: string, name: string, ...more: string[]) =>
    run("schtasks", [verb, "/TN", name, ...more]);
  // /End fails for a task that does not exist or does not run.
  const end = (name: string) =>
    killBatch(name, run).finally(() => schtasks("/End", name).catch(() => undefined));
  return {
    folder,
    ending: ".xml",
    filesOf: (service) => [{
      path: pathOf(service.name, ".xml"),
      text: taskOf(service, { isSystem, folder }),
      isPrivate: false,
      isUtf16: true,
    }, {
      path: pathOf(service.name, ".cmd"),
      text: batchOf(service, { log: logOf(service.name), mark: markOf(service.name) }),
      isPrivate: true,
    }],
    otherPaths: (name) => [pathOf(name, ".cmd"), markOf(name)],
    variablesOf: (name) => variablesIn(readTextFile(pathOf(name, ".cmd")) ?? ""),
    start: async (name) => {
      await end(name);
      await removeIfThere(markOf(name));
      await schtasks("/Create", name, "/XML", pathOf(name, ".xml"), "/F");
      await schtasks("/Run", name);
    },
    stop: (name) => end(name).finally(() => schtasks("/Delete", name, "/F")),
    stateOf: async (name) => {
      // schtasks answers in the language of the system.
      const script = `(Get-ScheduledTask -TaskName '${name}' -ErrorAction Ignore).State`;
      const state = await run("powershell", ["-NoProfile", "-Command", `${script}; exit 0`]);
      if (state.trim() !== "Running") return "stopped";
      return existsSync(markOf(name)) ? "failing" : "running";
    },
    logOf,
    followLog: (name) => followFile(logOf(name)),
    runsWhen: isSystem ? "from boot" : "while you are logged in",
  };
}

/**
 * Kills every run of a service's batch file, with its child processes. `schtasks /End` would kill
 * only conhost.exe. @throws if one keeps running
 */
async function killBatch(name: string, run: RunProgram): Promise<void> {
  const ending = ` ${shellArguments(name)}`.toLowerCase();
  for (let kills = 0;; kills++) {
    const pids = (await run("powershell", ["-NoProfile", "-Command", listShells])).split("\n")
      .filter((line) => line.trimEnd().toLowerCase().endsWith(ending))
      .flatMap((line) => /^\d+/.exec(line)?.[0] ?? []);
    if (pids.length === 0) return;
    if (kills === killsMax) throw new Error(`process ${pids[0]} cannot be stopped`);
    // taskkill also fails if a process has just exited, so the next listing decides.
    await run("taskkill", ["/T", "/F", ...pids.flatMap((pid) => ["/PID", pid])])
      .catch(() => undefined);
  }
}

/** These arguments also identify the processes that earlier releases have started. */
function shellArguments(name: string): string {
  return `/d /c .\\${name}.cmd`;
}

function taskOf(
  { name, user }: Service,
  { isSystem, folder }: { readonly isSystem: boolean; readonly folder: string },
): string {
  const userId = `<UserId>${xmlText(user)}</UserId>`;
  // S4U runs as the user without a logon and without a stored password. By default a task ends
  // after three days or on battery, and has a low priority for the disk.
  return `<?xml version="1.0" encoding="UTF-16"?>
<Task version="1.2" xmlns="http://schemas.microsoft.com/windows/2004/02/mit/task">
  <RegistrationInfo><Description>${madeMark}</Description></RegistrationInfo>
  <Triggers>${isSystem ? "<BootTrigger/>" : `<LogonTrigger>${userId}</LogonTrigger>`}</Triggers>
  <Principals>
    <Principal id="Author">
      ${userId}
      <LogonType>${isSystem ? "S4U" : "InteractiveToken"}</LogonType>
    </Principal>
  </Principals>
  <Settings>
    <MultipleInstancesPolicy>IgnoreNew</MultipleInstancesPolicy>
    <DisallowStartIfOnBatteries>false</DisallowStartIfOnBatteries>
    <StopIfGoingOnBatteries>false</StopIfGoingOnBatteries>
    <ExecutionTimeLimit>PT0S</ExecutionTimeLimit>
    <Priority>5</Priority>
  </Settings>
  <Actions Context="Author">
    <Exec>
      <Command>conhost.exe</Command>
      <Arguments>--headless cmd.exe ${shellArguments(name)}</Arguments>
      <WorkingDirectory>${xmlText(folder)}</WorkingDirectory>
    </Exec>
  </Actions>
</Task>
`;
}

function batchOf(
  { command, setup, environment, secrets }: Service,
  { log, mark }: { readonly log: string; readonly mark: string },
): string {
  const path = (text: string) => `"${text.replaceAll("%", "%%")}"`;
  const run = ([program = "", ...args]: readonly string[]) =>
    [path(program), ...args.map((text) => literal(argument(text)))].join(" ");
  return [
    "@echo off",
    `rem ${madeMark}. Run that again to change it.`,
    "chcp 65001 >nul",
    "setlocal DisableDelayedExpansion",
    ...Object.entries({ ...environment, ...secrets }).map(([name, text]) =>
      `set ${name}=${literal(text)}`
    ),
    ":again",
    `if exist ${path(mark)} del ${path(mark)}`,
    ...setup === undefined ? [] : [`${run(setup.command)} >>${path(log)} 2>&1`],
    // Skyring writes and rotates the log itself. The other file shows why it could not even start.
    `set ${serviceLogVariable}=${literal(log)}`,
    `${run(command)} >${path(`${log}.start`)} 2>&1`,
    "if %errorlevel% equ 0 exit /b 0",
    `set ${serviceLogVariable}=`,
    `echo failing>${path(mark)}`,
    // `timeout` needs a keyboard.
    `ping -n ${restartSeconds + 1} 127.0.0.1 >nul`,
    "goto again",
    "",
  ].join("\r\n");
}

function variablesIn(batch: string): Record<string, string> {
  const lines = [...batch.matchAll(/^set (\w+)=(.*)$/gm)];
  return Object.fromEntries(
    lines.map(([, name, text = ""]) => [name, text.replace(/\^(.)|%(%)/g, "$1$2")]),
  );
}

/** One argument by the rules of the C runtime: backslashes count only before a quote. */
function argument(text: string): string {
  if (/^[^\s"]+$/.test(text)) return text;
  return `"${text.replace(/(\\*)("|$)/g, (_, run, quote) => run + run + (quote && '\\"'))}"`;
}

/** A text in which cmd.exe finds nothing to act on. */
function literal(text: string): string {
  return text.replace(/[\^"&|<>()]/g, "^$&").replaceAll("%", "%%");
}
