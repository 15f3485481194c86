// The confirmation of "Open to my network" or its undo, the job's progress, and its result.

import { helpPath } from "../../base/help_topics.ts";
import * as v from "valibot";
import { reachOf } from "../../../../shared/access/address/reach.ts";
import type { BucketView } from "../../../../shared/api/bucket_answers.ts";
import { publicWords } from "../../../../shared/files/buckets/public_access.ts";
import type { JobSnapshot } from "../../../../shared/upkeep/admin/job.ts";
import type { CallOutput, NetworkSwitches } from "../../../../shared/upkeep/admin/node_calls.ts";
import type { TrialSetup } from "../../../../shared/upkeep/admin/trial_setup.ts";
import { formatSize } from "../../../../shared/base/units.ts";
import { capital } from "../../../../shared/base/words.ts";
import { Crumbs, Head, Live, Page, type PageProps } from "../../base/frame.tsx";
import { Command, CopyField, Refusal, TextNotice, withCode } from "../../base/picture.tsx";
import { agreeing, listed } from "../../base/words.ts";
import { AwaitArrivals } from "../nodes/add_machine.tsx";
import { Checkbox } from "../../base/fields.tsx";
import { bindForm, type BoundForm, buttonForm, Form, FormNotice } from "../../base/form.tsx";
import { type FormSpec, resultType } from "../../base/form_spec.ts";

export type NetworkPlan = CallOutput<"network.plan">;

interface ChangeView {
  readonly wish: NetworkSwitches;
  readonly plan: NetworkPlan;
  readonly setup: TrialSetup;
  readonly publicBuckets: readonly Pick<BucketView, "name" | "public">[];
  /** The dashboard's new address, if the change closes the one in use. */
  readonly nextUrl: string | undefined;
}

/** The end of the job. `invitation` is the token, or else the reason why there is none. */
export interface OpenedView {
  readonly url: string;
  readonly hasHttps: boolean;
  readonly invitation: { readonly token: string } | { readonly refusal: string };
  /** Null unless the node runs in a terminal. */
  readonly serviceCommand: string | null;
  /** The shortened IDs of the pool's nodes. */
  readonly known: string;
}

/** Starts the job that applies the switches. */
export const networkForm = {
  action: "/ui/forms/network/change",
  subject: [],
  fields: {
    network: v.boolean(),
    httpsLan: v.boolean(),
    retire: v.array(v.string()),
    sharesDisks: v.boolean(),
  },
} as const satisfies FormSpec;

/** Creates the invitation that ends the job's page. */
export const openedForm = {
  action: "/ui/forms/network/invite",
  subject: [],
  result: resultType<OpenedView>(),
  fields: {},
} as const satisfies FormSpec;

const crumbs = <Crumbs href="/ui/network" group="Network access" here="This network" />;

/** The query parameters of a wish. */
export function switchFields({ network, httpsLan }: NetworkSwitches): Record<string, string> {
  return { ...network && { network: "on" }, ...httpsLan && { https: "on" } };
}

/** Says what will change, and asks for confirmation. */
export function NetworkChangePage({ view, frame }: PageProps<ChangeView>) {
  const { wish, plan } = view;
  const opened = plan.nodes.filter(({ takesPart, state }) => takesPart && !state?.isOpen);
  const retire = view.setup.spare.map(({ id }) => id);
  const form = bindForm(frame, networkForm, { shown: { ...wish, retire, sharesDisks: true } });
  const [title, label] = !wish.network
    ? ["Close this pool to your network?", "Close it"]
    : opened.length > 0
    ? ["Open this pool to your network?", "Open it"]
    : wish.httpsLan
    ? ["Turn on HTTPS for your network?", "Turn it on"]
    : ["Turn off HTTPS for your network?", "Turn it off"];
  return (
    <Page view={frame} title="Network access" page="network" look="narrow">
      <Head above={crumbs} title={title} says="You can change this under Network access." />
      <FormNotice frame={frame} />
      {!frame.forms.refused && <Refusal text={plan.refusal && `${capital(plan.refusal)}.`} />}
      <Form {...form.props} hidden={{ ...wish }} look="stack">
        <ul class="effects">
          {wish.network ? <Opening {...view} opened={namesOf(opened)} /> : <Closing />}
          <Restarts {...view} />
        </ul>
        <SetupChoices {...view.setup} form={form} />
        <div class="acts">
          <a class="btn" href="/ui/network">Cancel</a>
          <button type="submit" class="btn btn-main" disabled={plan.refusal !== null}>
            {label}
          </button>
        </div>
      </Form>
    </Page>
  );
}

