// The steps on "Network access" that an admin takes outside the dashboard.

import { reachOf } from "../../../../shared/access/address/reach.ts";
import {
  isFunnelName,
  proxyConfigurations,
  tunnelCommand,
  tunnelConfiguration,
} from "../../../../shared/upkeep/admin/access_recipes.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import type { CallOutput } from "../../../../shared/upkeep/admin/node_calls.ts";
import { Command } from "../../base/picture.tsx";
import { listed } from "../../base/words.ts";
import { RestartCommand, restartSteps } from "../nodes/restart_command.tsx";
import { FunnelStep, TunnelServicesStep } from "./tunnel_services.tsx";

/** A node, and the flags that it needs. */
export interface NodeSetup {
  readonly node: NodeSnapshot;
  readonly flags: readonly string[];
  /** Undefined if the node is offline, or too old to report its command. */
  readonly current: CallOutput<"https.command"> | undefined;
}

interface PublicSetup {
  readonly name: string;
  readonly setup: NodeSetup;
}

/** Whether a node serves HTTPS to other machines. */
export function isLanReady({ node: { http }, current }: NodeSetup): boolean {
  if (!current?.mode) return false;
  return current.mode === "https" || reachOf(http ?? current.localUrl) !== "machine";
}

/** The steps for forwarded ports, or a host with a public address. */
export function PortSteps({ name, setup }: PublicSetup) {
  return (
    <>
      <li>
        <b>Point {name} at your public IP address.</b>{" "}
        If that address changes, set up dynamic DNS on your router.
      </li>
      <li>
        <b>Forward TCP ports 80 and 443</b> to ports {portsOf(setup)} of{" "}
        {setup.node.name}'s machine, and open them in its firewall. Other machines then cannot use
        plain HTTP, so give programs the new address, and name gateways in --trusted-proxy.
        {setup.current?.restart?.flags.some((flag) => flag.startsWith("--https-port=")) && (
          <p>
            This node may not open ports 80 and 443 itself. If no router is in front of it, run it
            as a system service, and then reload this page.
          </p>
        )}
      </li>
      <PublicRestart {...setup} />
    </>
  );
}

/** The steps for an existing web server. */
export function ProxySteps({ name, setup }: PublicSetup) {
  const { node, current } = setup;
  const target = proxyTargetOf(setup);
  return (
    <>
      <li>
        <b>Point {name} at the proxy's public IP address.</b>
      </li>
      <li>
        <b>Add this site to the proxy</b> on{" "}
        {node.name}'s machine, without caching, and reload it. Caddy obtains a certificate itself.
        For the others, set the paths of your certificate and key.
        {Object.entries(proxyConfigurations({ name, target })).map(([proxy, text]) => (
          <details class="configuration">
            <summary>{proxy}</summary>
            {proxy === "Apache" && <Command text="sudo a2enmod ssl proxy_http headers" />}
            <Command text={text} />
            {proxy === "Caddy" && (
              <p>Caddy 2.11.4 and later break S3 uploads whose metadata keys contain _.</p>
            )}
          </details>
        ))}
        <p>
          For a proxy on another machine or in a container, replace {target}{" "}
          with the node's network address, and start the node with{" "}
          <code>--host 0.0.0.0 --trusted-proxy PROXY_IP</code>.
          {current?.mode === "tls-cert" &&
            " Remove --tls-cert and --tls-key, because the proxy connects over HTTP."}
        </p>
      </li>
    </>
  );
}

/** The steps for a tunnel service, or for an SSH tunnel to a rented host. */
export function TunnelSteps({ name, setup }: PublicSetup) {
  const { node, current } = setup;
  const target = current && { ...current.ports, host: new URL(current.localUrl).hostname };
  const site = { name, target: proxyTargetOf(setup) };
  if (isFunnelName(name)) return <FunnelStep {...site} />;
  return (
    <>
      <TunnelServicesStep {...site} />
      <li>
        <b>Rent a small Linux host, and point {name} at its IPv4 address.</b>{" "}
        It relays encrypted traffic, and stores no files or secrets. Create the user{" "}
        <code>tunnel</code> there, and authorize the SSH key of {node.name}'s machine. Set{" "}
        <code>ClientAliveInterval 15</code> in its <code>sshd_config</code>{" "}
        and restart sshd, so that a broken tunnel can reconnect.
      </li>
      <li class="configuration">
        <b>Install HAProxy there.</b> Append this to{" "}
        <code>/etc/haproxy/haproxy.cfg</code>, and restart it:
        <Command text={`${tunnelConfiguration}\n`} />
      </li>
      <li>
        <b>Open the tunnel</b> on{" "}
        {node.name}'s machine. Run it as a service that restarts whenever it exits:
        <Command text={tunnelCommand(name, target)} />
        {isContainer(setup) && (
          <p>
            The tunnel reaches a container from its network's gateway, such as 172.17.0.1. Use that
            address in <code>--proxy-protocol</code> below.
          </p>
        )}
      </li>
      <PublicRestart {...setup} />
    </>
  );
}

function proxyTargetOf({ node, current }: NodeSetup): string {
  return URL.parse(current?.localUrl ?? node.http ?? "")?.host ?? "127.0.0.1:8080";
}

function portsOf({ current }: NodeSetup): string {
  const { redirectPort = 80, httpsPort = 443 } = current?.ports ?? {};
  return `${redirectPort} and ${httpsPort}`;
}

function isContainer({ current }: NodeSetup): boolean {
  return current?.restart?.start?.kind === "container";
}

function PublicRestart(setup: NodeSetup) {
  if (setup.current?.restart === null) {
    return (
      <li>
        <b>{setup.node.name} already has the right flags,</b> and needs no restart.
      </li>
    );
  }
  return (
    <li>
      <b>Restart {setup.node.name}.</b>{" "}
      It accepts the terms of Let's Encrypt, and obtains a certificate.{" "}
      {isContainer(setup) && `Publish the container's ports ${portsOf(setup)} too. `}
      <Restart {...setup} />
      {setup.current?.mode && setup.current.mode !== "https" && (
        <p>
          This replaces{" "}
          <code>--{setup.current.mode}</code>, so devices that use this node over HTTPS must switch
          to the new name.
        </p>
      )}
    </li>
  );
}

/** How to restart a node with its new flags. */
export function Restart({ flags, current }: NodeSetup) {
  const { start, unset = [] } = current?.restart ?? {};
  return (
    <>
      {unset.length > 0 && <b class="said">First remove {listed(unset)}.</b>} {start
        ? restartSteps[start.kind]
        : `Add these flags to the ${current ? "cluster's" : "usual"} command:`}
      {start ? <RestartCommand {...start} /> : <Command text={flags.join(" ")} />}
    </>
  );
}
