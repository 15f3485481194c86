// The commands of docs/docker.md, as they are written, with Docker Engine and Compose.

import assert from "node:assert/strict";
import { checkout } from "../../e2e/node_child.ts";
import { needing } from "../../gate/needs.ts";
import { Box } from "./box.ts";
import { startDocker } from "./docker_engine.ts";

const manual = Deno.readTextFileSync(`${checkout}/docs/docker.md`);
const backend = "cd tree; docker compose --profile backend";
const isReady = "curl -fs -m 5 http://127.0.0.1:8080/ready";
const hasNodes = (count: number) => `[ "$(api nodes | grep -o '"alive"' | wc -l)" = ${count} ]`;

/** The first code block below a heading. */
function commandsUnder(heading: string): string {
  const block = new RegExp(`^#+ ${heading}\n.*?\`\`\`text\n(.*?)\`\`\``, "ms").exec(manual)?.[1];
  assert.ok(block, heading);
  return `cd tree\n${block}`;
}

async function checkOneNode(box: Box): Promise<void> {
  assert.match(await box.run(commandsUnder("One node")), /of pool skyring/);
  assert.match(await box.run("docker logs node"), /SKYRING_ADVERTISE/);
  box.prelude += `\nSKYRING_TOKEN=${await box.run("docker exec node cat /data/token")}`;
  await box.until(isReady);
  await box.run("api files/sent -T sent");
  const { name } = JSON.parse(await box.run("api status"));
  await box.run(`docker exec node skyring kill --force --for 5s ${name}`);
  await box.until("docker logs node 2>&1 | grep staying_down");
  await box.until("api files/sent | cmp - sent");
  await box.run(`docker stop --time 60 node
    [ "$(docker inspect --format '{{.State.ExitCode}} {{.RestartCount}}' node)" = "0 0" ]`);
  // Without this file, the volume looks like one of 0.8.0.
  await box.run(`cd engine/volumes; docker volume create old; cp -a skyring/_data old
    rm old/_data/uses-port-variables`);
  const runs = [
    "-v old:/data -e SKYRING_PORT=9000 -p 8080:8080 --read-only --cap-drop ALL",
    "-v skyring:/data -e SKYRING_PORT=9000 -p 8080:9000",
    "-v fresh:/data -e PORT=9000 -p 8080:9000",
  ];
  for (const flags of runs) {
    await box.run(
      `docker rm -f node; docker run -d --name node --health-interval 2s ${flags} skyring`,
    );
    await box.until(isReady);
    await box.until(`[ "$(docker inspect --format '{{.State.Health.Status}}' node)" = healthy ]`);
  }
}

async function checkCompose(box: Box): Promise<void> {
  await box.run("docker ps -aq | xargs -r docker rm -f");
  box.prelude += "\nunset SKYRING_TOKEN; [ ! -e tree/.env ] || . tree/.env";
  const started = await box.run(commandsUnder("Three nodes with Compose"));
  assert.match(started, /checked \d+ files from http:\/\/node-3/);
  // Existing set-ups added their nodes with this flag, which Compose does not remember.
  await box.run(`api files/sent -T sent; ${backend} up -d --scale more=2`);
  await box.until(hasNodes(5));
  const nodeIds = async () =>
    JSON.parse(await box.run("api nodes")).items.map(({ id }) => id).sort();
  const before = await nodeIds();

  await box.run("echo LABEL upgraded=1 >> tree/Dockerfile; docker stop skyring-node-2-1");
  await box.run(commandsUnder("Upgrade the nodes"));
  const allAreUpgraded = '[ "$(docker ps -q --filter label=upgraded | wc -l)" = 5 ]';
  await box.run(
    `${allAreUpgraded}; ${backend} up -d; docker compose up -d more; ${allAreUpgraded}`,
  );
  await box.until(hasNodes(5));
  assert.deepEqual(await nodeIds(), before);
  await box.run("for n in $(seq 30); do echo $n | api files/later/$n -T -; done");

  await box.run("docker exec skyring-node-1-1 skyring kill --force node-3");
  await box.until("docker logs skyring-node-3-1 2>&1 | grep staying_down");
  for (const command of ["exec skyring-node-3-1", "run --rm"]) {
    const said = await box.run(`docker ${command} skyring status 2>&1 || true`);
    assert.match(said, /no node is running/);
    assert.equal(/failure drill/.test(said), command.startsWith("exec"));
    assert.doesNotMatch(said, /Waiting/);
  }
  await box.until("api health | grep node_expelled");
  await box.run("api nodes/node-3/start -X POST");
  await box.until(hasNodes(5));

  await box.run(`${commandsUnder("Stop the nodes")} [ -z "$(docker ps -q)" ]`);
  await box.run(commandsUnder("Add nodes"));
  await box.until(`${hasNodes(5)}; api files/sent | cmp - sent`);
  assert.deepEqual(await nodeIds(), before);
}

Deno.test({
  ...needing(
    ["dockerd", "docker-compose", "busybox", "ip", "curl"],
    "the manual works with Docker",
  ),
  fn: async (test) => {
    await using box = await Box.open({ hasPackage: false });
    box.commandSecondsMax = 1_800; // One block of the manual builds the image and starts a pool.
    await using _engine = await startDocker(box);
    await box.run(`head -c 3000000 /dev/urandom > sent; mkdir tree
      cp -r $CHECKOUT/{Dockerfile,.dockerignore,compose.yaml,deno.json,deno.lock,LICENSE} tree
      cp -r $CHECKOUT/{*.md,docs,server,shared,web} tree`);
    await test.step("one node, a timed drill, and the port variables", () => checkOneNode(box));
    await test.step("Compose keeps added nodes through an upgrade", () => checkCompose(box));
  },
});
