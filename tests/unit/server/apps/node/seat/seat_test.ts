import assert from "node:assert/strict";
import { hostname } from "node:os";
import { join } from "node:path";
import { hasCode } from "../../../../../../shared/base/errors.ts";
import { resolveConfig } from "../../../../../../server/apps/launch/config.ts";
import { markDeparted } from "../../../../../../server/engine/cluster/membership/departed.ts";
import { namesIn } from "../../../../../../server/platform/disk/durable_file.ts";
import { lockFolder } from "../../../../../../server/platform/disk/folder_lock.ts";
import { nameOfHost } from "../../../../../../server/apps/node/seat/node_name.ts";
import { takeSeat } from "../../../../../../server/apps/node/seat/seat.ts";
import { isLoopback } from "../../../../../../server/platform/net/addresses/loopback.ts";
import { needing } from "../../../../../gate/needs.ts";
import { tempFolder } from "../../../../../temp_folder.ts";
import { encodeInvite } from "../../../../../../shared/peer/invite.ts";
import { shareSecrets } from "../../../../../../server/apps/cluster/cluster_process.ts";

const machine = nameOfHost(hostname());

function configOf(checkout: string, args: string[] = []) {
  return resolveConfig({
    args,
    environment: {},
    userFolder: checkout,
    home: checkout,
    tildeFolder: () => "/",
    exists: () => false,
    readFile: () => undefined,
  });
}

async function withCheckout(use: (checkout: string) => Promise<void>): Promise<void> {
  await using temp = await tempFolder();
  const checkout = temp.path;
  await use(checkout);
}

Deno.test("takeSeat() gives a second node the next folder and the first one's address", async () => {
  await withCheckout(async (checkout) => {
    const first = await takeSeat(configOf(checkout), () => 1);
    assert.deepEqual([first.name, first.join], [machine, []]);
    assert.equal(first.lock.folder, join(checkout, "data/node-1"));
    const reached = "/ip4/127.0.0.1/tcp/10090/p2p/12D3KooWfirst";
    const waiting = takeSeat(configOf(checkout), () => 2);
    await first.lock.publish({ ...first.info, p2p: [reached], zone: "earlier name" });
    const second = await waiting;
    assert.equal(second.zone, "earlier name");
    assert.deepEqual([second.name, second.join], [`${machine}-2`, [reached]]);
    assert.notEqual(second.p2pPort, second.port);
    const stranger = await takeSeat(configOf(checkout, ["--group", "other"]), () => 3);
    assert.deepEqual([stranger.name, stranger.join], [`${machine}-3`, []]);
    for (const seat of [first, second, stranger]) await seat.lock.release();
    const again = await takeSeat(configOf(checkout), () => 4);
    assert.equal(again.name, machine);
    await again.lock.release();
  });
});

Deno.test("takeSeat() skips a node that has left, unless the machine has no other", async () => {
  await withCheckout(async (checkout) => {
    const [first, second] = ["node-1", "node-2"].map((name) => join(checkout, "data", name));
    for (const folder of [first, second]) {
      await Deno.mkdir(folder, { recursive: true, mode: 0o700 });
      await Deno.writeTextFile(join(folder, "skyring.db"), "used");
    }
    await markDeparted(first, "id");
    const seat = await takeSeat(configOf(checkout), () => 1);
    await seat.lock.release();
    assert.equal(seat.lock.folder, second);
    await markDeparted(second, "id");
    const invitation = encodeInvite({
      group: "default",
      addresses: ["http://a:1"],
      secret: "s".repeat(32),
    });
    for (const args of [[], ["--join", invitation]]) {
      await assert.rejects(takeSeat(configOf(checkout, args), () => 2), /has left its pool/);
    }
  });
});

Deno.test("takeSeat() stores no secret on a file system that ignores modes", async () => {
  await withCheckout(async (checkout) => {
    const data = join(checkout, "disk");
    const { stat } = Deno;
    Deno.stat = async (path) => ({ ...await stat(path), mode: 0o777 });
    const seat = takeSeat(configOf(checkout, ["--data", data]), () => 1);
    await assert.rejects(seat.finally(() => Deno.stat = stat), /could read.*umask=077/s);
    assert.deepEqual(namesIn(data).filter((name) => /token|secret/.test(name)), []);
  });
});

Deno.test("takeSeat() keeps the name that a stored node has", async () => {
  await withCheckout(async (checkout) => {
    const nameOf = async (...args: string[]) => {
      const seat = await takeSeat(configOf(checkout, args), () => 1);
      await seat.lock.release();
      return seat.name;
    };
    await Deno.mkdir(join(checkout, "data/node-1"), { recursive: true });
    await Deno.writeTextFile(join(checkout, "data/node-1/identity"), "from an older version");
    assert.equal(await nameOf(), "node-1");
    assert.equal(await nameOf("--data=disk", "--name=kitchen", "--group=b"), "kitchen");
    assert.equal(await nameOf("--data=disk", "--group=b"), "kitchen");
  });
});

