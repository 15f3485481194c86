// Reads the forms that change a setting of the pool or of a node.

import { settingBody } from "../../../../shared/api/setting_answers.ts";
import { meansUnset } from "../../../../shared/upkeep/admin/pool_settings.ts";
import type { UnconfirmedSetting } from "../../../../web/pages/pool/settings/setting_fields.tsx";
import { checkForm } from "../../http/requests.ts";
import { type Asked, fieldOf, isEdited } from "../base/form_page.ts";

/** What a page says after a form was saved without an edit. */
export const unchangedWords = "Nothing was changed, because the field still has the same value.";

/**
 * Whether a setting's form came back as it was shown. Saving it would pin a default, or overwrite
 * another admin's newer value. The buttons "Reset" and "Use on all nodes" need no edit.
 */
export function isUntouched({ fields }: Pick<Asked, "fields">): boolean {
  if (!fields.has("shown-value") || fields.has("reset") || fields.has("pin")) return false;
  // Without a number, the unit means nothing.
  return !isEdited(fields, "value") && (fields.get("value") === "" || !isEdited(fields, "unit"));
}

/**
 * The submitted setting and its value, which is empty to unset it. Without a `unit` field, the
 * value has the syntax of its flag. @throws {SkyringError} bad_setting
 */
export function readSettingForm(form: Pick<Asked, "fields">): Record<"flag" | "value", string> {
  const flag = fieldOf(form, "flag");
  const typed = form.fields.has("reset") ? "" : fieldOf(form, "value");
  if (typed === "" || meansUnset(flag, typed)) return { flag, value: "" };
  const value = `${typed} ${fieldOf(form, "unit")}`.trim();
  checkForm(settingBody, { value });
  return { flag, value };
}

/** The submitted setting, if it was refused only for lack of a confirmation. */
export function unconfirmedSetting(
  { fields, error }: { readonly fields: URLSearchParams; readonly error: Asked["error"] },
): UnconfirmedSetting | undefined {
  if (error?.data["needs"] !== "confirmation") return undefined;
  return { ...readSettingForm({ fields }), warning: String(error.data["warning"]) };
}
