// The Dockerfile in a real container engine: built, run with a volume and a published port,
// restarted, upgraded from the last release, and started by Compose. The base image is this
// machine's Deno with busybox, because the official one would have to be downloaded.

import assert from "node:assert/strict";
import { version } from "../../../shared/base/version.ts";
import { needing } from "../../gate/needs.ts";
import { lastRelease } from "../../release/releases.ts";
import { Box } from "./box.ts";

const prelude = String.raw`
export CONTAINERS_CONF=$PWD/containers.conf CONTAINERS_STORAGE_CONF=$PWD/storage.conf
export DOCKER_HOST=unix://$PWD/podman.sock DOCKER_CONFIG=$PWD/docker SKYRING_SECRET=$SKYRING_TOKEN
run_node() {
  podman run -d --name node --read-only -p 8080:8080 -v skyring:/data -e SKYRING_TOKEN "$1"
}
compose() { docker-compose --file $CHECKOUT/compose.yaml "$@"; }`;

/** Podman gets its own storage and state, and leaves the machine's cgroups alone. */
const setUp = String.raw`for place in /run /var/lib /sys/fs/cgroup /dev/shm /etc/containers/networks
do [ ! -d $place ] || mount -t tmpfs none $place; done
cat > containers.conf <<END
[containers]
cgroups = "disabled"
default_ulimits = []
[engine]
cgroup_manager = "cgroupfs"
events_logger = "file"
runtime = "crun"
[network]
network_backend = "netavark"
network_config_dir = "$PWD/networks"
END
printf '[storage]\ndriver="vfs"\ngraphroot="%s"\nrunroot="/run/store"\n' $PWD/store > storage.conf
mkdir -p base/{bin,tmp} old docker; chmod 1777 base/tmp; echo {} > docker/config.json
cp -L --parents $(ldd $DENO | grep -o '/lib\S*') base; cp $DENO "$(command -v busybox)" base/bin
for name in sh chown mkdir env; do ln -s busybox base/bin/$name; done
printf 'FROM scratch\nCOPY . /\nENV DENO_DIR=/deno-dir PATH=/usr/local/bin:/bin' > base/Dockerfile
git -C $CHECKOUT archive ${lastRelease.commit} | tar -x -C old
build() { podman build -q --layers=false --isolation chroot --format docker --pull-never "$@"; }
build --tag base base
cache=$($DENO info --json | grep -oP '"denoDir": "\K[^"]*')
from="--build-arg BASE=localhost/base --volume $cache:/deno-dir"
build $from --tag skyring:old old
build $from --tag skyring $CHECKOUT
head -c 5000000 /dev/urandom > sent`;

const isReady = (port: number) => `curl -fs -m 5 http://127.0.0.1:${port}/ready`;
const stopsCleanly = `podman stop --time 60 node
  [ "$(podman inspect --format '{{.State.ExitCode}}' node)" = 0 ]`;

Deno.test({
  ...needing(
    ["podman", "docker-compose", "busybox", "git", "ip", "curl"],
    "Podman runs, restarts and upgrades the image, and Compose starts a pool",
  ),
  fn: async (test) => {
    await using box = await Box.open();
    box.prelude += prelude;
    await box.run(setUp);

    await test.step("a node keeps its files through an upgrade and a restart", async () => {
      await box.run("run_node skyring:old");
      await box.until(isReady(8080));
      await box.run(`api files/sent -T sent; ${stopsCleanly}; podman rm node; run_node skyring`);
      for (const next of ["podman restart --time 60 node", `${stopsCleanly}; podman rm node`]) {
        await box.until(isReady(8080));
        assert.equal(JSON.parse(await box.run("api status")).version, version);
        await box.run(`api files/sent | cmp - sent; podman healthcheck run node; ${next}`);
      }
    });

    await test.step("compose.yaml starts three nodes and their client", async () => {
      box.start("podman system service --time=0 $DOCKER_HOST");
      await box.until("[ -S podman.sock ]");
      await box.run("compose --profile backend up -d");
      for (const port of [8080, 8081, 8082]) await box.until(isReady(port));
      await box.until(`[ "$(api nodes | grep -o '"alive"' | wc -l)" = 3 ]`);
      const said = await box.run("compose --profile client up --exit-code-from client");
      assert.match(said, /stored 1000 files through 3 nodes/);
      await box.run("compose --profile backend --profile client down --volumes");
    });
  },
});
