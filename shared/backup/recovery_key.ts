// Formats and parses the recovery key file, which contains the key of an encrypted backup.

import { shellCommand } from "../base/shell.ts";

/** The file name of a recovery key that is downloaded from the dashboard. */
export const recoveryFileName = "skyring-recovery-key.txt";

/**
 * Returns the text of a recovery key file: the key, followed by instructions for restoring the
 * backup. `region` is undefined for a backup to a disk.
 */
export function recoveryFile(
  { key, target, region }: { key: string; target: string; region: string | undefined },
): string {
  const login = region ? ["--id", "KEY_ID", "--region", region] : [];
  const flags = ["--key-file", recoveryFileName, ...login];
  const steps = [
    "This is the recovery key of a Skyring backup. Nobody can read the backup without it.",
    "",
    "If the pool is lost, install Skyring on any computer.",
    region
      ? "Replace KEY_ID below with an access key of the store. You will be asked for its secret."
      : "Attach the backup's disk, and change the path below to where it is mounted.",
    "",
    'To copy the files into the folder "saved":',
    shellCommand("  skyring rescue", [target], [...flags, "--to", "saved"]),
    "",
    "To restore files, users and links into a new pool, use its dashboard's Backup page, or:",
    shellCommand("  skyring backup --restore", [target], flags),
  ];
  return `${key.replace(/.{8}(?!$)/g, "$&-")}\n\n${steps.join("\n").replace(/^(?=.)/gm, "# ")}\n`;
}

/** Finds the 64 hex digits of a key that was printed and typed again, or pasted into other text. */
export function keyDigitsIn(text: string): string | undefined {
  const typed = text.replace(/#.*/g, "").replace(/[\s\p{Cf}\p{Pd}:"'“”‘’]/gu, "")
    .replace(/o/gi, "0").replace(/[il]/gi, "1");
  if (/^[0-9a-f]{64}$/i.test(typed)) return typed.toLowerCase();
  // A password manager joins the comments and the key in one line, and TextEdit saves RTF.
  const keys = text.toLowerCase().match(/(?<![0-9a-f])[0-9a-f]{8}(-?[0-9a-f]{8}){7}(?![0-9a-f])/g);
  const found = new Set(keys?.map((key) => key.replaceAll("-", "")));
  return found.size === 1 ? [...found][0] : undefined;
}
