// The browsers in which a user is logged in.

import type { LoginRow } from "../../../shared/api/people_answers.ts";
import { credentialOf } from "../../../shared/jobs/undo/authors.ts";
import { Hidden } from "../base/fields.tsx";
import { Ago } from "../base/picture.tsx";
import { Table } from "../base/table.tsx";
import { changesHref } from "../base/words.ts";

/** The logins of the user `name`, each with a form that ends it at `action`. */
export function LoginTable({ logins, now, name, action, ownIds = [] }: {
  readonly logins: readonly LoginRow[];
  readonly now: number;
  readonly name: string;
  readonly action: string;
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
              <form method="post" action={action}>
                <Hidden name={name} id={id} />
                <button type="submit" class="btn">
                  Log out<span class="sr">: {browser} at {address}</span>
                </button>
              </form>
            </td>
          </tr>
        ))}
      </Table>
      <form method="post" action={action} class="acts block-s">
        <input type="hidden" name="name" value={name} />
        <button type="submit" class="btn" name="all" value="1">Revoke all sessions</button>
      </form>
    </>
  );
}
