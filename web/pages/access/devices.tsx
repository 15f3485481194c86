// "Connect a device": the steps for a network drive, for `sync` and for a phone, with the address
// of this pool and a key that is made on the spot.

import { shellWord, windowsWord } from "../../../shared/base/shell.ts";
import { qrCharactersMax, qrCode } from "../../charts/qr_code.ts";
import { InputField } from "../base/fields.tsx";
import type { LinkAddress } from "../base/file_view.ts";
import { type FrameView, Head, Page, type PageProps } from "../base/frame.tsx";
import { Command, CopyField, Details, Picture, Section } from "../base/picture.tsx";
import { ReachNote } from "../base/reach_note.tsx";
import { Computers, SyncSteps, type SyncView } from "./sync_setup.tsx";
import { TrustSteps } from "./trust_steps.tsx";
import { required } from "../base/field_shapes.ts";
import { bindForm, Form, FormNotice } from "../base/form.tsx";
import { type FormSpec, resultType } from "../base/form_spec.ts";

interface DevicesView extends SyncView, LinkAddress {
  /** The pool's address for other devices, with its last slash. */
  readonly url: string;
  /** The same for browsers, which get the pool's mDNS name even without HTTPS. */
  readonly browserUrl: string;
  /** The user's name, which is also their folder. */
  readonly name: string;
  /** A key that was made just now. */
  readonly made: { readonly label: string; readonly secret: string } | null;
}

/** "Create key". */
export const deviceKeyForm = {
  action: "/ui/forms/user-keys/device",
  subject: [],
  fields: { label: required("Enter a label") },
  result: resultType<NonNullable<DevicesView["made"]>>(),
} as const satisfies FormSpec;

/** Apps that upload photos over WebDAV. tests/http/dav_clients_test.ts replays their requests. */
const uploadApps = [{
  agents: /Android/,
  system: "Android",
  app: "FolderSync",
  setup: "Add a WebDAV account, and a folder pair that syncs DCIM to the remote folder only.",
}, {
  agents: /iPhone|iPad/,
  system: "iPhone or iPad",
  app: "PhotoSync",
  setup: "Add a WebDAV target, and turn on Autotransfer, which is a paid feature.",
}] as const;

/** The whole page. */
export function DevicesPage({ view, frame }: PageProps<DevicesView>) {
  const { made, ca } = view;
  const isPhone = uploadApps.some(({ agents }) => agents.test(view.userAgent));
  const drives = (
    <>
      <Drive {...view} />
      <CachedDrive {...view} />
    </>
  );
  return (
    <Page view={frame} title="Connect a device" page="devices" look="order devices">
      <Head title="Connect a device" />
      <FormNotice frame={frame} />
      <ReachNote {...view} />
      {made === null && !isPhone && <SyncSteps {...view} />}
      <Section
        id="other"
        title={isPhone ? "This phone or tablet" : "Drives, phones and apps"}
        look="block stack"
      >
        {made !== null && <NewKey {...made} />}
        {isPhone && (
          <ol class="steps">
            <PhoneSteps {...view} />
          </ol>
        )}
        {made === null && <KeyForm example={isPhone ? "Phone" : "Laptop"} frame={frame} />}
        {ca && (
          <Details summary="Trust this pool's certificate">
            <TrustSteps {...view} ca={ca} />
          </Details>
        )}
        {!isPhone && drives}
        {!isPhone && <Phone {...view} />}
        {view.fallbackUrl && (
          <p>
            If a device cannot find <code>{view.browserUrl}</code>, for example over a VPN, use{" "}
            <code>{view.fallbackUrl}</code>, which depends on one machine.
          </p>
        )}
      </Section>
      {made === null && isPhone && <SyncSteps {...view} />}
      {isPhone && (
        <Section id="drives" title="Drives for a computer" look="block stack">{drives}</Section>
      )}
      <Computers {...view} />
    </Page>
  );
}

function NewKey({ label, secret }: NonNullable<DevicesView["made"]>) {
  return (
    <section class="share is-held" aria-labelledby="made">
      <h2 id="made" class="said">The key for {label}</h2>
      <p>Copy the secret now. This page shows it for ten minutes.</p>
      <CopyField label="Secret" value={secret} />
    </section>
  );
}

function KeyForm({ example, frame }: { readonly example: string; readonly frame: FrameView }) {
  const form = bindForm(frame, deviceKeyForm, {});
  return (
    <>
      <p>
        Drives and apps log in with a key. Give each its own, which you can revoke under Account.
      </p>
      <Form {...form.props} look="tools">
        <InputField
          label={`Label, such as ${example}`}
          {...form.text("label")}
          required
          maxlength={64}
          autocomplete="off"
        />
        <button type="submit" class="btn btn-main">Create key</button>
      </Form>
    </>
  );
}

