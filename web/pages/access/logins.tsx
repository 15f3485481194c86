// The browsers in which a user is logged in.

import type { LoginRow } from "../../../shared/api/people_answers.ts";
import { credentialOf } from "../../../shared/jobs/undo/authors.ts";
import { Ago } from "../base/picture.tsx";
import { Table } from "../base/table.tsx";
import { changesHref } from "../base/words.ts";
import { ActionButton } from "../base/form.tsx";
import type { FormSpec } from "../base/form_spec.ts";

/** "Log out" beside a session. */
export const endSessionForm = {
  action: "/ui/forms/logins/end",
  subject: ["name", "id"],
  fields: {},
} as const satisfies FormSpec;

/** "Revoke all sessions". */
export const endSessionsForm = {
  action: "/ui/forms/logins/end-all",
  subject: ["name"],
  fields: {},
} as const satisfies FormSpec;

/** The sessions of the user `name`, each with a button that signs it out. */
export function LoginTable({ logins, now, name, ownIds = [] }: {
  readonly logins: readonly LoginRow[];
  readonly now: number;
  readonly name: string;
  /** Those of the browser that shows the page. */
  readonly ownIds?: readonly string[];
}) {
  if (logins.length === 0) return <p class="soft">There are no sessions.</p>;
  return (
    <>
      <Table
        label="Sessions"
        look="table-stack table-pairs"
        columns={["Browser", "Address", "Logged in", ["Log out", "sr"]]}
      >
        {logins.map(({ id, browser, address, madeAt }) => (
          <tr>
            <td class="name">{browser || "A browser"}{ownIds.includes(id) && " (this one)"}</td>
            <td>{address}</td>
            <td>
              <Ago at={madeAt} now={now} /> ·{" "}
              <a href={changesHref(credentialOf({ name, sessionId: id }) ?? name)}>Changes</a>
            </td>
            <td class="num">
              <ActionButton spec={endSessionForm} given={{ name, id }}>
                Log out<span class="sr">: {browser} at {address}</span>
              </ActionButton>
            </td>
          </tr>
        ))}
      </Table>
      <div class="acts block-s">
        <ActionButton spec={endSessionsForm} given={{ name }}>Revoke all sessions</ActionButton>
      </div>
    </>
  );
}
