// Release 0.10.0 admitted a user of single sign-on without clearing an earlier refusal.

interface Refusal {
  readonly refusedAt?: number | undefined;
  readonly sso?: { readonly seenAt: number } | undefined;
}

/** Drops the refusal of a user whom the provider has admitted since. */
export function withoutStaleRefusal<User extends Refusal>(user: User): User {
  const { refusedAt = Infinity, sso } = user;
  return sso !== undefined && refusedAt < sso.seenAt ? { ...user, refusedAt: undefined } : user;
}
