// Makes a folder of scripts that need no other package: `deno bundle` puts all that they import
// inside, and the licences of those packages lie beside them.

import { dirname, join, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import { removeIfThere } from "../../platform/disk/durable_file.ts";
import libjpegLicence from "./libjpeg_licence.txt" with { type: "text" };

/** The checkout, whose files are bundled. */
export const checkout: string = fileURLToPath(new URL("../../..", import.meta.url));

/** The licences of compiled libraries that their packages omit. */
const omittedLicences: Readonly<Record<string, string>> = { "@cwasm/jpeg-turbo": libjpegLicence };

/** Makes an empty folder. @throws system errors */
export async function emptyFolder(folder: string): Promise<void> {
  await removeIfThere(folder, { recursive: true });
  await Deno.mkdir(folder, { recursive: true });
}

/**
 * Bundles the entries, which are paths in the checkout, and writes LICENSE and LICENSES.txt. Parts
 * that are loaded later stay files of their own, and only entries of one group share files.
 * LICENSES.txt also covers the dependencies of `others`.
 * @throws when a script cannot be bundled, or a licence is missing
 */
export async function bundleInto(
  folder: string,
  groups: readonly (readonly string[])[],
  options: { readonly platform: "browser" | "deno"; readonly others?: readonly string[] },
): Promise<void> {
  for (const entries of groups) await runBundler(folder, entries, options.platform);
  const packages = new Map<string, string>();
  await takePackageNames(folder, packages);
  if (options.others !== undefined) {
    const scratch = await Deno.makeTempDir({ dir: folder });
    await runBundler(scratch, options.others, "browser");
    await takePackageNames(scratch, packages);
    await Deno.remove(scratch, { recursive: true });
  }
  await Deno.copyFile(join(checkout, "LICENSE"), join(folder, "LICENSE"));
  await Deno.writeTextFile(join(folder, "LICENSES.txt"), await licencesOf(packages));
}

async function runBundler(
  folder: string,
  entries: readonly string[],
  platform: string,
): Promise<void> {
  const { success, stderr } = await new Deno.Command(Deno.execPath(), {
    args: [
      "bundle",
      "--quiet",
      "--platform",
      platform,
      "--code-splitting",
      // Its licence, the LGPL, requires that users can replace it.
      "--external=libheif-js",
      "--outdir",
      folder,
      ...entries,
    ],
    cwd: checkout,
    stdin: "null",
  }).output();
  if (!success) throw new Error(`Cannot bundle: ${new TextDecoder().decode(stderr)}`);
}

/** Removes the lines in which the bundler names files, and notes the packages that they name. */
async function takePackageNames(folder: string, packages: Map<string, string>): Promise<void> {
  for await (const { name, isDirectory } of Deno.readDir(folder)) {
    const path = join(folder, name);
    if (isDirectory) {
      await takePackageNames(path, packages);
      continue;
    }
    const text = await Deno.readTextFile(path);
    const ownLines = text.split("\n").filter((line) => {
      const [, place, id] = /^ *\/\/ (.*\/registry\.npmjs\.org\/((?:@[^/]+\/)?[^/]+\/[^/]+)\/)/
        .exec(line) ?? [];
      if (place !== undefined && id !== undefined) {
        // The path is absolute if Deno's cache is on another drive of Windows.
        packages.set(id, resolve(checkout, place.replace(/^[a-z-]{2,}:/, "")));
      }
      return place === undefined;
    });
    // Older packages also have their files' names in the code.
    const written = ownLines.join("\n").replace(/"[^"\n]*\/registry\.npmjs\.org\//g, '"npm/');
    await Deno.writeTextFile(path, written);
  }
}

async function licencesOf(packages: ReadonlyMap<string, string>): Promise<string> {
  const texts = [...packages].sort(([one], [other]) => one < other ? -1 : 1)
    .map(async ([id, place]) =>
      [
        `${id.replace(/\/([^/]+)$/, " $1")}\n`,
        await licenceIn(place),
        ...await readFiles(place, /^notice/i),
        ...[omittedLicences[dirname(id)] ?? []].flat(),
      ].join("\n")
    );
  return (await Promise.all(texts)).join(`\n${"-".repeat(80)}\n`);
}

function readFiles(place: string, pattern: RegExp): Promise<string[]> {
  const files = [...Deno.readDirSync(place)].filter(({ name }) => pattern.test(name));
  return Promise.all(files.map(({ name }) => Deno.readTextFile(join(place, name))));
}

async function licenceIn(place: string): Promise<string> {
  const texts = await readFiles(place, /^licen[cs]e/i);
  if (texts.length > 0) return texts.join("\n");
  // Some packages only name their licence.
  const { license, author, homepage, repository } = JSON.parse(
    await Deno.readTextFile(join(place, "package.json")),
  );
  if (!/\b(MIT|Apache-2.0)\b/.test(license)) throw new Error(`Cannot find a licence in ${place}`);
  const text = /\bMIT\b/.test(license) ? "in LICENSE" : "at apache.org/licenses/LICENSE-2.0";
  const owner = `${author ?? "its authors"}, ${homepage ?? repository}`;
  return `Copyright ${owner}\n${license}; its text is ${text}\n`;
}
