// Options that the client passes to every fetch().

const isWorkerd: boolean = "FixedLengthStream" in globalThis;

/**
 * The client never follows a redirect. workerd rejects "error", so there the redirect's status
 * becomes the error. Node.js needs "error": with any other mode, it keeps a copy of each upload.
 */
export const redirect: "manual" | "error" = isWorkerd ? "manual" : "error";
