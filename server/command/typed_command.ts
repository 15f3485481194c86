// Tells a command that a person has typed from one in a script, although both may have a terminal.
// An interactive shell starts each command as the leader of a new process group, whereas the
// commands of a script stay in the script's group.

/** Whether this command was typed at a terminal. It is false on systems without `ps`. */
export function wasTyped(): boolean {
  if (!Deno.stdin.isTerminal() || !Deno.stdout.isTerminal()) return false;
  const leader = Number(readProcess(Deno.pid, "pgid"));
  if (leader === Deno.pid) return true;
  // A launcher, such as `deno task` or npm's command, was given the same arguments.
  return leader > 0 && readProcess(leader, "args").endsWith(` ${Deno.args.join(" ")}`);
}

function readProcess(pid: number, field: "pgid" | "args"): string {
  try {
    const args = ["-ww", "-o", `${field}=`, "-p", String(pid)];
    return new TextDecoder().decode(new Deno.Command("ps", { args }).outputSync().stdout).trim();
  } catch {
    return "";
  }
}
