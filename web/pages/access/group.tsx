// One group, for admins: its folders and its members.

import type { GroupRow } from "../../../shared/api/people_answers.ts";
import { Checkbox } from "../base/fields.tsx";
import { Crumbs, Head, Page, type PageProps } from "../base/frame.tsx";
import { type FormOutcome, Outcome } from "../base/outcome.tsx";
import { Section } from "../base/picture.tsx";
import { Rights } from "./rights.tsx";
import { Sheet } from "../base/sheet.tsx";
import { counted } from "../base/words.ts";
import { UnreadableNotice } from "../base/unreadable_notice.tsx";

interface GroupView extends FormOutcome {
  readonly group: GroupRow;
  /** The names of all users. */
  readonly users: readonly string[];
}

/** The whole page. */
export function GroupPage({ view, frame }: PageProps<GroupView>) {
  const { group: { name, members, grants }, users } = view;
  return (
    <Page view={frame} title={name} page="people">
      <Head
        above={<Crumbs href="/ui/people" group="People" here={name} />}
        title={`The group ${name} has ${counted(members.length, "member")}.`}
        says="Members get the group's permissions in addition to their own."
      >
        <a class="btn btn-risk" href="#delete" data-sheet="delete">Delete…</a>
      </Head>
      <Outcome {...view} />
      {view.group.isUnreadable && <UnreadableNotice />}
      <Section id="rights" title="Folders">
        <Rights grants={grants} action="/ui/group/rights" name={name} />
      </Section>
      <Section id="members" title="Members">
        <form method="post" action="/ui/group" class="form">
          <input type="hidden" name="name" value={name} />
          <fieldset aria-labelledby="members">
            {users.map((user) => (
              <Checkbox name="member" value={user} checked={members.includes(user)}>
                {user}
              </Checkbox>
            ))}
          </fieldset>
          {users.length === 0
            ? <p class="soft">There are no users yet.</p>
            : <button type="submit" class="btn">Save</button>}
        </form>
      </Section>
      <Sheet
        id="delete"
        action="/ui/group/delete"
        title={`Delete the group ${name}?`}
        says="Its members lose the group's permissions. No files are deleted."
        given={{ name }}
        deed="Delete group"
        risky
      />
    </Page>
  );
}
