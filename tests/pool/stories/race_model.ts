// Decides whether concurrent requests on a few files can be explained by some order in which each
// took effect at one instant. It imports no product code.
// Source: Linearizability; Herlihy and Wing, TOPLAS 1990

/** `create` requires a free name, and `update` the content that the name had before the race. */
export type Request =
  | { readonly kind: "write" | "create" | "update" | "delete"; readonly name: string }
  | { readonly kind: "move" | "replace"; readonly name: string; readonly to: string };

/** A request with its result. `text` is what it writes, if anything. */
export type Call = Request & {
  readonly text: string;
  readonly ok: boolean;
  readonly startedAt: number;
  readonly endedAt: number;
};

/** Files by name. A file that was created during the race has the ID "new". */
export type Files = ReadonlyMap<string, { readonly text: string; readonly id: string }>;

/** Yields the final files of every order that agrees with the calls' times and results. */
export function* possibleResults(
  calls: readonly Call[],
  { initial, files = initial }: { initial: Files; files?: Files },
): Generator<Files> {
  if (calls.length === 0) yield files;
  for (const call of calls) {
    if (calls.some(({ endedAt }) => endedAt < call.startedAt)) continue;
    const next = apply(call, { initial, files });
    if (call.ok !== (next !== undefined)) continue;
    yield* possibleResults(calls.filter((one) => one !== call), { initial, files: next ?? files });
  }
}

/** Returns the files after a call, or undefined if the pool must refuse it. */
function apply(call: Call, { initial, files }: Record<string, Files>): Files | undefined {
  const { kind, name, text } = call;
  const file = files.get(name);
  const next = new Map(files);
  if (kind === "delete") return next.delete(name) ? next : undefined;
  if ("to" in call) {
    if (file === undefined || kind === "move" && files.has(call.to)) return undefined;
    next.delete(name);
    return next.set(call.to, file);
  }
  if (kind === "create" && file !== undefined) return undefined;
  if (kind === "update" && file?.text !== initial.get(name)?.text) return undefined;
  return next.set(name, { text, id: file?.id ?? "new" });
}
