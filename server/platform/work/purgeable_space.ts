// Measures free space as the Finder does. macOS deletes caches and local snapshots when a disk gets
// full, but statfs() counts them as used. Only Foundation reports them, so this runs `osascript`.

const script = `function run(paths) {
  const key = "NSURLVolumeAvailableCapacityForImportantUsageKey";
  return $.NSURL.fileURLWithPath(paths[0]).resourceValuesForKeysError([key], null)
    .objectForKey(key).js;
}`;
/** Starting a program for every download would be too slow. */
const reuseMs = 60_000;
const measured = new Map<number, { readonly bytes: number; readonly at: number }>();

/** The bytes that the system can make available in addition to `free`; 0 if unknown. */
export function purgeableBytes(path: string, free: number): number {
  if (Deno.build.os !== "darwin") return 0;
  const { dev } = Deno.statSync(path);
  const known = measured.get(dev);
  if (known !== undefined && performance.now() - known.at < reuseMs) return known.bytes;
  const bytes = Math.max(0, readAvailableBytes(path) - free);
  measured.set(dev, { bytes, at: performance.now() });
  return bytes;
}

function readAvailableBytes(path: string): number {
  if (Deno.permissions.querySync({ name: "run" }).state !== "granted") return 0;
  try {
    const args = ["-l", "JavaScript", "-e", script, Deno.realPathSync(path)];
    const { stdout } = new Deno.Command("/usr/bin/osascript", { args }).outputSync();
    return Number(new TextDecoder().decode(stdout)) || 0;
  } catch {
    return 0; // The caller then relies on statfs() alone.
  }
}
