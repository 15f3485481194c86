// Warnings about removing a node, shared by the command line and the dashboard.

/** Says that `forget` does not shut a node out. */
export function forgottenAccessWarning(name: string): string {
  return `The disk of ${name} still has access: whoever has it can read its files, act as an ` +
    "admin and rejoin the pool. Wipe it, or shut it out with skyring revoke.";
}
