// "Connect a device": the steps for a network drive, for `sync` and for a phone, with the address
// of this pool and a key that is made on the spot.

import { qrCharactersMax, qrCode } from "../../charts/qr_code.ts";
import { InputField } from "../base/fields.tsx";
import type { ShareLink } from "../base/file_view.ts";
import { Head, Page, type PageProps } from "../base/frame.tsx";
import { type FormOutcome, Outcome } from "../base/outcome.tsx";
import { CopyField, Picture, Section, TextNotice } from "../base/picture.tsx";
import { Computers, SyncSteps, type SyncView } from "./sync_setup.tsx";
import { type PoolCaView, TrustSteps } from "./trust_steps.tsx";

interface DevicesView extends FormOutcome, SyncView, Pick<ShareLink, "isLocal"> {
  readonly ca?: PoolCaView | undefined;
  /** A key that was made just now. */
  readonly made: { readonly label: string; readonly secret: string } | null;
}

/** The whole page. */
export function DevicesPage({ view, frame }: PageProps<DevicesView>) {
  const { url, name, made } = view;
  return (
    <Page view={frame} title="Connect a device" page="devices" look="order devices">
      <Head
        title="Connect a device"
        says="Programs log in with a key, not with your password. Give each device its own key, so that you can revoke it under Account if the device is lost."
      />
      <Outcome {...view} />
      {view.isLocal && (
        <TextNotice sign="looking" tone="wanted">
          <b>This pool is reachable only from this computer.</b> An admin can open it to others.
        </TextNotice>
      )}
      {made === null && <Computers {...view} />}
      {view.ca && made === null && <TrustSteps {...view} ca={view.ca} />}
      {made === null
        ? (
          <form method="post" action="/ui/devices" class="tools">
            <InputField
              label="Label, such as Laptop"
              name="label"
              required
              maxlength={64}
              autocomplete="off"
            />
            <button type="submit" class="btn btn-main">Create key</button>
          </form>
        )
        : (
          <section class="share is-held" aria-labelledby="made">
            <h2 id="made" class="said">The key for {made.label}</h2>
            <p>Copy the secret now. It will not be shown again.</p>
            <CopyField label="Secret" value={made.secret} />
          </section>
        )}
      <p class="block-s">
        The steps for <a href="#sync">a synced folder</a>, for <a href="#drive">a network drive</a>
        {" "}
        and for <a href="#phone">a phone</a> follow.
      </p>
      {view.ca && made !== null && (
        <div class="block">
          <TrustSteps {...view} ca={view.ca} />
        </div>
      )}
      <SyncSteps {...view} />
      <Drive url={url} name={name} />
      <Phone {...view} />
    </Page>
  );
}

function Drive({ url, name }: Pick<DevicesView, "url" | "name">) {
  const drive = `${url}dav/`;
  return (
    <Section id="drive" title="A network drive" small="Nothing to install.">
      <ol class="steps">
        <li>
          Open your system's connection dialog.<ul class="lines">
            <li>
              <b>Windows:</b> in File Explorer, right-click This PC, then Map network drive.
              {url.startsWith("http:") &&
                " Windows needs HTTPS for network drives; ask your admin."}
            </li>
            <li>
              <b>macOS:</b> in the Finder, choose Go, then Connect to Server.
            </li>
            <li>
              <b>Linux:</b> in Files, choose Other Locations, and enter{" "}
              <code>{drive.replace(/^http/, "dav")}</code> as the address.
            </li>
          </ul>
        </li>
        <li>
          <CopyField label="On Windows and macOS, enter this address" value={drive} />
        </li>
        <li>
          Log in as <b>{name}</b>, with the key's secret as the password.
        </li>
      </ol>
    </Section>
  );
}

function Phone({ url, name, isLocal, ca }: DevicesView) {
  return (
    <Section id="phone" title="A phone or tablet">
      <div class="with-qr">
        <div>
          <ol class="steps">
            <li>
              Open <code>{url}</code>{" "}
              in its browser{!isLocal && ", or scan this code"}, and log in as you did here. No key
              is needed.
            </li>
            <li>
              Choose Add to Home Screen in the browser's menu. You can then add photos and videos
              with Upload files.
            </li>
            <li>
              To upload new photos automatically, use an app that supports WebDAV. Give it the
              address <code>{url}dav/{name}/</code>, the user{" "}
              <b>{name}</b>, and the key's secret as the password.
              {ca && " On Android, the app must accept user-installed CAs; most do not."}
            </li>
          </ol>
        </div>
        {!isLocal && url.length <= qrCharactersMax && <Picture svg={qrCode(url)} />}
      </div>
    </Section>
  );
}
