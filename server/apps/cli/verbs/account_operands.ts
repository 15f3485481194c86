// Reads the operands that name users, groups and their permissions.

import { accountNameFor } from "../../../../shared/access/people/account_forms.ts";
import { misuse } from "../../../command/cli_failure.ts";

/** The name of a user or a group in the form that the pool stores, however it was typed. */
export function accountOperand(text: string, term: string): string {
  if (term === "GROUP" && /\p{L}/u.test(text)) return accountNameFor(text.trim());
  return /^\[?(USER|NAME)\b/.test(term) ? text.trim().toLowerCase() : text;
}

/** The change that the operands `read|write|none FOLDER` ask for. @throws {CliFailure} usage */
export function grantOf([access, folder]: readonly ["read" | "write" | "none", string]): object {
  // An empty variable in a script must not open the whole pool.
  if (folder === "") {
    throw misuse("Cannot grant access without a folder name: write / for all folders");
  }
  return { grants: [{ folder, access }] };
}
