// The "Add a machine" page. It shows the commands that install Skyring and join this pool, and
// lists new nodes as they join.

import * as v from "valibot";
import { npmInstallCommands } from "../../../../shared/base/npm_install.ts";
import { shellWord } from "../../../../shared/base/shell.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { Checkbox, SelectField, TextField } from "../../base/fields.tsx";
import { Crumbs, Head, Live, Page, type PageProps } from "../../base/frame.tsx";
import { Command, TextNotice } from "../../base/picture.tsx";
import type { PoolView } from "../../base/pool_view.ts";
import { NodeCard } from "./node_card.tsx";
import { caDownloadCommand, type PoolCaView, withPoolCa } from "../../access/trust_steps.tsx";
import { labelRule, readLabel } from "../../../../shared/names/node_name.ts";
import { parseSize, sizeAdvice } from "../../../../shared/base/units.ts";
import { bindForm, Form, FormNotice } from "../../base/form.tsx";
import { type FormSpec, resultOf, resultType } from "../../base/form_spec.ts";
import { readBy, sizeBy, trimmed } from "../../base/field_shapes.ts";

/**
 * The values for the install and join commands. `known` has the shortened IDs of the existing
 * nodes, so that the page can recognize new ones.
 */
interface Invitation {
  readonly token: string;
  readonly packageUrl: string;
  readonly ca: PoolCaView | undefined;
  readonly hasLanHttps: boolean;
  readonly known: string;
  /** True if the pool has only loopback addresses, so that other machines cannot join it. */
  readonly isLocal: boolean;
  /** True if the token contains an address that a machine on another network can reach. */
  readonly hasPublicAddress: boolean;
}

/** What the admin has said about the new machine. */
type Machine = Record<"system" | "name" | "data" | "capacity" | "site", string> & {
  readonly staleReads: boolean;
};

/** Its result has the pool's secret. */
export const machineForm = {
  action: "/ui/forms/nodes/invite",
  subject: [],
  result: resultType<Machine & Invitation>(),
  fields: {
    system: trimmed,
    capacity: sizeBy((text) =>
      text === "" || (parseSize(text) ?? 0) >= 2 ** 20
        ? { value: text }
        : { advice: `${sizeAdvice(text)}, at least 1MiB` }
    ),
    site: trimmed,
    name: readBy((text) => {
      const value = text && readLabel(text);
      return value === undefined
        ? { advice: `Cannot use ${text}: expected ${labelRule}` }
        : { value };
    }),
    data: trimmed,
    staleReads: v.boolean(),
  },
} as const satisfies FormSpec;

const systems = { linux: "Linux", macos: "macOS", windows: "Windows" };
const sites = { local: "On this network or VPN", remote: "In another home or office" };
const windowsFirewallRules = ["TCP localport=8080,10090,10091", "UDP localport=5353"].map((ports) =>
  "netsh advfirewall firewall add rule name=Skyring dir=in action=allow " +
  `protocol=${ports} remoteip=localsubnet`
);

/** Asks about the new machine, and then shows the commands to run on it. */
export function AddMachinePage({ view, frame }: PageProps<{ readonly isSecond: boolean }>) {
  const invitation = resultOf(frame, machineForm);
  const form = bindForm(frame, machineForm, { shown: invitation ?? {} });
  const needsForwarding = invitation?.site === "remote" && !invitation.hasPublicAddress;
  return (
    <Page view={frame} title="Add a machine" page="nodes" look="narrow">
      <Head
        above={<Crumbs href="/ui/nodes" group="Nodes" here="Add a machine" />}
        title={invitation && !needsForwarding
          ? "Run these commands on the new machine."
          : "Add a machine to this pool."}
        says="Anyone who runs a node can read every file, so add only machines that you trust."
      />
      <FormNotice frame={frame} />
      {needsForwarding && <ForwardingSteps />}
      {invitation && !needsForwarding
        ? <Steps {...invitation} />
        : (
          <Form {...form.props} look="stack">
            <div class="fields">
              <SelectField
                label="Operating system"
                {...form.text("system")}
                options={Object.entries(systems)}
              />
              <TextField
                label="Space to use"
                {...form.text("capacity")}
                placeholder="80% of the free space"
              />
            </div>
            <SelectField
              label="Location"
              {...form.text("site")}
              options={Object.entries(sites)}
            />
            <TextField
              label="Node name, if not the machine's name"
              {...form.text("name")}
              placeholder="attic"
            />
            <TextField
              label="Data folder, if not the default"
              {...form.text("data")}
              placeholder="/mnt/disk/skyring"
            />
            {view.isSecond && (
              <>
                <Checkbox {...form.box("staleReads")}>
                  Serve the last known versions while the first machine is off
                </Checkbox>
                <p class="caption">
                  A second machine cannot confirm alone that a file is current. Without this, its
                  drives, links and websites fail until the first machine is back.
                </p>
              </>
            )}
            <div class="acts">
              <button type="submit" class="btn btn-main">Show the commands</button>
            </div>
          </Form>
        )}
    </Page>
  );
}

