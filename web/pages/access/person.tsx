// One user, for admins: invitation, rights, settings, keys, and the removal.

import type { FolderView } from "../../../shared/api/folder_answers.ts";
import type { GroupRow, KeyRow, LoginRow, UserRow } from "../../../shared/api/people_answers.ts";
import { formatSize } from "../../../shared/base/units.ts";
import {
  failedLoginsText,
  keysPauseText,
  loginText,
  usedText,
} from "../../../shared/words/people_words.ts";
import { attachedWithin } from "../../../shared/jobs/folders/attachment.ts";
import { Checkbox, SelectField } from "../base/fields.tsx";
import { AttachmentList } from "../files/attachments.tsx";
import type { ShareLink } from "../base/file_view.ts";
import { Crumbs, Head, Page, type PageProps } from "../base/frame.tsx";
import { type FormOutcome, Outcome, reviewField } from "../base/outcome.tsx";
import { Section } from "../base/picture.tsx";
import { QuotaField, Rights, RoleField } from "./rights.tsx";
import { Address } from "../files/share_box.tsx";
import { Sheet } from "../base/sheet.tsx";
import { KeyTable, type ShownKey, shownUserKey } from "./key_parts.tsx";
import { DisplayNameField } from "./invitation.tsx";
import { isBucketName } from "../../../shared/names/bucket_name.ts";
import { LoginTable } from "./logins.tsx";
import { exactTime } from "../base/words.ts";
import { AccountSheets, SecondFactorControls } from "./login_controls.tsx";
import { UnreadableNotice } from "../base/unreadable_notice.tsx";

export interface PersonView extends FormOutcome {
  readonly now: number;
  readonly user: UserRow;
  readonly groups: readonly GroupRow[];
  readonly keys: readonly KeyRow[];
  readonly logins: readonly LoginRow[];
  readonly sso: { readonly label: string } | undefined;
  /** The keys of others that this user has made. They end with the user. */
  readonly madeKeys: readonly ShownKey[];
  /** Who could take over the folder. */
  readonly others: readonly string[];
  /** What is attached to the user's folder. */
  readonly attached: FolderView["attached"];
  /** The fields of a refused "Settings" form, so that correcting one does not lose the others. */
  readonly typed: URLSearchParams | null;
  /** An invitation that was created just now. */
  readonly invitation:
    | Pick<ShareLink, "url" | "fallbackUrl" | "reach" | "isConfigured" | "isAdmin" | "expires">
    | null;
}

/** The whole page. */
export function PersonPage({ view, frame }: PageProps<PersonView>) {
  const { user, groups, keys, invitation, now } = view;
  const { name, role } = user;
  const inherited = groups.filter(({ members }) => members.includes(name))
    .flatMap(({ name: group, grants }) => grants.map((grant) => ({ ...grant, group })));
  return (
    <Page view={frame} title={name} page="people">
      <Head
        above={<Crumbs href="/ui/people" group="People" here={name} />}
        title={`${name} is ${
          user.suspendedAt || user.sso?.isRefused
            ? "suspended"
            : role === "admin"
            ? "an admin"
            : "a member"
        }.`}
        says={`Folder ${user.folder}: ${usedText(user)}. Login: ${loginText(user)}.`}
      >
        <Actions user={user} />
      </Head>
      <Outcome {...view} />
      {(user.isUnreadable || user.isQuotaUnreadable) && <UnreadableNotice />}
      {!isBucketName(name) && (
        <p class="soft block-end">
          Bucket names need at least 3 characters, so {user.folder}{" "}
          has no S3 access and no settings other than its quota.
        </p>
      )}
      {invitation !== null && (
        <section class="share is-held" aria-labelledby="invitation">
          <h2 id="invitation">Send this link to {name}</h2>
          <Address {...invitation} label="Invitation link">
            Whoever opens it chooses the password. It works once, until{" "}
            {exactTime(invitation.expires)}. It will not be shown again.
          </Address>
        </section>
      )}
      <Section
        id="rights"
        title="Folders"
        small={role === "admin"
          ? "Admins can access all folders, regardless of this list."
          : undefined}
      >
        <Rights grants={[...user.grants, ...inherited]} action="/ui/person/rights" name={name} />
      </Section>
      <Settings view={view} />
      <Section id="keys" title="User keys" small={`${name} can create keys on the Account page.`}>
        <KeyTable
          keys={keys.map((key) => shownUserKey(key, name))}
          now={now}
          action="/ui/person/revoke"
        />
      </Section>
      <SecondFactorControls user={user} />
      <Section id="logins" title="Sessions" small={failedLoginsText(user)}>
        <LoginTable logins={view.logins} now={now} name={name} action="/ui/person/logout" />
      </Section>
      {view.sso && <SsoLink user={user} label={view.sso.label} now={now} />}
      <AccountSheets user={user} />
      <Removal view={view} />
    </Page>
  );
}

