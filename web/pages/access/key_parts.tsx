// The table of keys and the fields for a new one, the same for all kinds of keys.

import type { KeyRow } from "../../../shared/api/people_answers.ts";
import { grantsOfUserKey } from "../../../shared/access/people/key_grants.ts";
import { keyRightsText, pausedText } from "../../../shared/words/key_words.ts";
import { isNever } from "../../../shared/base/times.ts";
import { SelectField, TextField } from "../base/fields.tsx";
import { Ago, Details, Until } from "../base/picture.tsx";
import { Table } from "../base/table.tsx";
import { changesHref } from "../base/words.ts";

/** A key in a table. Times in ms. */
export interface ShownKey
  extends Pick<KeyRow, "id" | "label" | "usedAt" | "expires" | "madeBy" | "madeWith" | "state"> {
  readonly rights: string;
  /** The user whose key it is. */
  readonly user?: string;
  /** True for the key in a node's settings, which no form can revoke. */
  readonly isFixed?: boolean;
}

/** The key of a user as a table has it. */
export function shownUserKey(key: KeyRow, user: string): ShownKey {
  return { ...key, user, rights: keyRightsText(grantsOfUserKey(key)) + pausedText(key) };
}

/** Keys, each with a form that revokes it at `action`. */
export function KeyTable({ keys, now, action, showsOwner = false }: {
  readonly keys: readonly ShownKey[];
  readonly now: number;
  readonly action: string;
  readonly showsOwner?: boolean;
}) {
  if (keys.length === 0) return <p class="soft">There are no keys.</p>;
  return (
    <Table
      label="Keys"
      look="table-stack table-pairs"
      columns={["Label", "Permission", "Last used", "Expires", ["Key ID", "hide-s"], [
        "Revoke",
        "sr",
      ]]}
    >
      {keys.map(({ rights, usedAt, expires, isFixed, ...key }) => (
        <tr>
          <td class="name">
            <KeyName shown={key} keys={keys} showsOwner={showsOwner} />
          </td>
          <td class="said">{rights}</td>
          <td class="nowrap">
            <span class="only-s">last used</span>
            {usedAt === null ? "never" : (
              <>
                <Ago at={usedAt} now={now} /> · <a href={changesHref(key.id)}>Changes</a>
              </>
            )}
          </td>
          <td class="nowrap">
            <span class="only-s">expires</span>
            {expires === null || isNever(expires)
              ? "never"
              : expires > now
              ? <Until at={expires} now={now} />
              : "expired"}
          </td>
          <td class="hide-s">
            <Details>
              <code class="said">{key.id}</code>
            </Details>
          </td>
          <td class="num">
            {!isFixed && (
              <form method="post" action={action}>
                {key.user !== undefined && <input type="hidden" name="name" value={key.user} />}
                <input type="hidden" name="id" value={key.id} />
                <button type="submit" class="btn btn-risk">
                  Revoke<span class="sr">: {key.label || key.id}</span>
                </button>
              </form>
            )}
          </td>
        </tr>
      ))}
    </Table>
  );
}

/** The rights that a new key can get. */
export function KeyLevels() {
  return (
    <>
      <option value="write">read and write</option>
      <option value="append-only">append-only: never replace or delete</option>
      <option value="read">read only</option>
      <option value="none">only the grants under “Details”</option>
    </>
  );
}

/** The last fields of the form for a new key. */
export function KeyFields() {
  return (
    <>
      <SelectField label="Expires" name="days">
        <option value="0">never</option>
        <option value="30">in 30 days</option>
        <option value="365">in a year</option>
      </SelectField>
      <button type="submit" class="btn btn-main">Create key</button>
      <Details>
        <TextField
          label="Also allow (actions:prefix)"
          name="allow"
          placeholder="delete:backups/restic/locks/"
        />
      </Details>
    </>
  );
}

function KeyName({ shown, keys, showsOwner }: {
  readonly shown: Omit<ShownKey, "rights" | "usedAt" | "expires">;
  readonly keys: readonly ShownKey[];
  readonly showsOwner: boolean;
}) {
  const { id, label, user, madeBy, madeWith, state } = shown;
  return (
    <>
      {label || <code class="said">{id}</code>}
      {showsOwner && user !== undefined && <span class="soft">{` · key of ${user}`}</span>}
      {madeBy !== undefined && (madeWith !== undefined || madeBy !== user) && (
        <span class="soft">
          {" · revoked together with " +
            (keys.find((one) => one.id === madeWith)?.label ||
              (madeWith === undefined ? madeBy : `a key of ${madeBy}`))}
        </span>
      )}
      {state === "disabled" && " · disabled"}
      {state === "paused" && (
        <>
          {" · "}
          <a href="/ui/revocation">paused</a>
        </>
      )}
    </>
  );
}
