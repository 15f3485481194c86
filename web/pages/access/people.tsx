// All users and groups, with the forms that create one.

import type { GroupRow, UserRow } from "../../../shared/api/people_answers.ts";
import { accountNameRule } from "../../../shared/access/people/account_forms.ts";
import { grantsText, loginText, usedText } from "../../../shared/words/people_words.ts";
import { Checkbox, InputField } from "../base/fields.tsx";
import { Head, Page, type PageProps } from "../base/frame.tsx";
import { FormerAccessField, type FormOutcome, Outcome, reviewField } from "../base/outcome.tsx";
import { Section } from "../base/picture.tsx";
import { DisplayNameField } from "./invitation.tsx";
import { groupHref, personHref, QuotaField, RoleField } from "./rights.tsx";
import { type SsoPart, SsoSection } from "./sso_setting.tsx";
import { Table } from "../base/table.tsx";
import { counted } from "../base/words.ts";
import type { LoginPolicy } from "../../../shared/access/people/login_policy.ts";
import { LoginPolicySection } from "./login_controls.tsx";

export interface PeopleView extends FormOutcome {
  readonly users: readonly UserRow[];
  readonly groups: readonly GroupRow[];
  readonly sso: SsoPart;
  readonly membersShare: boolean;
  readonly loginPolicy: LoginPolicy;
  /** What a refused form had. */
  readonly typed: URLSearchParams;
  /** A folder that has the name of the new user already. */
  readonly takenFolder: string | null;
  /** Whether others can reach that folder. */
  readonly hasFormerAccess: boolean;
}

/** The whole page. */
export function PeoplePage({ view, frame }: PageProps<PeopleView>) {
  const { users, groups } = view;
  return (
    <Page view={frame} title="People" page="people">
      <Head
        title={users.length === 0 ? "No users yet." : `${counted(users.length, "user")}.`}
        says="Each user has a login and a private folder. The admin token keeps working too."
      />
      <Outcome {...view} />
      {users.length > 0 && <UserTable users={users} />}
      <NewUser view={view} />
      <Section
        id="groups"
        title="Groups"
        small="Groups give several users access to the same folders."
      >
        {groups.length > 0 && <GroupTable groups={groups} />}
        <form method="post" action="/ui/people/group" class="tools block-s">
          <NameField label="Name of a new group" name="group" typed={view.typed} />
          <button type="submit" class="btn">Create group</button>
        </form>
      </Section>
      <Section id="sharing" title="Sharing">
        <form method="post" action="/ui/people/sharing" class="tools">
          <p>
            {view.membersShare
              ? "Members may share from their own folders with other users and groups."
              : "Members cannot share with users and groups. What they shared before stays shared."}
          </p>
          <button type="submit" class="btn" name="sharing" value={view.membersShare ? "off" : "on"}>
            Switch {view.membersShare ? "off" : "on"}
          </button>
        </form>
      </Section>
      <LoginPolicySection policy={view.loginPolicy} />
      <SsoSection part={view.sso} />
    </Page>
  );
}

function UserTable({ users }: Pick<PeopleView, "users">) {
  return (
    <Table
      label="Users"
      look="table-links"
      columns={["Name", "Role", ["Groups", "hide-s"], "Login", ["Used", "num"]]}
    >
      {users.map((user) => (
        <tr>
          <td>
            <a href={personHref(user.name)}>{user.name}</a>
            {user.displayName && <span class="soft">{` ${user.displayName}`}</span>}
          </td>
          <td>{user.role}</td>
          <td class="hide-s">{user.groups.join(", ")}</td>
          <td>{loginText(user)}</td>
          <td class="num">{usedText(user)}</td>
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
          <td>
            <a href={groupHref(name)}>{name}</a>
            {isUnreadable && " (unreadable record)"}
          </td>
          <td>{members.join(", ") || "no members"}</td>
          <td>{grantsText(grants)}</td>
        </tr>
      ))}
    </Table>
  );
}

function NewUser({ view: { typed, takenFolder, hasFormerAccess } }: { readonly view: PeopleView }) {
  return (
    <Section
      id="new-user"
      title="New user"
      small="You get an invitation link that lets the new user choose a password."
    >
      <form method="post" action="/ui/people" class="tools">
        <input type="hidden" name={reviewField} value="1" />
        <NameField label="Name" name="name" typed={typed} />
        <DisplayNameField label="Display name (optional)" value={typed.get("displayName") ?? ""} />
        <RoleField role={typed.get("role") ?? "member"} />
        <QuotaField value={typed.get("quota") ?? ""} />
        {takenFolder !== null && (
          <Checkbox name="takes" value={takenFolder} checked={typed.get("takes") === takenFolder}>
            Give them {takenFolder} and all of its contents
          </Checkbox>
        )}
        {hasFormerAccess && <FormerAccessField />}
        <button type="submit" class="btn btn-main">Create user</button>
      </form>
    </Section>
  );
}

function NameField({ label, name, typed }: {
  readonly label: string;
  readonly name: string;
  readonly typed: URLSearchParams;
}) {
  return (
    <InputField
      label={label}
      name={name}
      value={typed.get(name) ?? ""}
      required
      minlength={2}
      maxlength={32}
      title={accountNameRule.replaceAll("`", "")}
      autocomplete="off"
      autocapitalize="none"
    />
  );
}
