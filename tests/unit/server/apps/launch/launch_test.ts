import assert from "node:assert/strict";
import { join } from "node:path";
import { rightsOfGateway, rightsOfNode } from "../../../../../server/apps/launch/launch.ts";
import { programFolder } from "../../../../../server/platform/program/program.ts";
import { tempFolder } from "../../../../temp_folder.ts";

function pathsOf(rights: readonly string[], kind: "read" | "write"): readonly string[] {
  const flag = rights.find((right) => right.startsWith(`--allow-${kind}=`)) ?? "";
  return flag.slice(flag.indexOf("=") + 1).split(",");
}

Deno.test("rightsOfNode() lets a node write its data alone, wherever that lies", () => {
  const data = `${programFolder}/data`;
  const plain = rightsOfNode([]);
  assert.deepEqual(pathsOf(plain, "write"), [data]);
  assert.ok(plain.every((right) => !/^(-A|--allow-(all|run|ffi|import))/.test(right)));
  assert.deepEqual(pathsOf(rightsOfNode(["--data=/disk/node"]), "write"), [data, "/disk/node"]);
  assert.deepEqual(pathsOf(rightsOfNode(["--data=/disk/a,b/c"]), "write"), [data, "/disk"]);
});

Deno.test("rightsOfNode() follows links, because Deno does", async () => {
  await using temp = await tempFolder();
  const [disk, link] = [join(temp.path, "disk"), join(temp.path, "link")];
  await Deno.mkdir(disk);
  await Deno.symlink(disk, link);
  const written = pathsOf(rightsOfNode([`--data=${link}/new/node`]), "write");
  assert.deepEqual(written.slice(-2), [`${link}/new/node`, `${disk}/new/node`]);
});

Deno.test("rightsOfNode() lets a node read the files that its settings name", () => {
  const file = `${programFolder}/LICENSE`;
  const read = pathsOf(rightsOfNode([`--tls-cert=${file}`, "--tls-key=/k.pem"]), "read");
  for (const path of [file, "/k.pem", programFolder]) assert.ok(read.includes(path), path);
  assert.throws(() => rightsOfNode(["--secret-file=/none"]), /no such file/);
});

Deno.test("rightsOfGateway() lets a gateway write its lock file alone", () => {
  const rights = rightsOfGateway(["--nodes=http://10.0.0.1:8080", "--port=8001"]);
  assert.deepEqual(pathsOf(rights, "write"), [`${programFolder}/data/gateway`]);
});
