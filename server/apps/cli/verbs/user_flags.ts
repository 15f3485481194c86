// The flags of `user`, whose modes are in two files.

import type { FlagsOf } from "../../../command/verb_flags.ts";

/** The flags of `user`. */
export const userFlags = {
  "--admin": "grants the same access as the admin token",
  "--name TEXT": "display name, such as 'Anna Meier'",
  "--role admin|member": "changes the role",
  "--quota SIZE|none": "size limit of the user's home folder",
  "--force": "confirms a quota that would purge earlier versions or the trash",
  "--seed yes|no": "allows seeding from a browser tab, which gives access to all files",
  "--password": "prompts for the password",
  "--password-file FILE": "reads the password from a file",
  "--second-factor RULE": "set: required or optional; policy: optional, admins or all",
  "--idle DURATION|none": "logs out sessions after this long without activity",
  "--revoke-sessions":
    "revokes sessions and the old password; with --revoke-keys, also links and single sign-on",
  "--revoke-keys": "revokes all of the user's keys",
  "--all": "logs out all users",
  "--take-folder": "uses the folder NAME as the home folder even if it contains files",
  "--former-access keep|end": "keeps or revokes others' access to the folder",
  "--keep-folder": "keeps the user's folder",
  "--heir NAME": "new owner of the kept folder",
  "--trash-folder": "moves the user's home folder to the trash",
};
export type UserFlags = FlagsOf<typeof userFlags>;
