import assert from "node:assert/strict";
import { withImagePorts } from "../../../../../server/apps/launch/image_ports.ts";

Deno.test("withImagePorts() reads the variables, unless an upgrade would change the ports", () => {
  const root = Deno.makeTempDirSync();
  const warnings = [];
  const start = (folder: string, variables = {}, given = ["--image-ports"]) => {
    const environment = { SKYRING_DATA: `${root}/${folder}`, ...variables };
    const args = withImagePorts(given, { environment, warn: (line) => warnings.push(line) });
    Deno.mkdirSync(`${root}/${folder}`, { recursive: true });
    Deno.writeTextFileSync(`${root}/${folder}/identity`, "");
    return args.join(" ");
  };
  try {
    const all = { PORT: "1", SKYRING_PORT: "2", SKYRING_P2P_PORT: "3" };
    assert.equal(start("old", all, ["--port=4"]), "--port=4");
    for (const variables of [all, { PORT: "1" }, { SKYRING_PORT: "tcp://10.0.0.1:8080" }]) {
      assert.equal(start("old", variables), "--port=8080 --p2p-port=10090");
    }
    assert.equal(start("old", all), "--port=2 --p2p-port=3");
    assert.equal(start("new", { PORT: "3000" }), "--port=3000 --p2p-port=10090");
    assert.equal(start("new", all), "--port=2 --p2p-port=3");
    assert.equal(warnings.length, 2);
  } finally {
    Deno.removeSync(root, { recursive: true });
  }
});
