// The settings of a process (node, gateway, cluster), from its command line, its environment and
// the settings file.

import { SkyringError } from "../../../shared/base/errors.ts";
import type { ServedCertificate, TlsSource } from "../../api/http/served_certificate.ts";
import type { FolderInfo, FolderLock } from "../../platform/disk/folder_lock.ts";
import { readStart, readTextFile } from "../../platform/disk/text_file.ts";
import type { Log } from "../../platform/work/log.ts";
import { type Config, minioNames, resolveConfig } from "./config.ts";
import { homeFolder, pathPlaces } from "../../platform/program/program.ts";
import { environmentName, settingTable } from "./setting_table.ts";

/** The openssl command that converts the file of each flag to PEM. */
const conversions = { "tls-cert": "x509", "tls-key": "pkey" } as const;

/** Resolves `args` with this process's environment and files. @throws {SkyringError} bad_setting */
export function readProcessConfig(args: readonly string[]): Config {
  const names = Object.values(settingTable).map(({ flag }) => environmentName(flag));
  return resolveConfig({
    args,
    environment: Object.fromEntries(
      [...names, ...minioNames].map((name) => [name, Deno.env.get(name)]),
    ),
    ...pathPlaces(),
    home: homeFolder(),
    readFile: readTextFile,
  });
}

/** The certificate of an HTTPS server and its key; undefined without one. */
export function tlsOf(
  { tlsCert, tlsKey }: Pick<Config, "tlsCert" | "tlsKey">,
): TlsSource | undefined {
  if (tlsCert === undefined || tlsKey === undefined) return undefined;
  const read = () => ({ cert: readPem("tls-cert", tlsCert), key: readPem("tls-key", tlsKey) });
  return { ...read(), read };
}

/** Writes node.json, and again for each new certificate: commands on this machine trust that. */
export async function publishWithChain(lock: FolderLock, { info, certificate, log }: {
  readonly info: FolderInfo;
  readonly certificate: ServedCertificate | undefined;
  readonly log: Log;
}): Promise<void> {
  certificate?.onRenewed(({ cert }) => {
    lock.publish({ ...info, tlsChain: cert }).catch((error) =>
      log.warn("not_published", { error })
    );
  });
  await lock.publish({ ...info, tlsChain: certificate?.pair.cert });
}

function readPem(flag: keyof typeof conversions, path: string): string {
  const refusal = (state: string): SkyringError =>
    new SkyringError("bad_setting", `Cannot use --${flag} ${path}: ${state}`);
  let text: string | undefined;
  try {
    text = readTextFile(path);
  } catch (error) {
    if (!isDer(path)) throw error;
    throw refusal(
      `it is binary, not PEM. Convert DER with "openssl ${conversions[flag]} -inform der", or ` +
        'a .pfx or .p12 file with "openssl pkcs12 -nodes", each with -in FILE -out FILE.pem',
    );
  }
  if (text !== undefined) return text;
  throw refusal("no such file");
}

/** Certificates, keys and PKCS #12 files all begin with the tag of an ASN.1 SEQUENCE. */
function isDer(path: string): boolean {
  try {
    return readStart(path, 0)[0] === 0x30;
  } catch {
    return false; // the caller reports why the file is unreadable
  }
}
