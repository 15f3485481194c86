// Compares measured costs with the recorded table.

/** For each subject, the checked figures, and each module's share of its calls or bytes. */
export type CostTable = Record<string, Record<"figures" | "modules", Record<string, number>>>;

const defaultTolerance = 0.02;
/** V8 inlines small functions, so a tight limit on calls would only discourage helpers. */
const callsTolerance = 0.15;
/** Smaller changes are periodic background work that falls into another request's span of time. */
const changeMin = 0.5;

/** Describes each figure that is missing, or rose or fell by more than the tolerance. */
export function compareCosts({ recorded, measured }: Record<string, CostTable>): string[] {
  const missing = Object.entries(recorded).flatMap(([subject, { figures }]) =>
    Object.keys(figures).filter((name) => measured[subject]?.figures[name] === undefined)
      .map((name) => `${subject}: ${name} is no longer measured`)
  );
  const changed = Object.entries(measured).flatMap(([subject, { figures, modules }]) => {
    const before = recorded[subject] ?? { figures: {}, modules: {} };
    const grown = Object.entries(modules)
      .map(([name, count]) => ({ name, by: count - (before.modules[name] ?? 0) }))
      .filter(({ by }) => by > 0).sort((one, other) => other.by - one.by).slice(0, 5)
      .map(({ name, by }) => `${name} +${by}`).join(", ");
    return Object.entries(figures).flatMap(([name, now]) => {
      const was = before.figures[name] ?? 0;
      const tolerance = name === "calls" ? callsTolerance : defaultTolerance;
      if (Math.abs(now - was) <= Math.max(changeMin, tolerance * was)) return [];
      return now > was
        ? `${subject}: ${name} rose from ${was} to ${now}. Modules that grew: ${grown || "none"}`
        : `${subject}: ${name} fell from ${was} to ${now}. Lower the table to keep the gain`;
    });
  });
  return [...missing, ...changed];
}
