// All users and groups, with the forms that create one.

import type { GroupRow, UserRow } from "../../../shared/api/people_answers.ts";
import { accountNameRule } from "../../../shared/access/people/account_forms.ts";
import { formatSize } from "../../../shared/base/units.ts";
import type { FolderSpace } from "../../../shared/files/space_usage.ts";
import { grantsText, loginText, usedText } from "../../../shared/words/people_words.ts";
import { Checkbox, FormerAccessField, InputField } from "../base/fields.tsx";
import { type FrameView, Head, Page, type PageProps } from "../base/frame.tsx";
import { Section } from "../base/picture.tsx";
import { DisplayNameField } from "./invitation.tsx";
import { groupHref, personHref, QuotaField, RoleField } from "./rights.tsx";
import { type SsoPart, SsoSection } from "./sso_setting.tsx";
import { Table } from "../base/table.tsx";
import { counted } from "../base/words.ts";
import type { LoginPolicy } from "../../../shared/access/people/login_policy.ts";
import { LoginPolicySection } from "./login_controls.tsx";
import { bindForm, type BoundField, buttonForm, Form, FormNotice } from "../base/form.tsx";
import { newGroupForm, newUserForm, sharingSwitchForm } from "./people_forms.ts";

export interface PeopleView {
  readonly users: readonly UserRow[];
  /** Undefined if this node cannot read its index. */
  readonly space: Pick<FolderSpace, "authors" | "isWhole"> | undefined;
  readonly groups: readonly GroupRow[];
  readonly sso: SsoPart;
  readonly membersShare: boolean;
  readonly loginPolicy: LoginPolicy;
}

/** The whole page. */
export function PeoplePage({ view, frame }: PageProps<PeopleView>) {
  const { users, groups } = view;
  const newGroup = bindForm(frame, newGroupForm, {});
  const sharing = view.membersShare ? "off" : "on";
  return (
    <Page view={frame} title="People" page="people">
      <Head
        title={users.length === 0 ? "No users yet." : `${counted(users.length, "user")}.`}
        says="Each user has a login and a private folder. The admin token keeps working too."
      />
      <FormNotice frame={frame} />
      {users.length > 0 && <UserTable users={users} space={view.space} />}
      <NewUser frame={frame} />
      <Section
        id="groups"
        title="Groups"
        small="Groups give several users access to the same folders."
      >
        {groups.length > 0 && <GroupTable groups={groups} />}
        <Form {...newGroup.props} look="tools block-s">
          <NameField label="Name of a new group" {...newGroup.text("group")} />
          <button type="submit" class="btn">Create group</button>
        </Form>
      </Section>
      <Section id="sharing" title="Sharing">
        <Form {...buttonForm(sharingSwitchForm, { sharing })} look="tools">
          <p>
            {view.membersShare
              ? "Members may share from their own folders with other users and groups."
              : "Members cannot share with users and groups. What they shared before stays shared."}
          </p>
          <button type="submit" class="btn">Switch {sharing}</button>
        </Form>
      </Section>
      <LoginPolicySection policy={view.loginPolicy} frame={frame} />
      <SsoSection part={view.sso} frame={frame} />
    </Page>
  );
}

function UserTable({ users, space }: Pick<PeopleView, "users" | "space">) {
  const stored = new Map(space?.authors.map(({ author, bytes }) => [author, bytes]));
  return (
    <Table
      label="Users"
      look="table-links"
      columns={[
        "Name",
        ["Role", "hide-s"],
        ["Groups", "hide-s"],
        "Login",
        ["Own folder", "num"],
        ["Uploaded", "num"],
      ]}
    >
      {users.map((user) => (
        <tr>
          <td class="said wraps">
            <a href={personHref(user.name)}>{user.name}</a>
            {user.displayName && <span class="soft">{` ${user.displayName}`}</span>}
          </td>
          <td class="hide-s">{user.role}</td>
          <td class="hide-s said wraps">{user.groups.join(", ")}</td>
          <td>{loginText(user)}</td>
          <td class="num wraps">{usedText(user)}</td>
          <td class="num">{space?.isWhole ? formatSize(stored.get(user.name) ?? 0) : "unknown"}</td>
        </tr>
      ))}
    </Table>
  );
}

function GroupTable({ groups }: Pick<PeopleView, "groups">) {
  return (
    <Table label="Groups" look="table-stack table-pairs" columns={["Name", "Members", "Folders"]}>
      {groups.map(({ name, members, grants, isUnreadable }) => (
        <tr>
          <td class="said wraps">
            <a href={groupHref(name)}>{name}</a>
            {isUnreadable && " (unreadable record)"}
          </td>
          <td class="said wraps">{members.join(", ") || "no members"}</td>
          <td class="said wraps">{grantsText(grants)}</td>
        </tr>
      ))}
    </Table>
  );
}

function NewUser({ frame }: { readonly frame: FrameView }) {
  const form = bindForm(frame, newUserForm, {});
  // A refusal says that a folder already has the user's name, or that others can reach it.
  const { folder = form.text("takes").value, formerAccess } = form.refused?.data ?? {};
  const [takenFolder, chosenAccess] = [String(folder), form.text("formerAccess")];
  return (
    <Section
      id="new-user"
      title="New user"
      small="You get an invitation link that lets the new user choose a password."
    >
      <Form {...form.props} look="tools">
        <NameField label="Name" {...form.text("name")} />
        <DisplayNameField label="Display name (optional)" {...form.text("displayName")} />
        <RoleField {...form.text("role")} />
        <QuotaField {...form.text("quota")} />
        {takenFolder !== "" && (
          <Checkbox {...form.box("takes", takenFolder)}>
            Give them {takenFolder} and all of its contents
          </Checkbox>
        )}
        {(formerAccess !== undefined || chosenAccess.value !== "") && (
          <FormerAccessField {...chosenAccess} />
        )}
        <button type="submit" class="btn btn-main">Create user</button>
      </Form>
    </Section>
  );
}

function NameField(field: { readonly label: string } & BoundField) {
  return (
    <InputField
      {...field}
      required
      minlength={2}
      maxlength={32}
      title={accountNameRule.replaceAll("`", "")}
      autocomplete="off"
      autocapitalize="none"
    />
  );
}