function namesOf(nodes: NetworkPlan["nodes"]): string[] {
  return nodes.map(({ name }) => name);
}

function Opening(
  { wish, plan, publicBuckets, opened }: ChangeView & { readonly opened: string[] },
) {
  const withPublic = namesOf(plan.nodes.filter(({ state }) => state?.isPublic && !state.isOpen));
  return (
    <>
      {opened.length > 0 && (
        <>
          <li>
            <b>Other devices can connect to {listed(opened)}</b>{" "}
            on every network of this machine, and from the internet if it has a public address. They
            need a login, a key or a share link.
          </li>
          <li>
            {publicBuckets.length === 0 ? <b>No bucket is public.</b> : (
              <>
                <b>These buckets become reachable without a login:</b> {listed(
                  publicBuckets.map((bucket) => `${bucket.name} (${publicWords[bucket.public]})`),
                )}.
              </>
            )}
            {withPublic.length > 0 &&
              ` Because of --public, anyone can read content by its CID at ${listed(withPublic)}.`}
          </li>
        </>
      )}
      <li>
        {wish.httpsLan
          ? (
            <>
              <b>HTTPS is on, beside HTTP.</b>{" "}
              A device uses it once it trusts the pool's certificate.
            </>
          )
          : (
            <>
              <b>HTTPS is off,</b> so others on the network can read passwords and files in transit.
            </>
          )}
      </li>
    </>
  );
}

function SetupChoices(
  { disks, spare, form }: TrialSetup & { readonly form: BoundForm<typeof networkForm> },
) {
  const sizes = disks.map(({ budgetBytes, nodes }) =>
    `${formatSize(budgetBytes)} ${nodes.length > 1 ? "shared by" : "for"} ${
      listed(namesOf([...nodes]))
    }`
  );
  return (
    <>
      {disks.length > 0 && (
        <Checkbox {...form.box("sharesDisks")}>
          Use most of the free disk space: {sizes.join("; ")}
        </Checkbox>
      )}
      {spare.length > 0 && (
        <p>
          <b>Keep one node on each disk,</b>{" "}
          because copies on one disk are lost together. A retired node hands over its data and
          leaves the pool permanently. Files then have fewer copies until you add machines.
        </p>
      )}
      {spare.map(({ id, name, beside }) => (
        <Checkbox {...form.box("retire", id)}>
          Retire {name}, which{" "}
          {beside === null ? "was killed or has crashed" : `shares a disk with ${beside}`}
        </Checkbox>
      ))}
    </>
  );
}

function Closing() {
  return (
    <>
      <li>
        <b>Only this machine can connect,</b>{" "}
        over HTTP. Links, drives and browsers on other devices stop working.
      </li>
      <li>
        <b>The pool keeps its secret,</b> so they work again if you reopen it.
      </li>
    </>
  );
}

function Restarts({ plan: { nodes, killed }, nextUrl }: ChangeView) {
  const restarted = nodes.filter(({ takesPart, state }) => takesPart && state?.needsRestart);
  const count = restarted.length;
  const waiting = killed.filter(({ isWaiting }) => isWaiting).map(({ name }) => name);
  return (
    <>
      {waiting.length > 0 && (
        <li>
          <b>The failure drill ends:</b> {listed(waiting)} {agreeing(waiting.length, "starts")}{" "}
          again first.
        </li>
      )}
      {count > 0 && (
        <li>
          <b>
            {listed(namesOf(restarted))} {agreeing(count, "restarts")}
            {count > 1 && " in turn"}.
          </b>{" "}
          Transfers are interrupted{nodes.length < 3 && ", and writes pause"}{" "}
          for a few seconds.{nextUrl === undefined && " You stay logged in."}
        </li>
      )}
      {nextUrl !== undefined && (
        <li>
          <b>The address that you are using stops working.</b> Afterwards, log in at{" "}
          <code>{nextUrl}</code>
          {reachOf(nextUrl) === "machine" && " on this node's machine"}.
        </li>
      )}
      {nodes.filter(({ obstacle }) => obstacle !== null).map(({ name, obstacle, takesPart }) => (
        <li>
          <b>{name} {takesPart ? "changes only in part" : "does not change"},</b> because{" "}
          {obstacle}.
        </li>
      ))}
    </>
  );
}

