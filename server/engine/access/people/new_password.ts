// Checks and hashes a new login password. Stored passwords are never judged again.

import { assertPasswordFits } from "../../../../shared/access/people/account_forms.ts";
import { SkyringError } from "../../../../shared/base/errors.ts";
import type { OwnRecords } from "../../files/own/own_records.ts";
import { addressRecords } from "../address/pool_address.ts";
import { randomId } from "../auth/credentials.ts";
import { hashPassword } from "../auth/passwords.ts";
import { isWeakPassword } from "../auth/weak_passwords.ts";
import type { StoredUser } from "./account_records.ts";

/** A password, and what an attacker knows about its account. */
interface PasswordChoice {
  readonly password?: string | undefined;
  readonly name: string;
  readonly displayName?: string | undefined;
  /** The display name that the account has had so far. */
  readonly formerName?: string | undefined;
}

/** The fields of a user that a new password replaces. @throws {SkyringError} bad_setting */
export async function newPassword(
  { own }: { readonly own: OwnRecords },
  { password, name, displayName = "", formerName = "" }: PasswordChoice,
): Promise<Partial<StoredUser>> {
  if (password === undefined) return {};
  assertPasswordFits(password);
  const hosts = own.localIndex(addressRecords).all()
    .flatMap(({ value: { url, lan } }) => [url ? new URL(url).hostname : "", lan?.name ?? ""]);
  if (await isWeakPassword(password, [name, displayName, formerName, ...hosts])) {
    const text = "Cannot use this password: it is too common or too easy to guess. Use several " +
      "unrelated words, and leave out the user's name";
    throw new SkyringError("bad_setting", text);
  }
  return { password: await hashPassword(password), sessionKey: randomId(), invitation: undefined };
}
