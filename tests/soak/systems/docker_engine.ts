// A private Docker Engine inside a box, which has no route to other hosts. Its base image is this
// machine's Deno with busybox, because the official one would have to be downloaded.

import type { Box } from "./box.ts";

const prepare = String.raw`
for place in /run /etc/docker /opt/containerd
do [ ! -d $place ] || mount -t tmpfs none $place; done
mkdir -p client/cli-plugins
ln -s "$(command -v docker-compose)" client/cli-plugins
cat > engine.sh <<'END'
# The containers get a cgroup below that of the test, so its limits apply to them.
mount -t cgroup2 none /sys/fs/cgroup
group=$(basename $PWD)
dockerd --host $DOCKER_HOST --data-root $PWD/engine --dns 127.0.0.1 \
  --exec-opt native.cgroupdriver=cgroupfs --cgroup-parent /$group
find /sys/fs/cgroup/$group -depth -type d -delete
END`;

const importBase = String.raw`
mkdir -p base/{bin,tmp,deno-dir}; chmod 1777 base/tmp
cp -L --parents $(ldd $DENO | grep -o '/lib\S*') base; cp $DENO "$(command -v busybox)" base/bin
for name in sh chown mkdir env cat; do ln -s busybox base/bin/$name; done
cache=$($DENO info --json | grep -oP '"denoDir": "\K[^"]*')
tar -c -C base . -C $cache --transform 's,^\(npm\|dl\),deno-dir/&,' npm dl |
  docker import -c 'ENV DENO_DIR=/deno-dir PATH=/usr/local/bin:/bin DENO_NO_UPDATE_CHECK=1' - \
    "$(sed -n 's/^ARG BASE=//p' $CHECKOUT/Dockerfile)"
rm -r base`;

/** Starts the engine. The box's `docker` commands then use it, and no other. */
export async function startDocker(box: Box): Promise<AsyncDisposable> {
  box.prelude += `
    unset DOCKER_CONTEXT DOCKER_TLS_VERIFY http_proxy https_proxy HTTP_PROXY HTTPS_PROXY
    export DOCKER_HOST=unix://$PWD/docker.sock DOCKER_CONFIG=$PWD/client DOCKER_BUILDKIT=0
    export DOCKER_CLI_HINTS=false COMPOSE_MENU=false`;
  await box.run(prepare);
  const engine = box.start("unshare --cgroup --ipc --uts --mount bash -e engine.sh");
  await Promise.race([
    box.until("[ -S docker.sock ] && docker info"),
    engine.ended.then(() => Promise.reject(new Error(engine.log()))),
  ]);
  await box.run(importBase);
  return {
    async [Symbol.asyncDispose]() {
      await box.run('kill "$(cat /run/docker.pid)"');
      await engine.ended;
    },
  };
}
