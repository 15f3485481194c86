// The command that sets up `sync` on each operating system, and the computers that have done so.

import { npmInstallCommands } from "../../../shared/base/npm_install.ts";
import { shellWord, windowsWord } from "../../../shared/base/shell.ts";
import { Command, Section } from "../base/picture.tsx";
import { type ComputersView, ComputerTable } from "./computers.tsx";
import { caDownloadCommand, type PoolCaView, withPoolCa } from "./trust_steps.tsx";

export interface SyncView extends ComputersView {
  /** The addresses for `skyring connect`. */
  readonly origins: readonly string[];
  readonly packageUrl: string;
  /** The pool CA, if it certifies those addresses. */
  readonly ca?: PoolCaView | undefined;
  /** Chooses the tab that is open first. */
  readonly userAgent: string;
}

/** The program needs its path, because ~/.local/bin may not be on the PATH. */
const unix = {
  quote: shellWord,
  scope: "user" as const,
  program: "~/.local/bin/skyring",
};

const systems = [
  {
    label: "Windows",
    agents: /Windows/,
    terminal: "Command Prompt (not PowerShell)",
    scope: "windows user" as const,
    quote: windowsWord,
    program: "skyring",
  },
  { label: "macOS", agents: /Mac OS/, terminal: "Terminal", ...unix },
  { label: "Linux", agents: /(?:)/, terminal: "a terminal", ...unix },
];

/** The steps. Its tabs are radio buttons, so that they need no script and keep a new key shown. */
export function SyncSteps(view: SyncView) {
  const own = systems.find(({ agents }) => agents.test(view.userAgent));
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
      {systems.map((system) => (
        <ol class="steps system-steps">
          <li>
            Install <a href="https://nodejs.org" rel="noreferrer">Node.js</a>{" "}
            20 or later, and paste this line into {system.terminal}:
            <Command text={setupCommand(view, system)} />
            {system.label === "Windows" && <p>This line has not been tested on Windows.</p>}
          </li>
          <li>
            The command shows a code and opens a page. Enter the code there. Your files then appear
            in the Skyring folder inside your home folder.
          </li>
        </ol>
      ))}
      {view.ca && view.origins[0]?.startsWith("http:") && (
        <p>This page is not encrypted, so copy this line only on a network that you trust.</p>
      )}
    </Section>
  );
}

function setupCommand(
  { origins, packageUrl, ca }: SyncView,
  { label, scope, program, quote }: typeof systems[number],
): string {
  const { install, link } = npmInstallCommands(`--allow-remote=all ${quote(packageUrl)}`, scope);
  const connect = `${program} connect ${origins.map(quote).join(" ")}`;
  if (ca === undefined) return `${install} && ${link} && ${connect}`;
  const system = label.toLowerCase();
  const pinned = `${connect} --ca ${ca.fingerprint}`;
  return [caDownloadCommand(ca, system), withPoolCa(install, system), link, pinned].join(" && ");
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
