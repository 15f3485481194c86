// An admin's reset of a password, which can reach beyond the account to the user's links.

import type { PasswordReset } from "../../../../shared/api/login_answers.ts";
import { revokeLinksOf } from "../../access/links/link_list.ts";
import { inviteUser } from "../../access/people/invitations.ts";
import type { PeoplePorts } from "../../access/people/user_changes.ts";

/** Creates an invitation, and revokes what the options ask for. @throws as inviteUser() */
export function resetPassword(
  ports: PeoplePorts,
  name: string,
  reset: PasswordReset,
): ReturnType<typeof inviteUser> {
  return inviteUser(ports, name, { ...reset, revokeLinks: (id) => revokeLinksOf(ports, id) });
}
