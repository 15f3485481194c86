// Up to 0.7.0, the stamps of records could be ahead of a job's start time. The plan of a job on the
// trash therefore had the newest of them, `lastStamp`.

/** A stored plan whose `begunAt` is later than every change that preceded its job. */
export function upgradePlan<Plan extends { readonly begunAt: number }>(
  plan: Plan & { readonly lastStamp?: number },
): Plan {
  const { begunAt, lastStamp } = plan;
  return lastStamp === undefined
    ? plan
    : { ...plan, begunAt: Math.max(begunAt ?? Infinity, lastStamp) };
}
