// S3 has no field for a file's modification time, so clients store it as user metadata.

/** The header of rclone and s3fs: seconds since 1970, with an optional fraction. */
export const mtimeMetadata = "x-amz-meta-mtime";

/** s3cmd and `mc --preserve` store a list such as `mode:33188/mtime:1089300000/uid:0`. */
const attributeLists = ["x-amz-meta-s3cmd-attrs", "x-amz-meta-mc-attrs"];

/**
 * Reads the modification time from an object's metadata. Other programs use the same header for
 * milliseconds or text, so a value that is not a plausible number of seconds is ignored.
 * @returns ms since the epoch
 */
export function mtimeInMetadata(
  headers: Readonly<Record<string, string>> = {},
): number | undefined {
  const listed = attributeLists.map((name) => headers[name] ?? "").join("/");
  const text = headers[mtimeMetadata] ?? /(?:^|\/)mtime:([^/#]*)/.exec(listed)?.[1] ?? "";
  const [, seconds, fraction = ""] = /^(-?\d{1,10})(?:\.(\d+))?$/.exec(text) ?? [];
  if (seconds === undefined) return undefined;
  // Joining the digits avoids rounding errors. Adding 0 turns -0 into 0.
  return Number(seconds + fraction.padEnd(3, "0").slice(0, 3)) + 0;
}