/** Follows the job, and then shows its result. */
export function NetworkJobPage(
  { view, frame }: PageProps<{
    readonly id: string;
    readonly job: JobSnapshot | undefined;
    readonly isOpen: boolean;
  }>,
) {
  return (
    <Page view={frame} title="Network access" page="network" look="narrow">
      <div id="network-job">
        <Live part={`/ui/part/network?${new URLSearchParams({ job: view.id })}`} seconds={1}>
          <NetworkProgress {...view} />
        </Live>
      </div>
    </Page>
  );
}

/** The live part. `job` is undefined while its node restarts; `isOpen` is this node's state. */
export function NetworkProgress(
  { job, isOpen }: { readonly job: JobSnapshot | undefined; readonly isOpen: boolean },
) {
  const back = <a class="btn" href="/ui/network">Back to network access</a>;
  if (job?.state === "failed" || job?.state === "cancelled") {
    return (
      <>
        <Head
          above={crumbs}
          title="The change did not finish."
          says="The pool keeps running, and nodes that have restarted keep their new settings."
        />
        <div class="stack">
          <Refusal text={`${job.error?.detail ?? "The job was cancelled"}.`} />
          <div class="acts">{back}</div>
        </div>
      </>
    );
  }
  if (job?.state !== "done") {
    return (
      <>
        <Head
          above={crumbs}
          title="Restarting the nodes…"
          says="This page updates automatically."
        />
        <TextNotice sign="looking">{capital(job?.note || "waiting for the nodes")}.</TextNotice>
      </>
    );
  }
  if (!isOpen) {
    return (
      <>
        <Head above={crumbs} title="This node accepts only its own machine." />
        <div class="acts">{back}</div>
      </>
    );
  }
  // An invitation contains the pool's secret, so only a POST request creates one.
  return (
    <>
      <Head above={crumbs} title="The pool is open to your network." />
      <Form
        {...buttonForm(openedForm, {})}
        look=""
        hx-post={openedForm.action}
        hx-trigger="load, submit"
        hx-select="#network-job"
        hx-target="#network-job"
        hx-swap="outerHTML"
      >
        <button type="submit" class="btn btn-main">Show the address and an invitation</button>
      </Form>
    </>
  );
}

/** The address for other devices, and the command that adds a second machine. */
export function NetworkOpenedPage({ view, frame }: PageProps<OpenedView>) {
  const { url, hasHttps, invitation, serviceCommand, known } = view;
  const flags = `--host 0.0.0.0 ${hasHttps ? "--https-lan " : ""}`;
  return (
    <Page view={frame} title="Network access" page="network" look="narrow">
      <div id="network-job">
        <Head above={crumbs} title="The pool is open to your network." />
        <div class="stack">
          <CopyField label="Address for other devices" value={url} />
          {reachOf(url) === "machine" && (
            <TextNotice sign="suspect" tone="wanted">
              <b>This machine has no network address,</b>{" "}
              so nothing here works from another one. Connect it, and then reload this page.
            </TextNotice>
          )}
          <p>
            If they cannot connect, check this machine's firewall. In WSL, use mirrored networking.
          </p>
          {serviceCommand !== null && (
            <>
              <p>
                <b>To keep this node running without a terminal,</b> stop it with Ctrl+C,{" "}
                <a href={`${helpPath}/docs/install.md`}>install the command</a>{" "}
                if you have not yet, and run:
              </p>
              <Command text={serviceCommand} />
            </>
          )}
          <p>
            Invite those who should log in under <a href="/ui/people">People</a>. {hasHttps && (
              <>
                For HTTPS, <a href="/ui/network#lan">trust the pool's certificate</a>{" "}
                on each device.
              </>
            )}
          </p>
          {"refusal" in invitation
            ? <TextNotice sign="suspect" tone="wanted">{withCode(invitation.refusal)}</TextNotice>
            : (
              <>
                <p>
                  <b>To add a machine,</b>{" "}
                  run this command with Skyring on it. It contains the pool's secret, so keep it
                  private.
                </p>
                <Command text={`deno task node ${flags}--join ${invitation.token}`} />
                <p>
                  To install Skyring there first, or to run it as a service, use{" "}
                  <a href="/ui/node/add">Add a machine</a>.
                </p>
                <AwaitArrivals known={known} />
              </>
            )}
        </div>
      </div>
    </Page>
  );
}
