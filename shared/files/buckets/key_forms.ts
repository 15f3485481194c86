// The forms of the ids and secrets of access keys.

/** The ID of a derived key: rights, expiry, salt and bucket (formats/v0_11/derived_key.ts). */
export const derivedIdForm =
  /^(rw?)-([0-9a-z]{1,9})-[0-9a-z]{8}(?:-([A-Za-z0-9][A-Za-z0-9._-]{2,254}))?$/;

/** What isChosenId() allows, for messages. */
export const chosenIdRule =
  "3 to 128 characters from A-Z a-z 0-9 . _ - + @, and not resembling a generated key ID";
/** What isChosenSecret() allows, for messages. */
export const chosenSecretRule = "8 to 256 characters on one line";

/** Whether an operator may give a key this id. */
export function isChosenId(id: string): boolean {
  return /^[\w.+@-]{3,128}$/.test(id) && !derivedIdForm.test(id);
}

/** Whether an operator may give a key this secret. */
export function isChosenSecret(secret: string): boolean {
  return /^\P{Cc}{8,256}$/u.test(secret);
}
