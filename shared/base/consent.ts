// The refusal of a change that would delete data as a side effect. The engine throws it before it
// changes anything, so every interface can show the warning and repeat the change with `force`.

import { SkyringError } from "./errors.ts";
import { capital } from "./words.ts";

/** The error for a change that was not confirmed. People are shown its `warning`. */
export function confirmationNeeded(change: string, consequence: string): SkyringError {
  const warning = `You are about to ${change}. ${capital(consequence)}.`;
  return new SkyringError("conflict", `Cannot ${change} without confirmation: ${consequence}`, {
    data: { needs: "confirmation", warning },
  });
}

/** The warning of confirmationNeeded(); undefined for any other error. */
export function warningOf(error: unknown): string | undefined {
  const warning = error instanceof SkyringError ? error.data["warning"] : undefined;
  return typeof warning === "string" ? warning : undefined;
}
