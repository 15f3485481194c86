// The settings of a process (node, gateway, cluster), from its command line, its environment and
// the settings file.

import { SkyringError } from "../../../shared/base/errors.ts";
import { readTextFile } from "../../platform/disk/text_file.ts";
import { type Config, minioNames, resolveConfig } from "./config.ts";
import { homeFolder, pathPlaces } from "./program.ts";
import { environmentName, settingTable } from "./setting_table.ts";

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
export function tlsOf({ tlsCert, tlsKey }: Config): { cert: string; key: string } | undefined {
  if (tlsCert === undefined || tlsKey === undefined) return undefined;
  return { cert: readPem("tls-cert", tlsCert), key: readPem("tls-key", tlsKey) };
}

function readPem(flag: string, path: string): string {
  const text = readTextFile(path);
  if (text !== undefined) return text;
  throw new SkyringError("bad_setting", `Cannot use --${flag} ${path}: no such file`);
}
