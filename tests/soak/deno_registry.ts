// An npm registry whose only package is `deno`, so that npm can install Skyring without a download.

import { join } from "node:path";
import { denoVersion } from "../../server/apps/launch/deno_program.ts";
import { freePort } from "../e2e/free_port.ts";
import { tempFolder } from "../temp_folder.ts";

/** Listens on `hostname`. The package has no program, but names the one at the path `deno`. */
export async function serveDenoRegistry(
  { hostname, deno }: Record<"hostname" | "deno", string>,
): Promise<Deno.HttpServer<Deno.NetAddr>> {
  const manifest = { name: "deno", version: denoVersion };
  await using temp = await tempFolder();
  await Deno.mkdir(join(temp.path, "package"));
  await Deno.writeTextFile(join(temp.path, "package/package.json"), JSON.stringify(manifest));
  await Deno.writeTextFile(
    join(temp.path, "package/install_api.cjs"),
    `exports.runInstall = () => ${JSON.stringify(deno)};`,
  );
  const { stdout: archive } = await new Deno.Command("tar", {
    args: ["cz", "package"],
    cwd: temp.path,
  }).output();
  return Deno.serve({ hostname, port: freePort(), onListen: () => undefined }, ({ url }) => {
    if (url.endsWith(".tgz")) return new Response(archive);
    return Response.json({
      name: "deno",
      "dist-tags": { latest: denoVersion },
      versions: { [denoVersion]: { ...manifest, dist: { tarball: `${url}.tgz` } } },
    });
  });
}
