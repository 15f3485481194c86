// The steps that make a device trust the pool CA, for "Connect a device" and password forms.

import type { Child } from "hono/jsx";
import { shellWord } from "../../../shared/base/shell.ts";
import { Command, Section, TextNotice } from "../base/picture.tsx";

/** The CA that issued the certificate of the visited server. */
export interface PoolCaView {
  /** The CA certificate's SHA-256 fingerprint, as hexadecimal pairs separated by colons. */
  readonly fingerprint: string;
  /** The CA certificate's URL. It uses plain HTTP, since a new device cannot verify HTTPS yet. */
  readonly downloadUrl: string;
}

/** What a visitor needs to switch to the HTTPS base URL `url`. */
export interface TrustView {
  readonly ca: PoolCaView;
  readonly url: string;
  /** The page to link to once the device trusts the CA, as a path relative to `url`. */
  readonly path?: string;
  readonly userAgent: string;
}

interface SystemSteps {
  readonly label: string;
  readonly agents: RegExp;
  readonly steps: readonly (readonly [text: string, command?: string])[];
}

/**
 * Shows the pool CA's fingerprint, and how to trust the CA on each operating system. The
 * instructions for the visitor's system are expanded.
 */
export function TrustSteps({ ca, url, userAgent, path = "ui/devices" }: TrustView) {
  const systems = [...phones, ...computers(ca)];
  const own = systems.find(({ agents }) => agents.test(userAgent));
  return (
    <Section id="trust" title="First, trust this pool" look="stack" small="Once for each device.">
      <p>
        This pool has its own certificate authority (CA), for private addresses and local names.
        Before you install it, compare its SHA-256 fingerprint with the one that the node prints or
        logs. Members get that from their admin:
      </p>
      <p class="said">
        <code>{ca.fingerprint.replaceAll(":", " ")}</code>
      </p>
      <p>
        <a class="btn" href={new URL(ca.downloadUrl).pathname}>Download the certificate</a>
      </p>
      {systems.map((system) => (
        <details open={system === own}>
          <summary>{system.label}</summary>
          <ol class="steps">
            {system.steps.map(([text, command]) => (
              <li>{text}{command && <Command text={command} />}</li>
            ))}
          </ol>
        </details>
      ))}
      <p>
        Then continue at{" "}
        <a href={url + path} data-continue>{url}</a>, which should open without a warning.
      </p>
    </Section>
  );
}

/** Hides password forms behind an explicit choice, if they would use HTTP although HTTPS exists. */
export function PasswordGate({ trust, isChosen = false, children }: {
  readonly trust: TrustView | undefined;
  /** Whether the visitor has just submitted the form over HTTP. */
  readonly isChosen?: boolean;
  readonly children?: Child;
}) {
  if (trust === undefined) return <>{children}</>;
  return (
    <div class="password-gate" data-https={trust.url + (trust.path ?? "")}>
      <TextNotice sign="dead" tone="risk">
        <b>This connection is not encrypted.</b>{" "}
        Others on this network could read a password that you enter here.
      </TextNotice>
      <details>
        <summary>Switch to HTTPS first</summary>
        <TrustSteps {...trust} />
      </details>
      <details open={isChosen}>
        <summary>Continue without encryption</summary>
        <div class="password-gate">{children}</div>
      </details>
    </div>
  );
}

const phones: readonly SystemSteps[] = [{
  label: "iPhone and iPad",
  agents: /iPhone|iPad/,
  steps: [
    ["Download the certificate in Safari, and allow the profile."],
    ["In Settings, open Profile Downloaded. Compare the fingerprint under More Details, and tap Install."],
    ["In Settings > General > About > Certificate Trust Settings, turn on Skyring pool CA."],
  ],
}, {
  label: "Android",
  agents: /Android/,
  steps: [
    ["Download the certificate."],
    ["In Settings, search for CA certificate, and install the downloaded file."],
    ["Compare the fingerprint under Trusted credentials > User. If it differs, remove the certificate."],
    ["Chrome now trusts the pool. Most other apps ignore installed CAs, and need a pool with a public name."],
  ],
}];

