// What differs between Linux, macOS and Windows in signals and in flushing files. Each function
// takes the system last, so that tests can give one that behaves as another system's manual says.
// Node.js loads this file, too.

import process from "node:process";
import { isatty } from "node:tty";

/** A signal that asks a program to stop. */
export type StopSignal = "SIGINT" | "SIGTERM" | "SIGHUP" | "SIGBREAK";

/** The system that this process runs on. */
export interface System {
  /** As in Node.js: "linux", "darwin", "win32". */
  readonly platform: string;
  /** Whether output or errors go to a terminal. */
  hasTerminal(): boolean;
  listen(signal: StopSignal, listener: () => void): () => void;
  kill(pid: number, signal: "SIGTERM"): void;
  openFolder(path: string): Promise<{ sync(): Promise<void>; close(): void }>;
}

const releasePausesMs = [20, 100, 400, 1_500];

const thisSystem: System = {
  platform: process.platform,
  // Deno is slow to load node:tty.
  hasTerminal: () =>
    "Deno" in globalThis
      ? Deno.stdout.isTerminal() || Deno.stderr.isTerminal()
      : isatty(1) || isatty(2),
  listen(signal, listener) {
    if (!("Deno" in globalThis)) {
      process.on(signal, listener);
      return () => void process.off(signal, listener);
    }
    Deno.addSignalListener(signal, listener);
    return () => Deno.removeSignalListener(signal, listener);
  },
  kill: (pid, signal) => void process.kill(pid, signal),
  openFolder: (path) => Deno.open(path, { read: true }),
};

/**
 * Calls `tell` for each signal to stop. A hang-up counts only for a program that writes to a
 * terminal: `nohup` sends the output elsewhere, and neither Deno nor Node.js lets it ignore the
 * signal. @returns what ends the listening
 */
export function onStopSignals(
  tell: (signal: StopSignal) => void,
  system: System = thisSystem,
): () => void {
  // After a hang-up, the terminal is none any more.
  const hasTerminal = system.hasTerminal();
  const signals: StopSignal[] = ["SIGINT", "SIGTERM", "SIGHUP"];
  if (system.platform === "win32") signals.push("SIGBREAK");
  const ends = signals.map((signal) =>
    system.listen(signal, () => void ((signal !== "SIGHUP" || hasTerminal) && tell(signal)))
  );
  return () => ends.forEach((end) => end());
}

/**
 * Asks a child to stop in order. On Windows every signal from a program is a kill, so the child's
 * input is closed instead. A child without such a pipe gets the console's Ctrl-C by itself.
 * Source: the documentation of Node.js, subprocess.kill()
 */
export function askToStop(
  child: { readonly pid: number; closeInput(): void },
  system: System = thisSystem,
): void {
  if (system.platform === "win32") child.closeInput();
  else system.kill(child.pid, "SIGTERM");
}

/**
 * Renames or removes a file. Windows refuses that while another program has the file open, and a
 * virus scanner opens each new file for a moment. @throws system errors
 */
export async function whenReleased<T>(
  change: () => T | Promise<T>,
  { platform }: Pick<System, "platform"> = thisSystem,
): Promise<T> {
  for (const pauseMs of platform === "win32" ? releasePausesMs : []) {
    try {
      return await change();
    } catch (error) {
      if (!mayBeHeld(error)) throw error;
      await new Promise((resolve) => setTimeout(resolve, pauseMs));
    }
  }
  return await change();
}

/** ERROR_ACCESS_DENIED, ERROR_SHARING_VIOLATION and ERROR_LOCK_VIOLATION of Windows. */
function mayBeHeld(error: unknown): boolean {
  return /\(os error (?:5|32|33)\)/.test(String(error));
}

/** Syncs the entries of a folder to disk, where the system can. @throws system errors */
export async function syncFolder(path: string, system: System = thisSystem): Promise<void> {
  // FlushFileBuffers() needs the right to write, with which no folder can be opened here.
  if (system.platform === "win32") return;
  const folder = await system.openFolder(path);
  try {
    await syncFile(folder, system);
  } finally {
    folder.close();
  }
}

/** Syncs a file to disk, where its file system can. Not for blocks. @throws system errors */
export async function syncFile(
  file: { sync(): Promise<void> },
  system: System = thisSystem,
): Promise<void> {
  await file.sync().catch((error) => throwUnlessUnsupported(error, system));
}

/** The same without waiting for other work. @throws system errors */
export function syncFileNow(file: { syncSync(): void }, system: System = thisSystem): void {
  try {
    file.syncSync();
  } catch (error) {
    throwUnlessUnsupported(error, system);
  }
}

/**
 * On macOS Deno syncs by F_FULLFSYNC, which SMB shares refuse with ENOTSUP. They write a file out
 * when it is closed. Only the message has the number. Source: fcntl(2) and intro(2) of macOS
 */
function throwUnlessUnsupported(error: unknown, { platform }: System): void {
  if (platform !== "darwin" || !String(error).includes("(os error 45)")) throw error;
}
