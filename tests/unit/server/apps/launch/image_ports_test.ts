import assert from "node:assert/strict";
import { withImagePorts } from "../../../../../server/apps/launch/image_ports.ts";

Deno.test("withImagePorts() reads PORT only for a folder that was first started with it", () => {
  const root = Deno.makeTempDirSync();
  const start = (folder: string, variables = {}) => {
    const args = withImagePorts(["--image-ports"], {
      SKYRING_DATA: `${root}/${folder}`,
      ...variables,
    });
    Deno.mkdirSync(`${root}/${folder}`, { recursive: true });
    Deno.writeTextFileSync(`${root}/${folder}/identity`, "");
    return args.join(" ");
  };
  try {
    for (const variables of [{}, { PORT: "3000" }, { SKYRING_PORT: "tcp://10.0.0.1:8080" }]) {
      assert.equal(start("old", variables), "--port=8080 --p2p-port=10090");
    }
    assert.equal(start("new", { PORT: "3000" }), "--port=3000 --p2p-port=10090");
    assert.equal(start("new", { PORT: "3001" }), "--port=3001 --p2p-port=10090");
    const all = { PORT: "1", SKYRING_PORT: "2", SKYRING_P2P_PORT: "3" };
    assert.equal(start("new", all), "--port=2 --p2p-port=3");
    assert.deepEqual(withImagePorts(["--port=4"], all), ["--port=4"]);
  } finally {
    Deno.removeSync(root, { recursive: true });
  }
});
