// The flags of `user`, whose orders are in two files.

import type { FlagsOf } from "../../../command/verb_flags.ts";

/** The flags of `user`. */
export const userFlags = {
  "--admin": "add: grants the same access as the admin token",
  "--name TEXT": "add, set: display name, such as 'Anna Meier'",
  "--role admin|member": "set: changes the role",
  "--quota SIZE|none": "add, set: size limit of the user's home folder",
  "--force": "add, set: confirms a quota that would purge earlier versions or the trash",
  "--seed yes|no": "set: allows seeding from a browser tab, which gives access to all files",
  "--password": "add, set: prompts for the password",
  "--password-file FILE": "add, set: reads the password from a file",
  "--second-factor RULE": "set: required or optional; policy: optional, admins or all",
  "--idle DURATION|none": "policy: logs out sessions after this long without activity",
  "--revoke-sessions":
    "invite: revokes sessions and the old password; with --revoke-keys, also links and single sign-on",
  "--revoke-keys": "invite, set, password: revokes all of the user's keys",
  "--all": "logout: logs out all users",
  "--take-folder": "add: uses the folder NAME as the home folder even if it contains files",
  "--former-access keep|end": "add: keeps or revokes others' access to the folder",
  "--keep-folder": "remove: keeps the user's folder",
  "--heir NAME": "remove: new owner of the kept folder",
  "--trash-folder": "remove: moves the user's home folder to the trash",
};
export type UserFlags = FlagsOf<typeof userFlags>;
