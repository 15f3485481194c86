// The recipes for Tailscale Funnel and Cloudflare Tunnel. To a node, both are reverse proxies on
// its own machine.

import { tunnelServiceCommands } from "../../../shared/upkeep/admin/access_recipes.ts";
import { Command } from "../base/picture.tsx";

/** `target` is the node's host and port. */
type Site = Readonly<Record<"name" | "target", string>>;

const untried = "This recipe has not been tried.";

/** The step that publishes a node under its machine's Tailscale name. */
export function FunnelStep(site: Site) {
  return (
    <li>
      <b>Start Tailscale Funnel</b> on the machine named {site.name}. {untried}
      <Command text={tunnelServiceCommands(site)["Tailscale Funnel"]} />
      Skyring cannot see that Funnel is on, so it keeps saying that links work on this network only.
    </li>
  );
}

/** The alternative to a proxy with an open port. */
export function CloudflareTunnel(site: Site) {
  return (
    <details class="configuration">
      <summary>Cloudflare Tunnel, without an open port</summary>
      <p>
        {untried} Cloudflare must host the DNS of {site.name}, and{" "}
        <b>can read all files and passwords that pass through it.</b>{" "}
        Skip the previous step, and add a cache rule that bypasses the cache for this name. Run the
        last command as a service:
      </p>
      <Command text={tunnelServiceCommands(site)["Cloudflare Tunnel"]} />
    </details>
  );
}
