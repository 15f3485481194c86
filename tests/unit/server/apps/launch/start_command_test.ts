// The command of "Add a disk" repeats a node's settings and folders, but no secret.

import assert from "node:assert/strict";
import { resolveConfig } from "../../../../../server/apps/launch/config.ts";
import {
  commandWithDisk,
  pinnedStart,
  restartForAccess,
  serviceCommandOf,
  serviceVariable,
  startOf,
  startVariable,
} from "../../../../../server/apps/launch/start_command.ts";
import { encodeInvite } from "../../../../../shared/peer/invite.ts";

const secret = "s".repeat(32);

function configWith(args: string[], environment: object, file?: object) {
  const places = { home: "/home", userFolder: "/", tildeFolder: () => "/", exists: () => false };
  return resolveConfig({ ...places, args, environment, readFile: () => JSON.stringify(file) });
}

function startWith(args: string[], environment = {}) {
  return startOf(configWith(args, environment), environment);
}

function restartOf(way, { args = [], environment = {}, file, mayBindLowPorts = true }) {
  const config = configWith(args, environment, file);
  const start = startOf(config, environment);
  return restartForAccess({ way, name: "a.example" }, { config, start, mayBindLowPorts }).restart;
}

function commandOf(args: string[], environment = {}, added = "/new disk") {
  return commandWithDisk(startWith(args, environment), { current: "/default", added }).command;
}

Deno.test("commandWithDisk() names the default folder, and omits one-time flags", () => {
  assert.equal(
    commandOf(["--no-mdns", "--renew"]),
    "deno task node --no-mdns --data=/default '--data=/new disk'",
  );
});

Deno.test("commandWithDisk() keeps a service's identity and variables, but shows no secret", () => {
  const address = "http://127.0.0.1:8080";
  const command = commandOf(["--data=/a"], {
    [serviceVariable]: "--system,--run-as=anna",
    SKYRING_JOIN: encodeInvite({ group: "office", addresses: [address], secret }),
    SKYRING_TOKEN: secret,
    SKYRING_NAME: "attic",
  });
  assert.equal(
    command,
    "sudo skyring service install --keep-secrets --system --run-as=anna " +
      `--name=attic --join=${address} --group=office --data=/a '--data=/new disk'`,
  );
});

Deno.test("commandWithDisk() has a terminal's shell supply the secrets", () => {
  assert.match(commandOf([`--token=${secret}`]), /^SKYRING_TOKEN="\$\{SKYRING_TOKEN:\?\}" deno /);
});

Deno.test("commandWithDisk() repeats the whole machine's command on any of its nodes", () => {
  const launcher = startWith(["--port=80", "--data=/a", "--data=/b"]);
  assert.equal(
    commandOf(["--port=81", "--data=/b"], { [startVariable]: JSON.stringify(launcher) }, "/c"),
    "deno task node --port=80 --data=/a --data=/b --data=/c",
  );
});

Deno.test("commandWithDisk() leaves a container's variables to the container", () => {
  const environment = { SKYRING_STAY_DOWN: "true", SKYRING_DATA: "/data", SKYRING_TOKEN: secret };
  assert.equal(commandOf([], environment, "/data2"), "node --data=/data --data=/data2");
});

Deno.test("commandWithDisk() refuses relative and used folders", () => {
  for (const added of ["disk", "~/disk", "/a\n/b", "/default/", "/x/../default/blocks"]) {
    assert.throws(() => commandOf([], {}, added), /Cannot use that folder/, added);
  }
});

Deno.test("restartForAccess() replaces conflicting flags, and keeps a chosen interface", () => {
  for (
    const [given, way, expected] of [
      ["--host=127.0.0.1 --data=/a", "lan", "--host=0.0.0.0 --https-lan --data=/a"],
      ["--host=10.0.0.2", "lan", "--host=10.0.0.2 --https-lan"],
      ["--host=127.0.0.1", "port", "--https=a.example"],
      ["--host=0.0.0.0", "port", "--host=0.0.0.0 --https=a.example"],
      [
        "--https=b.example --https-port=8443",
        "port",
        "--https-port=8443 --https=b.example,a.example",
      ],
      ["--host=10.0.0.2", "tunnel", "--host=10.0.0.2 --https=a.example --proxy-protocol=10.0.0.2"],
      ["--https-lan", "tunnel", "--https-lan --https=a.example --proxy-protocol=127.0.0.1"],
    ]
  ) {
    const { command } = restartOf(way, { args: given.split(" ") }).start;
    assert.equal(command, `deno task node ${expected}`);
  }
  assert.throws(() => startWith(["--proxy-protocol=127.0.0.1"]), /only to the ports of --https/);
});

Deno.test("restartForAccess() gives a node only ports that it may open", () => {
  const [https, advertise] = ["--https=a.example", "--advertise=https://a.example"];
  const high = [https, "--redirect-port=8480", "--https-port=8443", advertise];
  const flagsOf = (way, scope, ...args) =>
    restartOf(way, { args, environment: { [serviceVariable]: scope }, mayBindLowPorts: false })
      .flags;
  assert.deepEqual(flagsOf("port", "--user"), high);
  assert.deepEqual(flagsOf("port", undefined), high);
  assert.deepEqual(flagsOf("tunnel", "--user"), [...high, "--proxy-protocol=127.0.0.1"]);
  assert.deepEqual(flagsOf("port", "--user", "--https-port=9443"), [https, "--redirect-port=8480"]);
  assert.deepEqual(flagsOf("port", "--system,--run-as=anna"), [https]);
  const config = configWith([], {});
  const node = { config, start: startWith([]), mayBindLowPorts: false };
  const { ports } = restartForAccess({ way: "tunnel", name: "a.example" }, node);
  assert.deepEqual(ports, { redirectPort: 8480, httpsPort: 8443 });
});

Deno.test("restartForAccess() considers settings outside the command, and a finished setup", () => {
  assert.deepEqual(restartOf("lan", { file: { host: "10.8.0.2" } }).flags, ["--https-lan"]);
  const { unset } = restartOf("lan", { file: { https: "a.example" } });
  assert.deepEqual(unset, ['"https" from /home/skyring.json']);
  const environment = { SKYRING_STAY_DOWN: "true", SKYRING_HTTPS: "a.example" };
  assert.deepEqual(restartOf("lan", { environment }).unset, ["the variable SKYRING_HTTPS"]);
  assert.equal(restartOf("port", { args: ["--https=b.example,a.example"] }), null);
});

Deno.test("pinnedStart() names the folder and port of a node that chose them itself", () => {
  const place = { folder: "/data/node-3", port: 8082 };
  const { flags, disks } = pinnedStart(startWith([]), place);
  assert.deepEqual([...flags, ...disks], ["--port=8082", place.folder]);
  const named = startWith(["--name=attic"]);
  assert.equal(pinnedStart(named, place), named);
});

Deno.test("serviceCommandOf() names the folder and settings file that the home supplied", () => {
  const commandWith = (args: string[], file?: object) => {
    const config = configWith(args, {}, file);
    const seat = { folder: "/home/data/node-1", port: 8080 };
    return serviceCommandOf(startOf(config, {}), { config, ...seat })
      .replace("skyring service install ", "");
  };
  assert.equal(commandWith([]), "--port=8080 --data=/home/data/node-1");
  assert.equal(commandWith(["--name=attic"]), "--name=attic --data=/home/data/node-1");
  assert.equal(commandWith(["--data=/a", "--data=/b"]), "--data=/a --data=/b");
  assert.equal(commandWith(["--data=/a"], { zone: "z" }), "--config=/home/skyring.json --data=/a");
});
