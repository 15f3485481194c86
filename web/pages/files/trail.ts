// Shortens the breadcrumbs of a deep folder. Each link repeats the path above it, so all of them
// together would grow with the square of the depth.

const [firstShown, lastShown] = [2, 10];

/** The outermost and the innermost steps of a path. `null` stands for those between them. */
export function shortTrail<Step>(steps: readonly Step[]): readonly (Step | null)[] {
  if (steps.length <= firstShown + 1 + lastShown) return steps;
  return [...steps.slice(0, firstShown), null, ...steps.slice(-lastShown)];
}
