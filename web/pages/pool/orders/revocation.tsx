// The dialogue that shuts out a lost machine, and the list of what remains to be replaced.

import type {
  CredentialRow,
  RevocationPlan,
  RevocationStatus,
  RevokeRequest,
} from "../../../../shared/api/revocation_answers.ts";
import {
  describeCredential,
  describeOtherEffects,
  describeUnconfirmed,
} from "../../../../shared/words/revocation_words.ts";
import { Checkbox } from "../../base/fields.tsx";
import { Head, Page, type PageProps } from "../../base/frame.tsx";
import { type FormOutcome, Outcome } from "../../base/outcome.tsx";
import { CopyField, Details, Section, TextNotice, withCode } from "../../base/picture.tsx";
import { listed } from "../../base/words.ts";

interface RevokeView {
  readonly request: RevokeRequest;
  /** The names of the nodes that would be shut out. */
  readonly names: readonly string[];
  /** Null if the request cannot be planned. */
  readonly plan: RevocationPlan | null;
  /** Shown before it takes effect, so that a lost response locks nobody out. */
  readonly token: string;
  readonly refusal: string | null;
}

interface RevocationView {
  readonly status: RevocationStatus;
  readonly outcome: FormOutcome;
  /** Directly after a revocation: the nodes that have not confirmed it. */
  readonly unconfirmed: readonly string[] | null;
}

const previewRowsMax = 20;
const pausedRowsMax = 200;

/** The plan of a revocation, with the form that confirms it. */
export function RevokePage({ view, frame }: PageProps<RevokeView>) {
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
      <Outcome refusal={refusal} told={null} />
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
          <Section id="steps" title="Left for you to do">
            {plan.checklist.map(({ action }) => <p class="block-end">{withCode(action)}</p>)}
          </Section>
          <Options request={request} />
          <Confirmation {...view} plan={plan} />
        </>
      )}
    </Page>
  );
}

/** The open steps, and the paused links and keys that the visitor may decide about. */
export function RevocationPage({ view, frame }: PageProps<RevocationView>) {
  const { status: { state, paused, checklist }, outcome, unconfirmed } = view;
  const late = unconfirmed?.length ? ` ${describeUnconfirmed(unconfirmed)}` : "";
  const told = unconfirmed ? `The pool has a new secret and admin token.${late}` : outcome.told;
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
      <Outcome refusal={outcome.refusal} told={told} />
      {checklist.length > 0 && (
        <Section id="steps" title="Open steps">
          {checklist.map(({ id, action }) => (
            <form method="post" action="/ui/revocation" class="setting">
              <input type="hidden" name="id" value={id} />
              <div>{withCode(action)}</div>

              <button type="submit" class="btn" name="decision" value="done">Mark as done</button>
            </form>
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
        {rows.slice(0, previewRowsMax).map((row) => <li class="said">{describeCredential(row)}
        </li>)}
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
  { request, names, plan, token }: RevokeView & { readonly plan: RevocationPlan },
) {
  return (
    <Section id="confirm" title="Confirm">
      <form method="post" action="/ui/revoke" class="stack">
        {[...fieldsOf(request)].map(([name, value]) => (
          <input type="hidden" name={name} value={value} />
        ))}
        {plan.revoked.map(({ id }) => <input type="hidden" name="confirmed" value={id} />)}
        <input type="hidden" name="token" value={token} />
        <CopyField label="The new admin token (shown only once)" value={token} />
        <Checkbox required>
          <span>I have saved it</span>
        </Checkbox>
        {plan.risks.length > 0 && (
          <Checkbox name="force" required>
            <span>I accept that {plan.risks.join("; ")}</span>
          </Checkbox>
        )}
        <div class="acts">
          <button type="submit" class="btn btn-risk">
            {names.length > 0 ? `Revoke access for ${listed(names)}` : "Replace them"}
          </button>
          <a class="btn" href="/ui/nodes">Cancel</a>
        </div>
      </form>
    </Section>
  );
}

function PausedRow({ row }: { readonly row: CredentialRow }) {
  return (
    <form method="post" action="/ui/revocation" class="setting">
      <input type="hidden" name="id" value={row.id} />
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
    </form>
  );
}

function fieldsOf({ nodes, keepAccess, diskOnly }: RevokeRequest): URLSearchParams {
  const fields = new URLSearchParams(nodes.map((node) => ["node", node]));
  if (keepAccess) fields.set("keep-access", "1");
  if (diskOnly) fields.set("disk-only", "1");
  return fields;
}
