// The choice of the theme, which a cookie keeps.

import { themeForm } from "../../../web/pages/base/theme_form.ts";
import type { App } from "../app/routes.ts";
import { isSecure } from "../http/auth.ts";
import type { Ui } from "./base/page_routes.ts";
import { serveForm } from "./base/serve_form.ts";
import { themeCookie } from "./views/pool_views.ts";

const yearSeconds = 31_536_000;

/** Adds the form. */
export function routeTheme(app: App, ui: Ui): void {
  serveForm(app, {
    ui,
    spec: themeForm,
    access: "member",
    run({ values: { theme }, request }) {
      const secure = isSecure(request.headers, ui.services.config) ? "; Secure" : "";
      const attributes = `Path=/; Max-Age=${yearSeconds}; SameSite=Strict${secure}`;
      return Promise.resolve({ cookies: [`${themeCookie}=${theme}; ${attributes}`] });
    },
  });
}
