// One group, for admins: its folders and its members.

import type { GroupRow } from "../../../shared/api/people_answers.ts";
import { Checkbox } from "../base/fields.tsx";
import { Crumbs, Head, Page, type PageProps } from "../base/frame.tsx";
import { Section } from "../base/picture.tsx";
import { Rights } from "./rights.tsx";
import { FormSheet } from "../base/sheet.tsx";
import { counted } from "../base/words.ts";
import { UnreadableNotice } from "../base/unreadable_notice.tsx";
import { bindForm, buttonForm, Form, FormNotice } from "../base/form.tsx";
import { deleteGroupForm, membersForm } from "./people_forms.ts";

interface GroupView {
  readonly group: GroupRow;
  /** The names of all users. */
  readonly users: readonly string[];
  readonly folders: readonly string[];
}

/** The whole page. */
export function GroupPage({ view, frame }: PageProps<GroupView>) {
  const { group: { name, members, grants }, users, folders } = view;
  const form = bindForm(frame, membersForm, { subject: { name }, shown: { member: members } });
  return (
    <Page view={frame} title={name} page="people">
      <Head
        above={<Crumbs href="/ui/people" group="People" here={name} />}
        title={`The group ${name} has ${counted(members.length, "member")}.`}
        says="Members get the group's permissions in addition to their own."
      >
        <a class="btn btn-risk" href="#delete" data-sheet="delete">Delete…</a>
      </Head>
      <FormNotice frame={frame} />
      {view.group.isUnreadable && <UnreadableNotice />}
      <Section id="rights" title="Folders">
        <Rights grants={grants} holder={{ kind: "group", name }} folders={folders} frame={frame} />
      </Section>
      <Section id="members" title="Members">
        <Form {...form.props}>
          <fieldset aria-labelledby="members">
            {users.map((user) => (
              <Checkbox {...form.box("member", user)}>
                {user}
              </Checkbox>
            ))}
          </fieldset>
          {users.length === 0
            ? <p class="soft">There are no users yet.</p>
            : <button type="submit" class="btn">Save</button>}
        </Form>
      </Section>
      <FormSheet
        id="delete"
        form={buttonForm(deleteGroupForm, { name })}
        title={`Delete the group ${name}?`}
        says="Its members lose the group's permissions. No files are deleted."
        deed="Delete group"
        risky
      />
    </Page>
  );
}