function Drive({ url, name }: DevicesView) {
  const drive = `${url}dav/`;
  return (
    <Details summary="A network drive, with nothing to install">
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
    </Details>
  );
}

/** rclone names its cache after the remote. With a saved remote, unsent edits survive a restart. */
function CachedDrive({ url, fallbackUrl, name, made, ca, userAgent }: DevicesView) {
  const isWindows = /Windows/.test(userAgent);
  // On Linux, the build from rclone.org cannot resolve .local names.
  const firstUrl = /Windows|Mac OS/.test(userAgent) ? url : fallbackUrl ?? url;
  const settings = [`url=${firstUrl}dav/`, `user=${name}`].map(isWindows ? windowsWord : shellWord);
  const create = `rclone config create skyring-drive webdav vendor=owncloud ${settings.join(" ")}`;
  // Unix shells save their history on disk, so the secret is not part of the command there.
  const configure = isWindows
    ? `${create} pass=${made?.secret ?? "SECRET"} --obscure`
    : `printf 'Secret: ' && ${create} pass="$(head -n 1)" --obscure`;
  const mount = isWindows
    ? "rclone mount skyring-drive: S:"
    : "mkdir -p ~/Skyring-drive && rclone mount skyring-drive: ~/Skyring-drive";
  const cache = "--vfs-cache-mode full --vfs-cache-max-size 5G --dir-cache-time 30s";
  // By default, rclone waits five minutes for a silent node before it resolves the name again.
  const timeout = "--timeout 1m";
  const trust = ca && !isWindows ? " --ca-cert ~/skyring-ca.pem" : "";
  const named = shellWord(`${url}dav/`);
  const useName =
    `rclone lsd skyring-drive: --webdav-url ${named} --low-level-retries 1${trust} && ` +
    `rclone config update skyring-drive url=${named}`;
  return (
    <Details summary="A drive with a cache, for folders that you do not sync">
      <ol class="steps">
        <li>
          Install{" "}
          <a href="https://rclone.org" rel="noreferrer">rclone</a>, with WinFsp on Windows or
          macFUSE on macOS. In{" "}
          {isWindows ? "Command Prompt" : "a terminal"}, give it the key's secret:
          <Command text={configure} />
        </li>
        {ca && <li>Follow the steps under "Trust this pool's certificate".</li>}
        {firstUrl !== url && (
          <li>
            Switch to the pool's name, so that the drive keeps working when one machine fails. This
            needs your distribution's rclone package. With the build from rclone.org, it reports a
            failed lookup and changes nothing:
            <Command text={useName} />
          </li>
        )}
        <li>
          Mount the drive until you press Ctrl-C. Files are downloaded when you open them. The cache
          is trimmed to 5 GiB, except for open files and unsent edits:
          <Command text={`${mount} ${cache} ${timeout}${trust}`} />
        </li>
      </ol>
    </Details>
  );
}

function Phone(view: DevicesView) {
  const { browserUrl, reach } = view;
  const isLocal = reach === "machine";
  return (
    <Details summary="A phone or tablet">
      <div class="with-qr">
        <div>
          <ol class="steps">
            <li>
              Open <code>{browserUrl}</code>{" "}
              in its browser{!isLocal && ", or scan this code"}, and log in as you did here. No key
              is needed.
            </li>
            <PhoneSteps {...view} />
          </ol>
        </div>
        {!isLocal && browserUrl.length <= qrCharactersMax && <Picture svg={qrCode(browserUrl)} />}
      </div>
    </Details>
  );
}

/** The steps on a phone that is logged in. A phone sees only the app for its own system. */
function PhoneSteps({ url, name, made, ca, userAgent }: DevicesView) {
  const own = uploadApps.find(({ agents }) => agents.test(userAgent));
  return (
    <>
      <li>
        Choose “Add to Home Screen” in the browser's menu or share sheet. You can then add photos
        and videos with “Upload files”, which skips those that the folder already has.
      </li>
      <li>
        To upload new photos automatically, install an app that supports WebDAV.
        {(own ? [own] : uploadApps).map(({ system, app, setup }) => (
          <p>
            On {system}, use <b>{app}</b>. {setup}
            {ca && system === "Android" &&
              " If it rejects the certificate, ask your admin for public HTTPS."}
          </p>
        ))}
      </li>
      <li>
        <CopyField label="Give the app this address" value={`${url}dav/${name}/`} />
      </li>
      <li>
        {made === null && "Create a key on this page. "}In the app, log in as{" "}
        <b>{name}</b>, with the key's secret as the password.
      </li>
    </>
  );
}
