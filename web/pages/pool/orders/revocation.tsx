// The dialogue that shuts out a lost machine, and the list of what remains to be replaced.

import * as v from "valibot";
import {
  type CredentialRow,
  decisionBody,
  type RevocationPlan,
  type RevocationStatus,
  type RevokeRequest,
} from "../../../../shared/api/revocation_answers.ts";
import {
  describeCredential,
  describeOtherEffects,
} from "../../../../shared/words/revocation_words.ts";
import { Checkbox, Hidden } from "../../base/fields.tsx";
import { Head, Page, type PageProps } from "../../base/frame.tsx";
import { CopyField, Details, Refusal, Section, TextNotice, withCode } from "../../base/picture.tsx";
import { listed } from "../../base/words.ts";
import { bindForm, buttonForm, Form, FormNotice } from "../../base/form.tsx";
import type { FormSpec } from "../../base/form_spec.ts";
import { ticked, trimmed } from "../../base/field_shapes.ts";
import { type PermanentLink, PermanentLinks } from "../../access/permanent_links.tsx";

export interface RevokeView {
  readonly request: RevokeRequest;
  /** The names of the nodes that would be shut out. */
  readonly names: readonly string[];
  /** Null if the request cannot be planned. */
  readonly plan: RevocationPlan | null;
  /** Shown before it takes effect, so that a lost response locks nobody out. */
  readonly token: string;
  /** Why there is no plan. */
  readonly refusal: string | null;
}

/** Confirms the plan on the page, and no other. */
export const revokeForm = {
  action: "/ui/forms/revocation/revoke",
  subject: [],
  fields: {
    /** The nodes that the plan showed. */
    nodes: ticked,
    keepAccess: v.boolean(),
    force: v.boolean(),
    token: trimmed,
  },
} as const satisfies FormSpec;

/** Marks a step as done, or keeps or discards a paused credential. */
export const decisionForm = {
  action: "/ui/forms/revocation/decide",
  subject: ["id"],
  fields: { decision: decisionBody.entries.action },
} as const satisfies FormSpec;

const previewRowsMax = 20;
const pausedRowsMax = 200;

/** The plan of a revocation, with the form that confirms it. */
export function RevokePage(
  { view, frame }: PageProps<RevokeView & { readonly published: readonly PermanentLink[] }>,
) {
  const { request, names, plan, refusal } = view;
  const title = names.length > 0
    ? `Revoke access for ${listed(names)}?`
    : "Replace the pool secret and admin token?";
  const removal = names.length > 0 ? `${listed(names)} will be shut out of the pool. ` : "";
  return (
    <Page view={frame} title={title} page={names.length > 0 ? "nodes" : "settings"} look="settings">
      <Head
        title={title}
        says={plan
          ? `${removal}Everyone is logged out, and the admin token is replaced. Nothing ` +
            "changes until you confirm below."
          : ""}
      />
      {frame.forms.refused === undefined && <Refusal text={refusal} />}
      {plan && (
        <>
          {names.length > 0 && (
            <TextNotice sign="dead" tone="risk">
              <b>Whoever has the disk can still read the files on it, unless it is encrypted.</b>
              {" "}
              Revoking cannot erase anything on {listed(names, "or")}.
            </TextNotice>
          )}
          <Section id="effects" title="Nodes and logins">
            {describeOtherEffects(plan).map((line) => <p class="block-end">{withCode(line)}</p>)}
          </Section>
          <Preview id="paused" title="Paused until the owner decides" rows={plan.paused} />
          <Preview id="kept" title="Kept, even for whoever has the disk" rows={plan.kept} />
          <PermanentLinks links={view.published} survives="this revocation" />
          <Section id="steps" title="Left for you to do">
            {plan.checklist.map(({ action }) => <p class="block-end">{withCode(action)}</p>)}
          </Section>
          <Options request={request} />
          <Confirmation view={{ ...view, plan }} frame={frame} />
        </>
      )}
    </Page>
  );
}