Deno.test({
  ...needing(["mount"], "takeSeat() writes the name of an older node on a full disk"),
  fn: () =>
    withCheckout(async (checkout) => {
      const disk = join(checkout, "data");
      await Deno.mkdir(disk);
      await command("mount", "-t", "tmpfs", "-o", "size=4m", "tmpfs", disk);
      try {
        const first = await takeSeat(configOf(checkout), () => 1);
        await first.lock.release();
        await Deno.remove(join(disk, "node-1/name"));
        await Deno.mkdir(join(disk, "node-1/blocks"));
        const reserve = await Deno.create(join(disk, "node-1/blocks/reserve"));
        const page = new Uint8Array(4_096);
        await assert.rejects(async () => {
          while (true) await reserve.write(page);
        }, /No space/);
        reserve.close();
        const again = await takeSeat(configOf(checkout), () => 2);
        assert.equal(again.name, machine);
        await again.lock.release();
      } finally {
        await command("umount", disk);
      }
    }),
});

async function command(program: string, ...args: string[]): Promise<void> {
  const { code, stderr } = await new Deno.Command(program, { args }).output();
  assert.equal(code, 0, `${program} ${args.join(" ")}: ${new TextDecoder().decode(stderr)}`);
}

Deno.test("nameOfHost() makes a valid name of every host name", () => {
  const names = {
    "192.168.1.5": "192-168-1-5",
    "kitchen": "kitchen",
    "Annas-MacBook-Pro.local": "Annas-MacBook-Pro",
    "my_pc": "my-pc",
    "-ä-": "node",
    "localhost": "node",
    "3ed3882d914e": "bat",
    "3ed3882d914f": "bear",
    "3ed3882d914": "3ed3882d914",
    "": "node",
    [`${"long".repeat(7)}abc-tail`]: `${"long".repeat(7)}abc`,
  };
  for (const [host, name] of Object.entries(names)) assert.equal(nameOfHost(host), name);
});

Deno.test("takeSeat() does not wait for a node that started later", async () => {
  await withCheckout(async (checkout) => {
    const later = await takeSeat(configOf(checkout), () => 9);
    const earlier = await takeSeat(configOf(checkout), () => 1);
    assert.deepEqual(earlier.join, []);
    await later.lock.release();
    await earlier.lock.release();
  });
});

Deno.test("takeSeat() refuses a port in use with its number, and frees the folder", async () => {
  await withCheckout(async (checkout) => {
    const listener = Deno.listen({ hostname: "127.0.0.1", port: 0 });
    const { port } = listener.addr;
    await assert.rejects(takeSeat(configOf(checkout, [`--port=${port}`]), () => 1), (error) => {
      assert.ok(hasCode(error, "bad_setting"));
      return error.message === `Cannot listen on port ${port} at 127.0.0.1: the port is in use`;
    });
    listener.close();
    const lock = await lockFolder(join(checkout, "data/node-1"));
    await lock.release();
  });
});

Deno.test("takeSeat() refuses a data folder that another node has", async () => {
  await withCheckout(async (checkout) => {
    const lock = await lockFolder(join(checkout, "mine"));
    const config = configOf(checkout, ["--data", "mine"]);
    await assert.rejects(
      takeSeat(config, () => 1),
      (error) => hasCode(error, "locked"),
    );
    await lock.release();
    const seat = await takeSeat(config, () => 1);
    assert.equal(seat.name, machine);
    await seat.lock.release();
  });
});

Deno.test("takeSeat() makes a token and a secret, and keeps them", async () => {
  await withCheckout(async (checkout) => {
    const local = await takeSeat(configOf(checkout, ["--name=local"]), () => 1);
    assert.deepEqual([local.secrets.length, local.tokenMade], [1, false]);
    assert.match(local.token, /^[\w-]{43}$/);
    const { mode } = await Deno.stat(join(local.lock.folder, "token"));
    assert.equal((mode ?? 0) & 0o777, 0o600, "readable by its owner alone");
    await local.lock.release();
    const open = await takeSeat(configOf(checkout, ["--host=0.0.0.0"]), () => 2);
    assert.ok(open.secrets?.[0] && open.token && open.tokenMade);
    await open.lock.release();
    const again = await takeSeat(configOf(checkout), () => 3);
    assert.deepEqual([again.secrets, again.token], [open.secrets, open.token]);
    assert.equal(again.tokenMade, false);
    await again.lock.release();
  });
});

