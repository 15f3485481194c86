// The recipes for Tailscale Funnel and Cloudflare Tunnel. To a node, both are reverse proxies on
// its own machine.

import { tunnelServiceCommands } from "../../../../shared/upkeep/admin/access_recipes.ts";
import { Command } from "../../base/picture.tsx";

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

/** The alternatives to a rented host. */
export function TunnelServicesStep(site: Site) {
  return (
    <li>
      <b>Choose a tunnel.</b>{" "}
      For a rented host, continue with the next step. A tunnel service needs no host:
      <details class="configuration">
        <summary>Tailscale Funnel</summary>
        <p>
          Funnel publishes a node only under its machine's Tailscale name, such as
          attic.tail1234.ts.net. Enter that as your public DNS name above to see the steps.
        </p>
      </details>
      <details class="configuration">
        <summary>Cloudflare Tunnel</summary>
        <p>
          {untried} Cloudflare must host the DNS of {site.name}, and{" "}
          <b>can read all files and passwords that pass through it.</b>{" "}
          Add a cache rule that bypasses the cache for this name. Run the last command as a service:
        </p>
        <Command text={tunnelServiceCommands(site)["Cloudflare Tunnel"]} />
        <p>Then skip to "Make {site.name} the pool's address".</p>
      </details>
    </li>
  );
}