/** A quota as the form shows it. */
export function quotaText({ quota }: UserRow): string {
  return quota === null ? "" : formatSize(quota);
}

function Actions({ user: { name, hasPassword, suspendedAt } }: Pick<PersonView, "user">) {
  return (
    <form method="post" action="/ui/person/invite" class="acts">
      <input type="hidden" name="name" value={name} />
      {hasPassword
        ? <a class="btn" href="#reset" data-sheet="reset">Reset password…</a>
        : <button type="submit" class="btn">Create a new invitation</button>}
      {suspendedAt === undefined
        ? <a class="btn" href="#suspend" data-sheet="suspend">Suspend…</a>
        : (
          <button type="submit" class="btn btn-main" formaction="/ui/person/reinstate">
            Reinstate
          </button>
        )}
      <a class="btn btn-risk" href="#remove" data-sheet="remove">Remove…</a>
    </form>
  );
}

function SsoLink(
  { user, label, now }: Pick<PersonView, "user" | "now"> & { readonly label: string },
) {
  return (
    <Section id="sso" title="Single sign-on" small={keysPauseText(user, now)}>
      <form method="post" action="/ui/person/sso" class="tools">
        <input type="hidden" name="name" value={user.name} />
        <label class="field grow">
          <span>Their subject (sub) at {label}; empty for none</span>
          <input class="input" name="subject" value={user.sso?.subject} autocomplete="off" />
        </label>
        <button type="submit" class="btn">Link</button>
      </form>
    </Section>
  );
}

function Settings({ view: { user, groups, typed } }: { readonly view: PersonView }) {
  const chosenGroups = typed?.getAll("in");
  return (
    <Section id="settings" title="Settings">
      <form method="post" action="/ui/person" class="form">
        <input type="hidden" name={reviewField} value="1" />
        <input type="hidden" name="name" value={user.name} />
        <div class="tools">
          <DisplayNameField
            label="Display name"
            value={typed?.get("displayName") ?? user.displayName}
          />
          <RoleField role={typed?.get("role") ?? user.role} />
          <QuotaField value={typed?.get("quota") ?? quotaText(user)} />
        </div>
        {groups.length > 0 && (
          <fieldset>
            <legend>Groups</legend>
            {groups.map(({ name, members }) => (
              <Checkbox
                name="in"
                value={name}
                checked={chosenGroups?.includes(name) ?? members.includes(user.name)}
              >
                {name}
              </Checkbox>
            ))}
          </fieldset>
        )}
        <Checkbox name="seeds" checked={typed?.has("seeds") ?? user.maySeed}>
          May seed from a browser tab. Such a tab can read all files of the pool.
        </Checkbox>
        <button type="submit" class="btn">Save</button>
      </form>
    </Section>
  );
}

function Removal({ view: { user, others, attached, madeKeys } }: { readonly view: PersonView }) {
  const { name, folder } = user;
  const lasting = attachedWithin(attached, folder).filter((item) => item.user !== name);
  return (
    <Sheet
      id="remove"
      action="/ui/person/remove"
      title={`Remove ${name}?`}
      says="Their sessions, keys and links stop working at once."
      given={{ name }}
      deed={`Remove ${name}`}
      risky
    >
      <div class="form">
        <fieldset>
          <legend>What should happen to {folder}, which contains {formatSize(user.used)}?</legend>
          <label class="check">
            <input type="radio" name="folder" value="keep" required />
            Keep it
          </label>
          <label class="check">
            <input type="radio" name="folder" value="trash" />
            Move it to the trash
          </label>
        </fieldset>
        {lasting.length > 0 && (
          <div>
            <p class="caption">
              The following is kept if you keep the folder, and removed if you move it to the trash:
            </p>
            <AttachmentList items={lasting} />
          </div>
        )}
        {madeKeys.length > 0 && (
          <p>
            <b>These keys are revoked too,</b> because {name} created them:{" "}
            {madeKeys.map(({ label, id }) => label || id).join(", ")}. Give their programs new keys
            first.
          </p>
        )}
        {others.length > 0 && (
          <SelectField label="If it is kept, give it to" name="heir">
            <option value="">no new owner</option>
            {others.map((other) => <option>{other}</option>)}
          </SelectField>
        )}
      </div>
    </Sheet>
  );
}