Deno.test("takeSeat() gives nodes of a group that lie beside each other the same secrets", async () => {
  await withCheckout(async (checkout) => {
    const first = await takeSeat(configOf(checkout, ["--host=0.0.0.0"]), () => 1);
    await first.lock.publish({ ...first.info, p2p: ["/ip4/127.0.0.1/tcp/1/p2p/12D3KooWx"] });
    const second = await takeSeat(configOf(checkout), () => 2);
    assert.deepEqual([second.token, second.secrets], [first.token, first.secrets]);
    await second.lock.publish({ ...second.info, p2p: ["/ip4/127.0.0.1/tcp/2/p2p/12D3KooWy"] });
    const other = await takeSeat(configOf(checkout, ["--group=other"]), () => 3);
    const elsewhere = await takeSeat(configOf(checkout, ["--data=elsewhere"]), () => 4);
    assert.deepEqual([elsewhere.token, elsewhere.secrets], [first.token, first.secrets]);
    assert.deepEqual([elsewhere.join.length, elsewhere.joinedFolder], [2, first.lock.folder]);
    const given = await takeSeat(configOf(checkout, ["--token=given-by-the-user"]), () => 5);
    assert.deepEqual([given.join, given.apartFrom], [[], first.lock.folder]);
    const pools = [first, other, given];
    assert.equal(new Set(pools.flatMap(({ token, secrets }) => [token, ...secrets])).size, 6);
    for (const seat of [first, second, other, elsewhere, given]) await seat.lock.release();
  });
});

Deno.test("takeSeat() reports that it emptied a folder, and which pool it joins", async () => {
  await withCheckout(async (checkout) => {
    const first = await takeSeat(configOf(checkout), () => 1);
    await first.lock.publish({ ...first.info, p2p: ["/ip4/127.0.0.1/tcp/1/p2p/12D3KooWx"] });
    const folder = join(checkout, "data/node-2");
    await Deno.mkdir(folder, { mode: 0o700 });
    await Deno.writeTextFile(join(folder, "outdated"), "");
    const again = await takeSeat(configOf(checkout, [`--data=${folder}`]), () => 2);
    assert.deepEqual([first.wasEmptied, again.wasEmptied], [false, true]);
    assert.equal(again.joinedFolder, first.lock.folder);
    for (const seat of [first, again]) await seat.lock.release();
  });
});

Deno.test("isLoopback() knows names, addresses and brackets", () => {
  for (const host of ["localhost", "127.0.0.1", "127.9.9.9", "::1", "[::1]", "::ffff:127.0.0.1"]) {
    assert.ok(isLoopback(host), host);
  }
  for (const host of ["0.0.0.0", "::", "10.0.0.1", "localhost.evil", "127.0.0.1.evil", "1::1"]) {
    assert.ok(!isLoopback(host), host);
  }
});

Deno.test("takeSeat() takes no name that a node of a cluster beside it has", async () => {
  await withCheckout(async (checkout) => {
    const config = (name: string, data: string) =>
      configOf(checkout, ["--name", name, "--data", data]);
    const reached = (port: number) => [`/ip4/127.0.0.1/tcp/${port}/p2p/12D3KooWx`];
    const first = await takeSeat(config("node-1", "data/7000"), () => 1);
    await first.lock.publish({ ...first.info, p2p: reached(7001) });
    const second = await takeSeat(config("node-2", "data/7002"), () => 2);
    await second.lock.publish({ ...second.info, p2p: reached(7003) });
    const beside = await takeSeat(configOf(checkout), () => 3);
    assert.equal(beside.name, machine);
    assert.equal(beside.lock.folder, join(checkout, "data/node-3"));
    for (const seat of [first, second, beside]) await seat.lock.release();
  });
});

Deno.test("takeSeat() refuses a user's key as the admin token, and keeps the old token", () =>
  withCheckout(async (checkout) => {
    const first = await takeSeat(configOf(checkout), () => 1);
    await first.lock.release();
    const config = { ...configOf(checkout), token: `sky_${"A".repeat(36)}` };
    await assert.rejects(takeSeat(config, () => 2), /user's key.*SKYRING_TOKEN/);
    const again = await takeSeat(configOf(checkout), () => 3);
    await again.lock.release();
    assert.deepEqual([again.lock.folder, again.token], [first.lock.folder, first.token]);
  }));

Deno.test("a saved invitation does not undo a change of the secret, but a new one applies", () =>
  withCheckout(async (checkout) => {
    const secret = (number: number) => `pool-secret-number-${number}`;
    const addresses = ["/ip4/127.0.0.1/tcp/1"];
    const invited = (number: number) =>
      `--join=${encodeInvite({ group: "skyring", addresses, secret: secret(number) })}`;
    const assertUses = async (number: number, ...args: string[]) => {
      const seat = await takeSeat(configOf(checkout, args), () => 1);
      await seat.lock.release();
      assert.equal(seat.secrets?.[0], secret(number));
    };
    const folder = join(checkout, "data/node-1");
    await assertUses(1, invited(1));
    await assertUses(2, `--secret=${secret(2)},${secret(1)}`);
    await assertUses(2, invited(1));
    await assertUses(3, invited(3));
    await assertUses(3, invited(1));
    await assertUses(3, invited(2));
    const cluster = await shareSecrets(configOf(checkout, [invited(1)]), [folder]);
    assert.deepEqual(cluster.secrets, [secret(3)]);

    // An invitation that --secret has overridden is not new, although it was never used.
    await assertUses(3, invited(4), `--secret=${secret(3)}`);
    await assertUses(3, invited(4));
    await Deno.writeTextFile(join(folder, "secret"), secret(5));
    await assertUses(5, invited(3));
    await Deno.remove(join(folder, "secret"));
    await assertUses(1, invited(1));
  }));
