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
import { Checkbox, SelectField, TextField } from "../base/fields.tsx";
import { AttachmentList } from "../files/attachments.tsx";
import { Crumbs, type FrameView, Head, Page, type PageProps } from "../base/frame.tsx";
import { Section } from "../base/picture.tsx";
import { QuotaField, Rights, RoleField } from "./rights.tsx";
import { Address } from "../files/share_box.tsx";
import { FormSheet } from "../base/sheet.tsx";
import { KeyTable, type ShownKey, shownUserKey } from "./key_parts.tsx";
import { DisplayNameField } from "./invitation.tsx";
import { isBucketName } from "../../../shared/names/bucket_name.ts";
import { LoginTable } from "./logins.tsx";
import { exactTime } from "../base/words.ts";
import { AccountSheets, reinstateForm, SecondFactorControls } from "./login_controls.tsx";
import { UnreadableNotice } from "../base/unreadable_notice.tsx";
import { ActionButton, bindForm, Form, FormNotice } from "../base/form.tsx";
import { resultOf } from "../base/form_spec.ts";
import {
  invitationForm,
  newUserForm,
  removeUserForm,
  ssoLinkForm,
  userForm,
  userValues,
} from "./people_forms.ts";
import { type PermanentLink, PermanentLinks, remainingText } from "./permanent_links.tsx";

export interface PersonView {
  readonly now: number;
  readonly user: UserRow;
  readonly groups: readonly GroupRow[];
  readonly keys: readonly KeyRow[];
  readonly logins: readonly LoginRow[];
  readonly sso: { readonly label: string } | undefined;
  /** The keys of others that this user has made. They end with the user. */
  readonly madeKeys: readonly ShownKey[];
  readonly published: readonly PermanentLink[];
  /** Who could take over the folder. */
  readonly others: readonly string[];
  /** What is attached to the user's folder. */
  readonly attached: FolderView["attached"];
  /** Suggestions for a new permission. */
  readonly folders: readonly string[];
}

