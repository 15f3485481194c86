// "Network access": asks who should reach the pool, shows the steps, and checks the result.

import type { Origins } from "../../../../shared/access/address/origins.ts";
import type { AccessWay } from "../../../../shared/upkeep/admin/access_recipes.ts";
import type { AddressFinding } from "../../../../shared/api/address_answers.ts";
import type { NodeSnapshot } from "../../../../shared/cluster/membership/status.ts";
import { qrCode } from "../../../charts/qr_code.ts";
import { refusalAttributes, SelectField, TextField } from "../../base/fields.tsx";
import { Head, Page, type PageProps } from "../../base/frame.tsx";
import { Picture, Section, TextNotice } from "../../base/picture.tsx";
import { LocalNetwork, type LocalNetworkView } from "./local_network.tsx";
import { type NodeSetup, PortSteps, ProxySteps, TunnelSteps } from "./network_steps.tsx";
import { buttonForm, Form, FormNotice } from "../../base/form.tsx";
import { type FormSpec, resultOf, resultType } from "../../base/form_spec.ts";

/** Makes a public name the pool's address. */
export const useNameForm = {
  action: "/ui/forms/network/use-name",
  subject: ["name"],
  fields: {},
} as const satisfies FormSpec;

/** Checks whether a public name leads to the pool. */
export const checkNameForm = {
  action: "/ui/forms/network/check-name",
  subject: ["name"],
  result: resultType<readonly AddressFinding[]>(),
  fields: {},
} as const satisfies FormSpec;

interface AccessView {
  /** Why the chosen name cannot be used. */
  readonly refusal: string | undefined;
  readonly origins: Origins;
  readonly lan: LocalNetworkView;
  readonly choice: {
    readonly way: Exclude<AccessWay, "lan"> | undefined;
    readonly node: string;
    readonly name: string;
  };
  readonly nodes: readonly NodeSnapshot[];
  /** The node that the choice affects; undefined until it is complete. */
  readonly setup: NodeSetup | undefined;
  readonly customUrl: string | null;
}

const ways = {
  port: ["Through forwarded ports", "You can open ports 80 and 443."],
  proxy: ["Through your proxy", "You run Caddy, nginx or Apache."],
  tunnel: [
    "Through a tunnel",
    "Tailscale Funnel, Cloudflare Tunnel or a rented host. No open port.",
  ],
} as const;
const publicSteps = { port: PortSteps, proxy: ProxySteps, tunnel: TunnelSteps };
const findingLooks = {
  passed: { label: "Passed", sign: "seeding", tone: "held" },
  failed: { label: "Failed", sign: "dead", tone: "risk" },
  pending: { label: "To do", sign: "looking", tone: "wanted" },
  unknown: { label: "Not confirmed", sign: "looking", tone: "wanted" },
} as const;

/** The whole page. */
export function NetworkAccessPage({ view, frame }: PageProps<AccessView>) {
  const { origins, choice: { way, name }, setup } = view;
  const Steps = way && publicSteps[way];
  return (
    <Page view={frame} title="Network access" page="network" look="narrow">
      <Head
        title="Who should reach this pool?"
        says={`${describeAccess(origins)} They start with ${origins.link.url}.`}
      />
      <FormNotice frame={frame} />
      <LocalNetwork {...view.lan} />
      <Section id="internet" title="The internet" look="block stack">
        <Question {...view} />
      </Section>
      {way && Steps && setup && (
        <Section id="steps" title={ways[way][0]} look="block stack">
          <ol class="steps">
            <li>
              <b>Review the login policy</b> under{" "}
              <a href="/ui/people">People</a>, because the login page becomes public too. Consider
              requiring a second factor.
            </li>
            <Steps name={name} setup={setup} />
            <FinalSteps view={view} frame={frame} />
          </ol>
        </Section>
      )}
      <p class="caption">
        To save upload bandwidth, cache popular links on <a href="/ui/edge">edge nodes</a>.
      </p>
    </Page>
  );
}

/** Says who can open the links of this pool. */
export function describeAccess({ link: { reach }, isConfigured }: Origins): string {
  if (reach !== "anyone") return `Links work on this ${reach} only.`;
  return isConfigured ? "Links use a public address." : "Links use the address that you opened.";
}

function Question({ choice, nodes, refusal }: AccessView) {
  return (
    <form action="/ui/network#steps" class="stack access-ways">
      <fieldset>
        <legend class="sr">How the internet reaches this pool</legend>
        {Object.entries(ways).map(([way, [label, hint]]) => (
          <label class="check">
            <input type="radio" name="way" value={way} checked={way === (choice.way ?? "port")} />
            <span>
              <b>{label}.</b> <span class="soft">{hint}</span>
            </span>
          </label>
        ))}
      </fieldset>
      <div class="fields">
        <TextField
          label="Your public DNS name"
          name="name"
          value={choice.name}
          placeholder="files.example.org"
          {...refusal !== undefined && refusalAttributes(refusal)}
        />
        <SelectField
          label="Node that serves it"
          name="node"
          value={choice.node}
          options={nodes.map(({ id, name }) => [id, name] as const)}
        />
      </div>
      <div class="acts">
        <button type="submit" class="btn">Show the steps</button>
      </div>
    </form>
  );
}

function FinalSteps({ view: { choice: { name }, customUrl }, frame }: PageProps<AccessView>) {
  const [url, findings] = [`https://${name}`, resultOf(frame, checkNameForm)];
  return (
    <>
      <li>
        <b>Make {name} the pool's address,</b>{" "}
        so that every node accepts it and uses it in links. You can undo this under{" "}
        <a href="/ui/settings#address">Settings</a>.
        {customUrl === url
          ? <Findings findings={[{ state: "passed", text: `The pool's address is ${url}.` }]} />
          : (
            <Form {...buttonForm(useNameForm, { name })} look="findings">
              <button type="submit" class="btn">Use this name</button>
            </Form>
          )}
      </li>
      <li id="check">
        <b>Check the result</b> from inside the pool.
        <Form {...buttonForm(checkNameForm, { name })} look="findings">
          <button type="submit" class="btn">Check now</button>
        </Form>
        {findings && <Findings findings={findings} />}
      </li>
      <li>
        <div class="with-qr">
          <p>
            <b>Try it from outside,</b>{" "}
            which the pool cannot do itself. Turn off Wi-Fi on a phone, and open{" "}
            <a href={url} class="said">{url}</a>. If the login page appears, share a file, and open
            its link on the phone.
          </p>
          <Picture svg={qrCode(url)} />
        </div>
      </li>
    </>
  );
}

function Findings({ findings }: { readonly findings: readonly AddressFinding[] }) {
  return (
    <div class="findings said">
      {findings.map(({ state, text }) => {
        const { label, ...look } = findingLooks[state];
        return (
          <TextNotice {...look}>
            <b>{label}:</b> {text}
          </TextNotice>
        );
      })}
    </div>
  );
}