function ForwardingSteps() {
  return (
    <div class="stack">
      <TextNotice sign="looking">
        <b>First, make one node reachable from the internet.</b>{" "}
        The new machine's router needs no changes.
      </TextNotice>
      <ol class="steps">
        <li>On that node's router, set up dynamic DNS, since a home's IP address can change.</li>
        <li>
          Forward TCP port 10090 to that node's machine. Do not forward the dashboard's port, which
          accepts unencrypted logins.
        </li>
        <li>
          Restart that node with these additional flags, where NAME is the DNS name. Then submit
          this form again.
          <Command text="--host 0.0.0.0 --p2p-port 10090 --advertise /dns4/NAME/tcp/10090" />
        </li>
      </ol>
    </div>
  );
}

function Steps(view: Machine & Invitation) {
  const { system, name, data, capacity, site } = view;
  const { token, packageUrl, hasLanHttps, known, isLocal } = view;
  const isWindows = system === "windows";
  // Without --system, Windows starts the node only at logon. The firewall rule needs a fixed port.
  const install = isWindows
    ? "skyring service install --system --block-port 10091"
    : "sudo skyring service install";
  // sudo logs its arguments, so the command asks for the invitation instead.
  const join = isWindows ? token : "-";
  const switches = `${hasLanHttps ? "--https-lan " : ""}${view.staleReads ? "--stale-reads " : ""}`;
  const flags = Object.entries({ host: "0.0.0.0", name, data, capacity, join })
    .flatMap(([flag, value]) => value === "" ? [] : `--${flag} ${quote(value, system)}`).join(" ");
  return (
    <div class="stack">
      {isLocal && (
        <TextNotice sign="looking" tone="wanted">
          <b>These commands work only on the computer that runs Skyring.</b>{" "}
          For another machine, first choose <a href="/ui/network">Open to my network</a>.
        </TextNotice>
      )}
      <ol class="steps">
        {site === "remote" && (
          <li>
            Download <a href={new URL(packageUrl).pathname} download>skyring.tgz</a>{" "}
            here, and copy it to the new machine. Run the commands in the folder that contains it.
          </li>
        )}
        <li>
          Install <a href="https://nodejs.org" rel="noreferrer">Node.js</a> 20 or later. Then open
          {" "}
          {isWindows ? "Command Prompt as administrator" : "a terminal"}{" "}
          and install this pool's version of Skyring:
          {installCommands(view).map((text) => <Command text={text} />)}
        </li>
        {isWindows && (
          <li>
            Open the node's ports to the local network in Windows Firewall:
            {windowsFirewallRules.map((text) => <Command text={text} />)}
          </li>
        )}
        <li>
          Join the pool, and run the node as a service
          {isWindows && ". This command contains the pool's secret, so keep it private"}:
          <Command text={`${install} ${switches}${flags}`} />
          {!isWindows && (
            <>
              When it asks, paste this invitation. It contains the pool's secret, so keep it
              private:
              <Command text={token} />
              If the machine has no service manager, run <code>skyring node</code>{" "}
              without sudo, with the same flags and the invitation after <code>--join</code>.
            </>
          )}
        </li>
      </ol>
      <AwaitArrivals known={known} />
    </div>
  );
}

function installCommands({ system, site, ca, packageUrl }: Machine & Invitation): string[] {
  const sudo = system === "windows" ? "" : "sudo ";
  const isRemote = site === "remote";
  const { install, link } = npmInstallCommands(
    isRemote ? "./skyring.tgz" : `--allow-remote=all ${quote(packageUrl, system)}`,
    system === "windows" ? "windows system" : "system",
  );
  const withLink = (command: string): string => `${sudo}${command} && ${sudo}${link}`;
  if (isRemote || ca === undefined) return [withLink(install)];
  return [caDownloadCommand(ca, system), withLink(withPoolCa(install, system))];
}

function quote(text: string, system: string): string {
  // On Windows, double a trailing backslash, which would otherwise escape the closing quote.
  return system === "windows" ? `"${text.replace(/\\$/, "\\\\")}"` : shellWord(text);
}

/** Lists new nodes as they join. */
export function AwaitArrivals({ known }: Pick<Invitation, "known">) {
  return (
    <Live part={`/ui/part/node/arrivals?${new URLSearchParams({ known })}`}>
      <Waiting />
    </Live>
  );
}

/** The nodes that have joined since the commands were shown. */
export function Arrivals(
  { view, nodes }: { readonly view: PoolView; readonly nodes: readonly NodeSnapshot[] },
) {
  if (nodes.length === 0) return <Waiting />;
  return (
    <div class="stack">
      {nodes.map((node) => (
        <>
          <h2>{node.name} has joined the pool.</h2>
          <p>
            It uses{" "}
            <a href="/ui/settings#storage">the pool's settings</a>, but does not inherit the flags
            of other nodes.
          </p>
          <NodeCard node={node} view={view} />
        </>
      ))}
    </div>
  );
}

function Waiting() {
  return (
    <TextNotice sign="looking">
      <b>Waiting for the new machine.</b> If it does not appear within a minute of starting, run
      {" "}
      <code>skyring doctor</code> on it.
    </TextNotice>
  );
}