/** The whole page. */
export function PersonPage({ view, frame }: PageProps<PersonView>) {
  const { user, groups, keys, folders, now } = view;
  const invitation = resultOf(frame, invitationForm) ?? resultOf(frame, newUserForm);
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
      <FormNotice frame={frame} />
      {(user.isUnreadable || user.isQuotaUnreadable) && <UnreadableNotice />}
      {!isBucketName(name) && (
        <p class="soft block-end">
          Bucket names need at least 3 characters, so {user.folder}{" "}
          has no S3 access and no settings other than its quota.
        </p>
      )}
      {invitation && (
        <section class="share is-held" aria-labelledby="invitation">
          <h2 id="invitation">Send this link to {name}</h2>
          <Address {...invitation} label="Invitation link">
            Whoever opens it chooses the password. It works once, until{" "}
            {exactTime(invitation.expires)}. This page shows it for ten minutes.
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
        <Rights
          grants={[...user.grants, ...inherited]}
          holder={{ kind: "user", name }}
          folders={folders}
          frame={frame}
        />
      </Section>
      <Settings view={view} frame={frame} />
      <Section id="keys" title="User keys" small={`${name} can create keys on the Account page.`}>
        <KeyTable
          keys={keys.map((key) => shownUserKey(key, name))}
          now={now}
        />
      </Section>
      <PermanentLinks links={view.published} survives="a suspension or a removal" />
      <SecondFactorControls user={user} />
      <Section id="logins" title="Sessions" small={failedLoginsText(user)}>
        <LoginTable logins={view.logins} now={now} name={name} />
      </Section>
      {view.sso && <SsoLink user={user} label={view.sso.label} now={now} frame={frame} />}
      <AccountSheets user={user} frame={frame} published={view.published} />
      <Removal view={view} frame={frame} />
    </Page>
  );
}

function Actions({ user: { name, hasPassword, suspendedAt } }: Pick<PersonView, "user">) {
  return (
    <div class="acts">
      {hasPassword
        ? <a class="btn" href="#reset" data-sheet="reset">Reset password…</a>
        : (
          <ActionButton spec={invitationForm} given={{ name }}>
            Create a new invitation
          </ActionButton>
        )}
      {suspendedAt === undefined
        ? <a class="btn" href="#suspend" data-sheet="suspend">Suspend…</a>
        : (
          <ActionButton spec={reinstateForm} given={{ name }} look="btn btn-main">
            Reinstate
          </ActionButton>
        )}
      <a class="btn btn-risk" href="#remove" data-sheet="remove">Remove…</a>
    </div>
  );
}

function SsoLink(
  { user, label, now, frame }: Pick<PersonView, "user" | "now"> & {
    readonly label: string;
    readonly frame: FrameView;
  },
) {
  const shown = { subject: user.sso?.subject ?? "" };
  const form = bindForm(frame, ssoLinkForm, { subject: { name: user.name }, shown });
  return (
    <Section id="sso" title="Single sign-on" small={keysPauseText(user, now)}>
      <Form {...form.props} look="tools">
        <TextField
          label={`Their subject (sub) at ${label}; empty for none`}
          {...form.text("subject")}
          grows
        />
        <button type="submit" class="btn">Link</button>
      </Form>
    </Section>
  );
}

function Settings({ view: { user, groups }, frame }: PageProps<PersonView>) {
  const form = bindForm(frame, userForm, { subject: { name: user.name }, shown: userValues(user) });
  return (
    <Section id="settings" title="Settings">
      <Form {...form.props}>
        <div class="tools">
          <DisplayNameField label="Display name" {...form.text("displayName")} />
          <RoleField {...form.text("role")} />
          <QuotaField {...form.text("quota")} />
        </div>
        {groups.length > 0 && (
          <fieldset>
            <legend>Groups</legend>
            {groups.map(({ name }) => <Checkbox {...form.box("in", name)}>{name}</Checkbox>)}
          </fieldset>
        )}
        <Checkbox {...form.box("seeds")}>
          May seed from a browser tab. Such a tab can read all files of the pool.
        </Checkbox>
        <button type="submit" class="btn">Save</button>
      </Form>
    </Section>
  );
}

function Removal(
  { view: { user, others, attached, madeKeys, published }, frame }: PageProps<PersonView>,
) {
  const { name, folder } = user;
  const lasting = attachedWithin(attached, folder).filter((item) => item.user !== name);
  const form = bindForm(frame, removeUserForm, { subject: { name } });
  return (
    <FormSheet
      id="remove"
      form={form.props}
      title={`Remove ${name}?`}
      says={`Their sessions, keys and links stop working at once.${remainingText(published)}`}
      deed={`Remove ${name}`}
      risky
    >
      <div class="form">
        <fieldset>
          <legend>What should happen to {folder}, which contains {formatSize(user.used)}?</legend>
          <label class="check">
            <input type="radio" {...form.box("folder", "keep")} required />
            Keep it
          </label>
          <label class="check">
            <input type="radio" {...form.box("folder", "trash")} />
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
        {user.inherited && (
          <p>
            <b>{name} has inherited {user.inherited.join(", ")}.</b>{" "}
            Those files stay. They go to the new owner if you choose one, and otherwise have none.
          </p>
        )}
        {madeKeys.length > 0 && (
          <p>
            <b>These keys are revoked too,</b> because {name} created them:{" "}
            {madeKeys.map(({ label, id }) => label || id).join(", ")}. Give their programs new keys
            first.
          </p>
        )}
        {others.length > 0 && (
          <SelectField
            label="If it is kept, give it to"
            {...form.text("heir")}
            options={[["", "no new owner"], ...others.map((other) => [other, other] as const)]}
          />
        )}
      </div>
    </FormSheet>
  );
}
