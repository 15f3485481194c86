// The commands that set up `sync` on each operating system, and the computers that have done so.

import { hasSyncStopped, type ReceivedSync } from "../../../shared/people/sync_report.ts";
import { Ago, Command, Notice, Section } from "../base/picture.tsx";
import { Table } from "../base/table.tsx";
import { agreeing, counted, listed } from "../base/words.ts";

export interface SyncView {
  /** The pool's address for other devices, with its last slash. */
  readonly url: string;
  /** The user's name, which is also their folder. */
  readonly name: string;
  readonly packagePath: string;
  /** Chooses the tab that is open first. */
  readonly userAgent: string;
  readonly syncs: readonly ReceivedSync[];
  readonly now: number;
}

/** npm's own global folder usually belongs to root, and ~/.local/bin may not be on the PATH. */
const unix = {
  prefix: " --prefix ~/.local",
  program: "~/.local/bin/skyring",
  folder: "~/Skyring",
  makeFolder: "mkdir -p ~/Skyring &&",
};

const systems = [
  {
    label: "Windows",
    agents: /Windows/,
    terminal: "Command Prompt (not PowerShell)",
    prefix: "",
    program: "skyring",
    folder: '"%USERPROFILE%\\Skyring"',
    makeFolder: 'mkdir "%USERPROFILE%\\Skyring" &',
  },
  { label: "macOS", agents: /Mac OS/, terminal: "Terminal", ...unix },
  { label: "Linux", agents: /(?:)/, terminal: "a terminal", ...unix },
];

/** The steps. Its tabs are radio buttons, so that they need no script and keep a new key shown. */
export function SyncSteps({ url, name, packagePath, userAgent }: SyncView) {
  const own = systems.find(({ agents }) => agents.test(userAgent));
  const origin = url.slice(0, -1);
  return (
    <Section
      id="sync"
      title="Keep a folder in sync"
      small="Synced files are also available offline."
    >
      <fieldset class="system-tabs">
        <legend class="sr">Operating system</legend>
        {systems.map((system) => (
          <label>
            <input type="radio" name="system" checked={system === own} />
            {system.label}
          </label>
        ))}
      </fieldset>
      {systems.map(({ terminal, prefix, program, folder, makeFolder }) => (
        <ol class="steps system-steps">
          <li>
            Install <a href="https://nodejs.org" rel="noreferrer">Node.js</a> 20 or later. Then open
            {" "}
            {terminal} and install Skyring, which needs access to the npm registry:
            <Command
              text={`npm install --global --allow-remote=all${prefix} ${origin}${packagePath}`}
            />
          </li>
          <li>
            Log in, and paste this device's key when asked:
            <Command text={`${program} login ${origin}`} />
          </li>
          <li>
            Keep your files in the Skyring folder inside your home folder. Sync then starts whenever
            you log in to the computer:
            <Command text={`${makeFolder} ${program} service install sync ${folder} ${name}`} />
            If the computer has no service manager, omit <code>service install</code>{" "}
            to sync while the terminal is open.
          </li>
        </ol>
      ))}
    </Section>
  );
}

/** The computers that have reported a sync, with a warning about those that have stopped. */
export function Computers({ syncs, now }: SyncView) {
  if (syncs.length === 0) return null;
  const stopped = syncs.filter((sync) => hasSyncStopped(sync, now));
  const namesOf = (some: typeof syncs) => [...new Set(some.map(({ computer }) => computer))];
  const [names, waiting] = [namesOf(stopped), namesOf(syncs.filter((sync) => sync.isWaiting))];
  return (
    <Section id="computers" title="Your computers" look="stack computers">
      {waiting.length > 0 && (
        <Notice sign="suspect" tone="wanted">
          <p>
            <b>{listed(waiting)} {agreeing(waiting.length, "has")} stopped syncing some changes.</b>
            {" "}
            Most of a folder was deleted, or a restore reverted your changes. Run{" "}
            <code>skyring sync --once</code>{" "}
            with that folder to see the files and decide. If you did not delete them, check for
            ransomware.
          </p>
        </Notice>
      )}
      {names.length > 0 && (
        <Notice sign="suspect" tone="wanted">
          <p>
            <b>{listed(names)} {agreeing(names.length, "has")} stopped syncing.</b>{" "}
            A very long sync pass also causes this warning. If the computer is on and online, run
            {" "}
            <code>skyring service status</code> on it.
          </p>
        </Notice>
      )}
      <Table
        label="Synced folders"
        look="table-stack table-pairs"
        columns={["Computer", "Folder", "Last sync", ["Action", "sr"]]}
      >
        {syncs.map((sync) => (
          <tr>
            <td class="said">{sync.computer}</td>
            <td class="said">{sync.folder || "encrypted name"}</td>
            <td
              class={stopped.includes(sync) || sync.isWaiting || sync.failed > 0
                ? "is-wanted tone"
                : undefined}
            >
              {stopped.includes(sync) && "stopped; "}
              {sync.isWaiting && "needs confirmation; "}
              <span class="only-s">last sync</span>
              <Ago at={sync.at} now={now} />
              {sync.failed > 0 && `, except for ${counted(sync.failed, "file")}`}
            </td>
            <td class="num">
              <form method="post" action="/ui/devices/remove">
                <button type="submit" class="btn" name="id" value={sync.id}>
                  Remove<span class="sr">: {sync.computer}, {sync.folder}</span>
                </button>
              </form>
            </td>
          </tr>
        ))}
      </Table>
    </Section>
  );
}
