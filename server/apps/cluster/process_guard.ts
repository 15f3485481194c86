// Ends the nodes when kill -9 ends the supervisor. A small shell reads the nodes' process ids from
// a pipe. When the pipe ends, it resumes paused nodes, which then see their own pipe ended and
// stop. A node that still runs after a while is killed, unless its process id now belongs to
// another program. Signals of the terminal do not end the shell.

import { messageOf } from "../../../shared/base/errors.ts";

/** Longer than a clean stop of a node may take. */
const hungAfterS = 12;

const script = `trap '' INT TERM HUP
born() { (ps -o lstart= -p "$1" || cut -d' ' -f22 "/proc/$1/stat") 2>/dev/null | tr -d ' '; }
pids=
while read -r line; do pids=$line; done
[ -n "$pids" ] || exit 0
kill -CONT $pids 2>/dev/null
known=
for pid in $pids; do known="$known $pid:$(born "$pid")"; done
sleep ${hungAfterS}
for one in $known; do
  pid=\${one%%:*}
  [ "$one" != "$pid:$(born "$pid")" ] || kill -KILL "$pid" 2>/dev/null
done`;

/** Watches over processes. */
export interface ProcessGuard {
  /** Replaces the list. @throws never */
  watch(pids: readonly number[]): void;
  /** Ends the guard without any effect on the processes. */
  stop(): Promise<void>;
}

/** Starts a guard. Without a shell on this machine, there is none. @throws never */
export function startProcessGuard(say: (line: string) => void): ProcessGuard {
  let child: Deno.ChildProcess;
  try {
    child = new Deno.Command("sh", {
      args: ["-c", script],
      stdin: "piped",
      stdout: "null",
      stderr: "null",
    }).spawn();
  } catch (error) {
    say(`cannot start the watchdog for paused nodes: ${messageOf(error)}`);
    return { watch: () => undefined, stop: () => Promise.resolve() };
  }
  const writer = child.stdin.getWriter();
  const encoder = new TextEncoder();
  let last: Promise<void> = Promise.resolve();
  let gone = false;
  const send = (pids: readonly number[]) => {
    if (gone) return;
    last = last.then(() => writer.write(encoder.encode(`${pids.join(" ")}\n`))).catch((error) => {
      // Another program ended the shell. The nodes run on without it.
      if (!gone) say(`the watchdog for paused nodes has exited: ${messageOf(error)}`);
      gone = true;
    });
  };
  return {
    watch: send,
    stop: async () => {
      send([]);
      await last;
      if (!gone) await writer.close();
      await child.status;
    },
  };
}