/** The open steps, and the paused links and keys that the visitor may decide about. */
export function RevocationPage({ view, frame }: PageProps<RevocationStatus>) {
  const { state, paused, checklist } = view;
  const summary = paused.length + checklist.length === 0
    ? "Nothing remains to be replaced."
    : "A lost machine or a former admin may know these credentials.";
  return (
    <Page view={frame} title="Credentials to replace" page={null} look="settings">
      <Head
        title="Credentials to replace"
        says={state === "running"
          ? (
            <>
              Sessions, keys and links are still being updated.{" "}
              <a href="/ui/revocation">Check again</a>
            </>
          )
          : summary}
      />
      <FormNotice frame={frame} />
      {checklist.length > 0 && (
        <Section id="steps" title="Open steps">
          {checklist.map(({ id, action }) => (
            <Form {...buttonForm(decisionForm, { id })} look="setting">
              <div>{withCode(action)}</div>

              <button type="submit" class="btn" name="decision" value="done">Mark as done</button>
            </Form>
          ))}
        </Section>
      )}
      {paused.length > 0 && (
        <Section id="paused" title="Paused links and keys" small={paused.length}>
          <p>Anything that you keep also works for whoever has the lost disk.</p>
          {paused.slice(0, pausedRowsMax).map((row) => <PausedRow row={row} />)}
          {paused.length > pausedRowsMax && <p>More appear as you decide about these.</p>}
        </Section>
      )}
    </Page>
  );
}

function Preview(
  { id, title, rows }: {
    readonly id: string;
    readonly title: string;
    readonly rows: readonly CredentialRow[];
  },
) {
  if (rows.length === 0) return null;
  return (
    <Section id={id} title={title} small={rows.length}>
      <ul>
        {rows.slice(0, previewRowsMax).map((row) => (
          <li class="said">{describeCredential(row)}</li>
        ))}
        {rows.length > previewRowsMax && <li>and {rows.length - previewRowsMax} more</li>}
      </ul>
    </Section>
  );
}

/** Each option is a link to another plan, so the confirmed plan is always the one on screen. */
function Options({ request }: Pick<RevokeView, "request">) {
  const { keepAccess, diskOnly, nodes } = request;
  const hrefWith = (change: Partial<RevokeRequest>): string =>
    `/ui/revoke?${fieldsOf({ ...request, ...change })}`;
  return (
    <Section id="options" title="Other plans">
      <p class="block-end">
        <a href={hrefWith({ keepAccess: !keepAccess })}>
          {keepAccess
            ? "Pause the exposed links and keys"
            : "Nobody can read the disk: keep links and members' keys"}
        </a>
      </p>
      {nodes.length > 0 && (
        <p>
          <a href={hrefWith({ diskOnly: !diskOnly })}>
            {diskOnly
              ? "The whole machine is lost"
              : "Only this disk is lost: keep the machine's other nodes"}
          </a>
        </p>
      )}
    </Section>
  );
}

function Confirmation(
  { view: { request, names, plan, ...view }, frame }: PageProps<
    RevokeView & { readonly plan: RevocationPlan }
  >,
) {
  // After a refusal, this is the token that the admin has already saved.
  const form = bindForm(frame, revokeForm, { shown: { token: view.token } });
  const token = form.text("token").value;
  return (
    <Section id="confirm" title="Confirm">
      <Form {...form.props} look="stack">
        <Hidden nodes={plan.revoked.map(({ id }) => id)} keepAccess={request.keepAccess} />
        <input type="hidden" name="token" value={token} />
        <CopyField label="The new admin token (shown only once)" value={token} />
        <Checkbox required>
          <span>I have saved it</span>
        </Checkbox>
        {plan.risks.length > 0 && (
          <Checkbox {...form.box("force")} required>
            <span>I accept that {plan.risks.join("; ")}</span>
          </Checkbox>
        )}
        <div class="acts">
          <button type="submit" class="btn btn-risk">
            {names.length > 0 ? `Revoke access for ${listed(names)}` : "Replace them"}
          </button>
          <a class="btn" href="/ui/nodes">Cancel</a>
        </div>
      </Form>
    </Section>
  );
}

function PausedRow({ row }: { readonly row: CredentialRow }) {
  return (
    <Form {...buttonForm(decisionForm, { id: row.id })} look="setting">
      <div>
        <p class="said">{describeCredential(row)}</p>
        <Details>
          <code class="said">{row.id}</code>
        </Details>
      </div>

      <button type="submit" class="btn" name="decision" value="discard">
        {row.kind === "link" ? "Replace the URL" : "Revoke"}
      </button>
      {row.mayKeep && (
        <button type="submit" class="btn btn-risk" name="decision" value="keep">
          Keep anyway
        </button>
      )}
    </Form>
  );
}

function fieldsOf({ nodes, keepAccess, diskOnly }: RevokeRequest): URLSearchParams {
  const fields = new URLSearchParams(nodes.map((node) => ["node", node]));
  if (keepAccess) fields.set("keep-access", "1");
  if (diskOnly) fields.set("disk-only", "1");
  return fields;
}
