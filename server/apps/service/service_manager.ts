// What `skyring service` needs from systemd, launchd or the Windows task scheduler.

import { createReadStream, existsSync, statSync } from "node:fs";
import { dirname } from "node:path";
import { text as readText } from "node:stream/consumers";
import type { Config } from "../launch/config.ts";

/** Each file that defines a service has this text. Other files are never replaced or removed. */
export const madeMark = "Made by skyring service install";
/** The pause before a program that failed is started again. Its disk or network may come later. */
export const restartSeconds = 10;
/** Longer than a node takes to stop in order. */
export const stopSeconds = 20;
/** A node holds a file for each segment, and sockets for each peer and client. */
export const openFilesMax = 65_536;

/** A program to run from boot or login. All paths are absolute. */
export interface Service {
  readonly name: string;
  readonly kind: "node" | "sync" | "backup" | "watch";
  /** The node's first data folder, the synced or watched folder, or the target of a backup. */
  readonly folder: string;
  /** All such folders. With several, it runs without those that are missing. */
  readonly folders: readonly string[];
  /** The --backup-folder path. The service may write to it, but can start without it. */
  readonly backupFolder?: string | undefined;
  /** Files with keys or certificates, which its user must be able to read. */
  readonly keyFiles?: readonly string[];
  /** The addresses that a node must be able to listen on, each with the flag of its port. */
  readonly listeners?: readonly Listener[];
  /** The paths of --tls-cert and --tls-key. */
  readonly tls?: Readonly<Record<"tlsCert" | "tlsKey", string | undefined>>;
  /** Whether the service listens on a port below 1024, which Linux reserves for root. */
  readonly needsLowPorts?: true;
  /** The settings that identify the pool of a node without --join, which could create one. */
  readonly founder?: Pick<Config, "group" | "secrets" | "invitedSecret" | "token">;
  /** Further paths that it writes to: `blocks/` where that is a link or a disk of its own. */
  readonly innerPaths: readonly string[];
  /** Where all these are mounted, but for the disks of the system and of the user's home. */
  readonly mountPoints: readonly string[];
  /** The folder of skyring.json, data/ and login.json. */
  readonly home: string;
  /** The user that it runs as. */
  readonly user: string;
  /** The program and its arguments, which everybody on the machine can see. */
  readonly command: readonly string[];
  /** For all but a node: a command that succeeds only if it reaches its pool. */
  readonly probe?: readonly string[] | undefined;
  /** Runs before each start, because after an upgrade by npm the program may be missing. */
  readonly setup?: Setup | undefined;
  /** Where Deno keeps what it has compiled, if it needs a folder for that. */
  readonly cache?: string | undefined;
  readonly environment: Readonly<Record<string, string>>;
  /** Variables that only the user and administrators may read. */
  readonly secrets: Readonly<Record<string, string>>;
}

/** A port of 0 stands for any free one. */
export interface Listener {
  readonly flag: string;
  readonly host: string;
  readonly port: number;
}

/** A command that does the work of npm's install scripts, if npm ran none. */
export interface Setup {
  /** Node.js, npm's script of the command, and its arguments. */
  readonly command: readonly string[];
  /** The user who has installed the package, and so may write to it. */
  readonly owner: { readonly uid: number; readonly gid: number; readonly homeFolder: string };
}

/** A file that belongs to a service. */
export interface ServiceFile {
  readonly path: string;
  readonly text: string;
  readonly isPrivate: boolean;
  readonly isUtf16?: true;
}

/** "failing": it has ended with an error, and is started again. */
export type ServiceState = "running" | "stopped" | "failing";

/** Runs a program of the system. @returns its standard output @throws with what it said */
export type RunProgram = (program: string, args: readonly string[]) => Promise<string>;

/** The services of one user, or those of the system. Methods throw what RunProgram throws. */
export interface ServiceManager {
  /** The service NAME is defined by the file NAME + `ending` in `folder`. */
  readonly folder: string;
  readonly ending: string;
  /** Its files; the definition comes first. */
  filesOf(service: Service): readonly ServiceFile[];
  /** The files that it may have beside its definition. */
  otherPaths(name: string): readonly string[];
  /** The variables in its private file. @throws {SkyringError} bad_setting, if unreadable */
  variablesOf(name: string): Record<string, string>;
  /** Fails if this machine does not run the service manager. It changes nothing. */
  assertAvailable?(): Promise<void>;
  /** Starts it now, in place of an earlier one of that name, and at each boot or login. */
  start(name: string): Promise<void>;
  /** Stops it, now and for later. Its files are still there. */
  stop(name: string): Promise<void>;
  /** Called when its files are gone. */
  forget?(): Promise<void>;
  stateOf(name: string): Promise<ServiceState>;
  /** The file or the command that shows its log. */
  logOf(name: string): string;
  /** Notes where its log ends now. @returns what reads the later lines, or "" if it cannot */
  followLog(name: string): () => Promise<string>;
  /** When it runs, for people. */
  readonly runsWhen: string;
  /** What `install` cannot check on this system. */
  readonly caveat?: string;
}

/** The PATH of a setup on Linux and macOS. It needs npm, which lies beside Node.js. */
export function pathOfSetup({ command: [node = ""] }: Setup): string {
  return `${dirname(node)}:/usr/local/bin:/usr/bin:/bin`;
}

/** ServiceManager.followLog() for a log in a file. */
export function followFile(path: string): () => Promise<string> {
  const size = () => existsSync(path) ? statSync(path).size : 0;
  const sizeBefore = size();
  return () => {
    const wasRotated = size() < sizeBefore;
    return readText(createReadStream(path, { start: wasRotated ? 0 : sizeBefore })).catch(() => "");
  };
}

/** Text for XML. */
export function xmlText(text: string): string {
  return text.replaceAll("&", "&amp;").replaceAll("<", "&lt;").replaceAll(">", "&gt;");
}
