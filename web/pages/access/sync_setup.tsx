// The commands that set up `sync` on each operating system, and the computers that have done so.

import { shellWord, windowsWord } from "../../../shared/base/shell.ts";
import { Command, Section } from "../base/picture.tsx";
import { type ComputersView, ComputerTable } from "./computers.tsx";

export interface SyncView extends ComputersView {
  /** The pool's address for other devices, with its last slash. */
  readonly url: string;
  /** The user's name, which is also their folder. */
  readonly name: string;
  readonly packagePath: string;
  /** Chooses the tab that is open first. */
  readonly userAgent: string;
}

/** npm's own global folder usually belongs to root, and ~/.local/bin may not be on the PATH. */
const unix = {
  quote: shellWord,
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
    quote: windowsWord,
    program: "skyring",
    folder: '"%USERPROFILE%\\Skyring"',
    makeFolder: 'mkdir "%USERPROFILE%\\Skyring" &',
  },
  { label: "macOS", agents: /Mac OS/, terminal: "Terminal", ...unix },
  { label: "Linux", agents: /(?:)/, terminal: "a terminal", ...unix },
];

/** The steps. Its tabs are radio buttons, so that they need no script and keep a new key shown. */
export function SyncSteps({ url, packagePath, userAgent }: SyncView) {
  const own = systems.find(({ agents }) => agents.test(userAgent));
  const origin = url.slice(0, -1);
  return (
    <Section
      id="sync"
      title="Sync your files and shared folders"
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
      {systems.map(({ label, terminal, prefix, program, folder, makeFolder, quote }) => (
        <ol class="steps system-steps">
          <li>
            Install <a href="https://nodejs.org" rel="noreferrer">Node.js</a> 20 or later. Then open
            {" "}
            {terminal} and install Skyring, which needs access to the npm registry:
            <Command
              text={`npm install --global --allow-remote=all${prefix} ${
                quote(origin + packagePath)
              }`}
            />
            {label === "Windows" && <WindowsCaveat />}
          </li>
          <li>
            Log in, and paste the key's secret when asked:
            <Command text={`${program} login ${quote(origin)}`} />
          </li>
          <li>
            Sync your files, and the folders that are shared with you, into the Skyring folder
            inside your home folder. Sync then starts whenever you log in to the computer:
            <Command text={`${makeFolder} ${program} service install sync --all ${folder}`} />
            If the computer has no service manager, omit <code>service install</code>{" "}
            to sync while the terminal is open.
          </li>
          <li>
            Open <a href="/ui/computers">Computers</a>{" "}
            to follow its progress and choose its folders.
          </li>
        </ol>
      ))}
    </Section>
  );
}

function WindowsCaveat() {
  return (
    <p>
      <b>These steps have not been tested on Windows.</b>{" "}
      If they fail, ask your admin for the folder that <code>deno task package</code>{" "}
      builds, install Deno, and replace <code>skyring</code> in the next steps with{" "}
      <code>deno run -A skyring\skyring_main.js</code>.
    </p>
  );
}

/** The user's computers, if there are any. */
export function Computers(view: ComputersView) {
  if (view.computers.length === 0) return null;
  return (
    <Section id="computers" title="Your computers" look="stack computers">
      <ComputerTable {...view} />
    </Section>
  );
}
