// The part of "Network access" about the local network: its state, and the buttons that change it.

import type { NetworkSwitches } from "../../../../shared/upkeep/admin/node_calls.ts";
import { TrustSteps, type TrustView } from "../../access/trust_steps.tsx";
import { Checkbox, Hidden } from "../../base/fields.tsx";
import { Section, TextNotice } from "../../base/picture.tsx";
import { agreeing, listed } from "../../base/words.ts";
import { isLanReady, type NodeSetup, Restart } from "./network_steps.tsx";
import { type NetworkPlan, switchFields } from "./open_network.tsx";

export interface LocalNetworkView {
  /** The plan for turning both switches on. */
  readonly plan: NetworkPlan;
  /** The commands of the nodes that the switches cannot change. */
  readonly commands: readonly NodeSetup[];
  /** The serving node's address for other devices; undefined while it has none. */
  readonly lanUrl: string | undefined;
  /** The ID of a change that is still running. */
  readonly runningJob: string | undefined;
  readonly trust: TrustView | undefined;
}

/** The section. */
export function LocalNetwork(view: LocalNetworkView) {
  const { plan: { nodes }, lanUrl, trust, runningJob } = view;
  const closed = nodes.filter(({ state }) => state?.isOpen === false).map(({ name }) => name);
  const plain = nodes.filter(({ state }) => state?.isOpen && state.mode === null)
    .map(({ name }) => name);
  return (
    <Section id="lan" title="This network" look="block-s stack">
      {lanUrl === undefined
        ? <p>Let other devices in your home, office or VPN use the pool, and add machines to it.</p>
        : (
          <TextNotice sign="seeding" tone="held">
            <b>The pool is open to your network</b> at <a href={lanUrl}>{lanUrl}</a>.
            {closed.length > 0 &&
              ` ${listed(closed)} ${agreeing(closed.length, "accepts")} only local connections.`}
            {plain.length > 0 && ` ${listed(plain)} ${agreeing(plain.length, "has")} no HTTPS.`}
          </TextNotice>
        )}
      {nodes.map(({ name, state }) =>
        state?.failure && (
          <TextNotice sign="suspect" tone="wanted">
            <b>{name} could not listen on the network:</b> {state.failure}.
          </TextNotice>
        )
      )}
      {runningJob === undefined ? <Buttons {...view} /> : (
        <TextNotice sign="looking">
          The nodes are restarting. <a href={`/ui/network/job?job=${runningJob}`}>Follow that</a>
        </TextNotice>
      )}
      <Commands {...view} />
      {trust && (
        <details class="configuration">
          <summary>Trust the pool's certificate on each device</summary>
          <p>
            Its browser then moves to HTTPS by itself. Members see these steps when they log in;
            send them the fingerprint. Links and invitations keep using HTTP, so that guests need no
            certificate, and others on this network can read that traffic.
          </p>
          <TrustSteps {...trust} />
        </details>
      )}
    </Section>
  );
}

function Buttons({ plan, lanUrl }: LocalNetworkView) {
  const states = plan.nodes.flatMap(({ takesPart, state }) => takesPart && state ? [state] : []);
  const mayOpen = states.some(({ isOpen }) => !isOpen);
  const link = (label: string, wish: NetworkSwitches) => (
    <a class="btn" href={`/ui/network/change?${new URLSearchParams(switchFields(wish))}`}>
      {label}
    </a>
  );
  return (
    <form action="/ui/network/change" class="switches">
      <Hidden network="on" />
      {mayOpen && <Checkbox name="https" checked>Also serve HTTPS, which needs no domain</Checkbox>}
      <div class="acts">
        {mayOpen
          ? <button type="submit" class="btn btn-main">Open to my network…</button>
          : lanUrl && <a class="btn btn-main" href="/ui/node/add">Add a machine…</a>}
        {!mayOpen && states.some(({ needsRestart }) => needsRestart) &&
          link("Turn on HTTPS…", { network: true, httpsLan: true })}
        {!mayOpen && states.some(({ saved }) => saved.httpsLan) &&
          link("Turn off HTTPS…", { network: true, httpsLan: false })}
        {states.some(({ saved }) => saved.network) &&
          link("Close to my network…", { network: false, httpsLan: false })}
      </div>
    </form>
  );
}

/** One command for each machine that needs one. The nodes of its disks share that command. */
function Commands({ plan, commands }: LocalNetworkView) {
  const machines = Map.groupBy(
    commands.filter((setup) => !isLanReady(setup)),
    ({ node, current }) => `${node.zone} ${current?.restart?.start?.command}`,
  );
  return (
    <>
      {[...machines.values()].map((group) => {
        const [first] = group;
        const obstacle = plan.nodes.find(({ id }) => id === first?.node.id)?.obstacle;
        return first && (
          <div>
            <b>Restart {listed(group.map(({ node }) => node.name))} yourself,</b> because{" "}
            {obstacle}. <Restart {...first} />
          </div>
        );
      })}
    </>
  );
}
