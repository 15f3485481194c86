// "Connect a device": creates a key for a device, and lists the computers that sync.

import { deviceKeyForm, DevicesPage } from "../../../../web/pages/access/devices.tsx";
import type { SyncView } from "../../../../web/pages/access/sync_setup.tsx";
import { sign } from "../../../engine/access/auth/signing.ts";
import { listComputers } from "../../../engine/team/computers/computer_list.ts";
import { ownerOf } from "../../../engine/access/people/computer_records.ts";
import { makeUserKey } from "../../../engine/access/people/user_keys.ts";
import { visitedOrigin } from "../../app/gateway_word.ts";
import { type App, openTo } from "../../app/routes.ts";
import type { Services } from "../../app/services.ts";
import { originsFor, poolCaOf } from "../../app/shared_urls.ts";
import { page, type Ui } from "../base/page_routes.ts";
import { accountNameOf } from "../../../engine/access/people/user_changes.ts";
import { resultOf } from "../../../../web/pages/base/form_spec.ts";
import { atField } from "../base/form_values.ts";
import { serveForm } from "../base/serve_form.ts";

/** Adds the page and its forms. */
export function routeDevicesPage(app: App, ui: Ui): void {
  const { services } = ui;
  openTo(app, "member").get("/ui/devices", async ({ req: { raw: request } }) => {
    const { device, browser, server, linkFallback, isConfigured } = originsFor(
      request,
      services.config,
    );
    const fallback = linkFallback === undefined ? undefined : server;
    const address = {
      url: `${device.url}/`,
      reach: device.reach,
      isConfigured,
      isAdmin: services.caller.role === "admin",
      browserUrl: `${browser.url}/`,
      fallbackUrl: fallback && `${fallback.url}/`,
      // A device that cannot resolve the pool's name must still be able to download the CA.
      ca: poolCaOf(fallback ?? device) ?? poolCaOf(device),
    };
    const view = {
      ...address,
      ...setupAddresses(request, { ...address, services }),
      name: accountNameOf(services.caller),
      userAgent: request.headers.get("user-agent") ?? "",
      computers: await listComputers(services, ownerOf(services.caller)),
      now: services.now(),
    };
    return await page(
      ui,
      request,
      (frame) =>
        DevicesPage({ frame, view: { ...view, made: resultOf(frame, deviceKeyForm) ?? null } }),
    );
  });
  serveForm(app, {
    ui,
    spec: deviceKeyForm,
    access: "member",
    async run({ values }) {
      const wish = { ...values, name: accountNameOf(services.caller), isForDevice: true };
      const { label, secret } = await atField("label", makeUserKey(services, wish));
      return { result: { label, secret } };
    },
  });
}

/**
 * The addresses in the setup command. The visited one comes first, because the browser is logged in
 * there. The download uses `fallbackUrl`, which works where the pool's name does not resolve.
 */
function setupAddresses(
  request: Request,
  { services, url, ca, browserUrl = url, fallbackUrl = url }: {
    readonly services: Services;
    readonly url: string;
    readonly ca: SyncView["ca"];
    readonly browserUrl?: string;
    readonly fallbackUrl?: string | undefined;
  },
): Pick<SyncView, "origins" | "packageUrl"> {
  const visited = new URL(visitedOrigin(request, services.config));
  const all = [...new Set([browserUrl, fallbackUrl])].map((one) => new URL(one));
  // With the pool CA, the command switches to HTTPS itself.
  const part = ca === undefined ? "origin" : "host";
  const others = all.filter((one) => one[part] !== visited[part]);
  const origins = (others.length < all.length ? [visited, ...others] : all).map((one) =>
    one.origin
  );
  return { origins, packageUrl: new URL(packagePath(services), fallbackUrl).href };
}

/** The path at which every node of the pool serves its program. */
export function packagePath({ shareKey }: Pick<Services, "shareKey">): string {
  return `/api/package/${sign("package download", shareKey()).slice(0, 24)}/skyring.tgz`;
}
