// The table of keys and the fields for a new one, the same for all kinds of keys.

import type { KeyRow } from "../../../shared/api/people_answers.ts";
import { grantsOfUserKey } from "../../../shared/access/people/key_grants.ts";
import { keyRightsText, pausedText } from "../../../shared/words/key_words.ts";
import { isNever } from "../../../shared/base/times.ts";
import { SelectField, TextField } from "../base/fields.tsx";
import { Ago, Details, Until } from "../base/picture.tsx";
import { Table } from "../base/table.tsx";
import { changesHref } from "../base/words.ts";
import { trimmed, wholeNumber } from "../base/field_shapes.ts";
import { type BoundField, buttonForm, Form } from "../base/form.tsx";
import type { FormSpec } from "../base/form_spec.ts";

/** A key in a table. Times in ms. */
export interface ShownKey
  extends Pick<KeyRow, "id" | "label" | "usedAt" | "expires" | "madeBy" | "madeWith" | "state"> {
  readonly rights: string;
  /** The user whose key it is. */
  readonly user?: string;
  /** True for the key in a node's settings, which no form can revoke. */
  readonly isFixed?: boolean;
}

/** "Revoke" beside the key of a user. */
export const revokeUserKeyForm = {
  action: "/ui/forms/user-keys/revoke",
  subject: ["name", "id", "label"],
  fields: {},
} as const satisfies FormSpec;

/** "Revoke" beside an access key. */
export const revokeAccessKeyForm = {
  action: "/ui/forms/access-keys/revoke",
  subject: ["id", "label"],
  fields: {},
} as const satisfies FormSpec;

/** The permissions that a new key can get. */
export const keyLevels = {
  write: "read and write",
  "append-only": "append-only: never replace or delete",
  read: "read only",
  none: "only the grants under “Details”",
} as const;

/** The fields of KeyFields. */
export const keyFields = {
  days: wholeNumber({ min: 0, max: 3_660, empty: 0 }),
  allow: trimmed,
} as const;

/** The key of a user as a table has it. */
export function shownUserKey(key: KeyRow, user: string): ShownKey {
  return { ...key, user, rights: keyRightsText(grantsOfUserKey(key)) + pausedText(key) };
}

/** Keys, each with a button that revokes it. */
export function KeyTable({ keys, now, showsOwner = false }: {
  readonly keys: readonly ShownKey[];
  readonly now: number;
  readonly showsOwner?: boolean;
}) {
  if (keys.length === 0) return <p class="soft">There are no keys.</p>;
  return (
    <Table
      label="Keys"
      look="table-stack table-pairs"
      columns={[
        "Label",
        "Permission",
        "Last used",
        "Expires",
        ["Key ID", "hide-s"],
        ["Revoke", "sr"],
      ]}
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
            {!isFixed && <Revoke {...key} />}
          </td>
        </tr>
      ))}
    </Table>
  );
}

/** The last fields of the form for a new key. */
export function KeyFields({ days, allow }: Readonly<Record<"days" | "allow", BoundField>>) {
  const spans = { 0: "never", 30: "in 30 days", 365: "in a year" };
  return (
    <>
      <SelectField label="Expires" {...days} options={Object.entries(spans)} />
      <button type="submit" class="btn btn-main">Create key</button>
      <details class="details" open={allow.value !== "" || "aria-invalid" in allow}>
        <summary>Details</summary>
        <TextField
          label="Also allow (actions:prefix)"
          {...allow}
          placeholder="delete:backups/restic/locks/"
        />
      </details>
    </>
  );
}

function Revoke({ id, label, user: name }: Pick<ShownKey, "id" | "label" | "user">) {
  const form = name === undefined
    ? buttonForm(revokeAccessKeyForm, { id, label })
    : buttonForm(revokeUserKeyForm, { name, id, label });
  return (
    <Form {...form} look="">
      <button type="submit" class="btn btn-risk">
        Revoke<span class="sr">: {label || id}</span>
      </button>
    </Form>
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
