// Installs a service without losing the one that it replaces. The old node may serve the only
// dashboard from which its admin could get a working command.
//
// The command validates the new settings first. It can tell whether a port is free only after the
// old service has stopped, so it restores that service if the new one fails to start.

import { messageOf } from "../../../shared/base/errors.ts";
import { waitFor } from "../../../shared/peer/wait.ts";
import { checkPair } from "../../api/http/served_certificate.ts";
import { holderOf } from "../../platform/disk/folder_lock.ts";
import { readTextFile } from "../../platform/disk/text_file.ts";
import { bindObstacle, lowPortAdvice } from "../../platform/net/sockets/bind_check.ts";
import { tlsOf } from "../launch/process_config.ts";
import { installedIn, requireOwnFiles, writeFiles } from "./service_files.ts";
import type { Service, ServiceFile, ServiceManager } from "./service_manager.ts";
import {
  faultOfLogin,
  faultOfStart,
  type Installation,
  type Start,
  type StartFault,
} from "./service_start.ts";

/** A program that cannot run at all ends within this time. */
const restartCheckMs = 5_000;

/** A running service, as it was before the change. */
interface Previous {
  readonly files: readonly ServiceFile[];
  /** Those folders of the new service in which a node was listening. */
  readonly folders: readonly string[];
}

/** Refuses a service that cannot work. It changes nothing. @throws with the reason */
export async function checkService(installation: Installation): Promise<void> {
  const { service, manager } = installation;
  requireOwnFiles(manager.filesOf(service));
  const obstacle = obstacleOfNode(service) ??
    await (await isRunning(installation) ? faultOfLogin(installation) : otherNodeIn(installation));
  if (obstacle === undefined) return;
  throw new Error(`Cannot install ${service.name}: ${obstacle}. Nothing was changed`);
}

/** Writes and starts a service, and waits until it works. @throws with what runs instead */
export async function applyService(installation: Installation): Promise<void> {
  const { service, manager } = installation;
  const { name } = service;
  const files = manager.filesOf(service);
  const previous = await isRunning(installation) ? await previousOf(service, files) : undefined;
  const fault = await writeAndStart(files, installation).catch((error) => {
    if (previous === undefined) throw error;
    return { reason: messageOf(error), isStarting: false };
  });
  if (fault === undefined) return;
  const log = `see ${manager.logOf(name)}`;
  // A restart would only interrupt a long check or migration of the database.
  if (previous === undefined || fault.isStarting) {
    throw new Error(`${name} is installed, but does not work: ${fault.reason}; ${log}`);
  }
  const failure = await restore(previous, installation).catch(messageOf);
  const outcome = failure === undefined
    ? "The previous service was restored, and is running"
    : `The previous service could not be restored (${failure})`;
  throw new Error(`Cannot replace ${name}: ${fault.reason}. ${outcome}; ${log}`);
}

/** Restarts an installed service. @throws unless it keeps running */
export async function restartService(manager: ServiceManager, name: string): Promise<void> {
  await manager.start(name);
  await waitFor(restartCheckMs);
  if (await manager.stateOf(name) === "running") return;
  throw new Error(`${name} stopped after its restart; see ${manager.logOf(name)}`);
}

async function isRunning({ service: { name }, manager }: Installation): Promise<boolean> {
  return installedIn(manager).includes(name) && await manager.stateOf(name) === "running";
}

function obstacleOfNode({ listeners = [], tls }: Service): string | undefined {
  for (const { flag, host, port } of listeners) {
    const obstacle = bindObstacle({ host, port });
    if (obstacle === "address") return `this machine has no address ${host}`;
    if (obstacle !== "permission") continue;
    return `this user may not listen on port ${port} (--${flag}). ${lowPortAdvice(port)}`;
  }
  try {
    const pair = tls && tlsOf(tls);
    if (pair) checkPair(pair);
    return undefined;
  } catch (error) {
    return messageOf(error);
  }
}

async function otherNodeIn(installation: Installation): Promise<string | undefined> {
  const { service } = installation;
  if (service.kind !== "node") return undefined;
  for (const folder of service.folders) {
    const holder = await holderOf(folder);
    // A failing service may have been restarted since its state was read.
    if (holder === undefined || await isRunning(installation)) continue;
    return `a node is running in ${folder} (pid ${holder.pid}); stop it first`;
  }
  return undefined;
}

async function previousOf(service: Service, files: readonly ServiceFile[]): Promise<Previous> {
  const folders = service.kind === "node" ? service.folders : [];
  const holders = await Promise.all(folders.map((folder) => holderOf(folder)));
  return {
    files: files.flatMap((file) => {
      const text = readTextFile(file.path);
      return text === undefined ? [] : [{ ...file, text: withLineEndsOf(file.text, text) }];
    }),
    folders: folders.filter((_, index) => holders[index]?.http),
  };
}

/** readTextFile() drops carriage returns, without which cmd.exe misses labels. */
function withLineEndsOf(model: string, text: string): string {
  return model.includes("\r\n") ? text.replaceAll("\n", "\r\n") : text;
}

async function writeAndStart(
  files: readonly ServiceFile[],
  installation: Omit<Start, "at" | "log">,
): Promise<StartFault | undefined> {
  const { service: { name }, manager } = installation;
  await writeFiles(files);
  const start = { ...installation, at: Date.now(), log: manager.followLog(name) };
  await manager.start(name).catch((cause) => {
    const text = `Cannot start ${name}, although ${files[0]?.path} was written`;
    throw new Error(`${text}: ${messageOf(cause)}`, { cause });
  });
  return await faultOfStart(start);
}

/** @returns why the previous service does not run again */
async function restore(
  { files, folders }: Previous,
  installation: Installation,
): Promise<string | undefined> {
  // The probe has the new login, which says nothing about the old one.
  const service = { ...installation.service, folders, probe: undefined };
  return (await writeAndStart(files, { ...installation, service, hasOtherDisks: true }))?.reason;
}