/**
 * The command that verifies the CA and saves it for npm, as skyring-npm.pem in the home folder.
 * That file also gets the certificates of NODE_EXTRA_CA_CERTS, which a company's proxy may need.
 */
export function caDownloadCommand(ca: PoolCaView, system: string): string {
  const download = computers(ca).find(({ label }) => label.toLowerCase() === system)?.steps[0]?.[1];
  // Node.js converts the file on Windows, because security software flags `certutil -encode`.
  const script = "const extra=process.env.NODE_EXTRA_CA_CERTS,home=os.homedir();" +
    "fs.writeFileSync(home+'/skyring-npm.pem'," +
    "new(require('crypto').X509Certificate)(fs.readFileSync(home+'/skyring-ca.cer'))+" +
    "(extra?fs.readFileSync(extra):''))";
  const combine = system === "windows"
    ? `node -e "${script}"`
    // Unlike cat, awk skips an empty argument.
    : 'awk 1 ~/skyring-ca.pem "$NODE_EXTRA_CA_CERTS" > ~/skyring-npm.pem';
  return `${download} && ${combine}`;
}

/** Makes an npm command trust that file. With --cafile, npm would no longer trust its registry. */
export function withPoolCa(command: string, system: string): string {
  return system === "windows"
    ? `set "NODE_EXTRA_CA_CERTS=%USERPROFILE%\\skyring-npm.pem" && ${command}`
    : `env NODE_EXTRA_CA_CERTS="$HOME/skyring-npm.pem" ${command}`;
}

/**
 * Returns the steps to trust the CA on each desktop system. The first command saves a copy
 * only if the fingerprint matches, and later commands use only that verified file.
 */
function computers({ fingerprint, downloadUrl }: PoolCaView): readonly SystemSteps[] {
  const hash = fingerprint.replaceAll(":", "").toLowerCase();
  const verify = "download the certificate and verify its fingerprint:";
  const unix = (checker: string) =>
    [
      `In a terminal, ${verify}`,
      `curl -fsSO ${shellWord(downloadUrl)} && echo '${hash} *skyring-ca.crt' | ${checker} -c && ` +
      "openssl x509 -inform der -in skyring-ca.crt -out ~/skyring-ca.pem",
    ] as const;
  const verified = "%USERPROFILE%\\skyring-ca.cer";
  return [{
    label: "Windows",
    agents: /Windows/,
    steps: [
      [
        `In Command Prompt (not PowerShell), ${verify}`,
        `curl -fsSO "${downloadUrl}" && certutil -hashfile skyring-ca.crt SHA256 | ` +
        `find "${hash}" && copy /y skyring-ca.crt "${verified}"`,
      ],
      ["Let browsers and network drives trust it:", `certutil -user -addstore Root "${verified}"`],
      ["With curl, add --ssl-revoke-best-effort, because this CA has no revocation list."],
    ],
  }, {
    label: "macOS",
    agents: /Mac OS/,
    steps: [unix("shasum -a 256"), [
      "Let browsers and the Finder trust it:",
      "security add-trusted-cert -p ssl -k ~/Library/Keychains/login.keychain-db ~/skyring-ca.pem",
    ]],
  }, {
    label: "Linux",
    agents: /Linux/,
    steps: [
      unix("sha256sum"),
      [
        "Let other programs trust it. On Fedora or Arch, use sudo trust anchor ~/skyring-ca.pem instead:",
        "sudo cp ~/skyring-ca.pem /usr/local/share/ca-certificates/skyring.crt && sudo update-ca-certificates",
      ],
      ["In your browser's certificate settings, import skyring-ca.pem as a trusted authority."],
    ],
  }];
}
