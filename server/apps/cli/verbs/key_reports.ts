// Tells what ends together with a user or a key, since nobody named those in their command.

import { accessKeyApi } from "../../../../shared/api/endpoints/access_key_endpoints.ts";
import { userApi } from "../../../../shared/api/endpoints/user_endpoints.ts";
import { undefinedIf } from "../../../../shared/base/errors.ts";
import { type ItemOf, listApi } from "../../../../web/client/api_call.ts";
import type { Command } from "../../../command/command.ts";
import { timeText } from "../../../command/terminal.ts";

type MadeKey = Pick<ItemOf<typeof userApi.listUserKeys>, "id" | "madeBy" | "madeWith"> & {
  readonly label?: string | undefined;
};

interface DependentKey {
  readonly id: string;
  readonly line: string;
  readonly owner: string | undefined;
  readonly madeBy: string;
  readonly madeWith: string | undefined;
}

/** The user who has a key; undefined if nobody has it, or the caller is not an admin. */
export async function keyOwner({ client }: Command, id: string): Promise<string | undefined> {
  const all = await undefinedIf("forbidden", listApi(client, userApi.listUsers));
  for (const { name } of all ?? []) {
    const keys = await listApi(client, userApi.listUserKeys, { params: { name } });
    if (keys.some((key) => key.id === id)) return name;
  }
  return undefined;
}

/** The keys that depend on a maker. A member learns only of their own. */
async function dependentKeys({ client }: Command, user: string): Promise<DependentKey[]> {
  const all = await undefinedIf("forbidden", listApi(client, userApi.listUsers));
  const owners = all === undefined ? [user] : all.map(({ name }) => name);
  const found: DependentKey[] = [];
  const note = (keys: readonly MadeKey[], owner?: string) => {
    for (const { id, label, madeBy, madeWith } of keys) {
      const line = `${owner ? `${owner}'s` : "access"} key ${id}${label ? ` "${label}"` : ""}`;
      if (madeBy !== undefined) found.push({ id, line, owner, madeBy, madeWith });
    }
  };
  if (all !== undefined) note(await listApi(client, accessKeyApi.listAccessKeys));
  for (const name of owners) {
    note(await listApi(client, userApi.listUserKeys, { params: { name } }), name);
  }
  return found;
}

/**
 * Runs an order that ends a user, their role, or with `key` one of their keys, and names the keys
 * that end with it. It looks before, because the order may end the key with which it is given.
 */
export async function namingEndedKeys(
  command: Command,
  { user, key, isDemotion, end }: {
    readonly isDemotion?: boolean;
    readonly user: string;
    readonly key?: string;
    readonly end: () => Promise<unknown>;
  },
): Promise<void> {
  const all = await dependentKeys(command, user);
  await end();
  const ended = new Set(
    all.filter((one) =>
      key ? one.madeWith === key : one.madeBy === user && !(isDemotion && one.owner === user)
    ),
  );
  // A set also visits what is added to it meanwhile.
  for (const { id, line } of ended) {
    command.terminal.remark(`also revoked: ${line}`);
    for (const next of all) if (next.madeWith === id) ended.add(next);
  }
}

/** Says so if a new key or link expires sooner than asked, because the key of this command does. */
export function remarkOnExpiry(
  terminal: Command["terminal"],
  { asked, got }: { readonly asked: number | null | undefined; readonly got: unknown },
): void {
  // Keys and links keep whole seconds.
  if (typeof got !== "number" || got > (asked ?? Infinity) - 1_000) return;
  terminal.remark(
    `it expires at ${timeText(got)}, because it cannot outlast the key that you are using`,
  );
}
