// Reads the forms that change a setting of the pool or of a node.

import { settingBody } from "../../../../shared/api/setting_answers.ts";
import { meansUnset } from "../../../../shared/upkeep/admin/pool_settings.ts";
import type { UnconfirmedSetting } from "../../../../web/pages/pool/setting_fields.tsx";
import { checkForm } from "../../http/requests.ts";
import { type Asked, fieldOf } from "../base/form_page.ts";

/**
 * The submitted setting and its value, which is empty to unset it. Without a `unit` field, the
 * value has the syntax of its flag. @throws {SkyringError} bad_setting
 */
export function readSettingForm(form: Pick<Asked, "fields">): Record<"flag" | "value", string> {
  const flag = fieldOf(form, "flag");
  const typed = fieldOf(form, "value");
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
