// The image as cautious people start it: as process 1, on a read-only root without /tmp. Its base
// is this machine's Deno with busybox. tests/e2e/docker_test.ts runs the stage `build` and Compose.

import assert from "node:assert/strict";
import { join } from "node:path";
import { needing } from "../../gate/needs.ts";
import { Box } from "./box.ts";

const build = String.raw`mount -t tmpfs none /var/lib # buildah keeps a cache there
b() { buildah --root $PWD/store --runroot $PWD/run --storage-driver vfs "$@"; }
mkdir -p base/{bin,tmp,proc,dev} build view; chmod 1777 base/tmp; cp -r $PACKAGE build/skyring
cp -L --parents $(ldd $DENO | grep -o '/lib\S*') base; cp $DENO "$(command -v busybox)" base/bin
for name in sh chown mkdir env; do ln -s busybox base/bin/$name; done
printf 'FROM scratch\nCOPY . /\nENV PATH=/usr/local/bin:/bin\n' > base/Dockerfile
flags='--quiet --isolation chroot --format docker --pull-never'
b bud $flags --tag base base
b bud $flags --build-arg BASE=localhost/base --build-context build=$PWD/build -t skyring $CHECKOUT
container=$(b from skyring); b inspect $container > image.json
mount --bind $(b mount $container) view; mount -o remount,bind,ro view; mount --rbind /dev view/dev
mkdir -m 755 of-{0,1000,1993}; chown 1000 of-1000; chown 1993 of-1993`;

Deno.test({
  ...needing(
    ["buildah", "busybox", "ip", "curl"],
    "the image runs on a read-only root, as any user",
  ),
  fn: async () => {
    await using box = await Box.open();
    await box.run(build);
    const { config } = JSON.parse(Deno.readTextFileSync(join(box.folder, "image.json"))).Docker;
    const inside = (user: number, words: readonly string[]) =>
      ["chroot", `--userspec=${user}:${user}`, "view /bin/env -i HOME=/", ...config.Env, ...words]
        .join(" ");
    const start = (user: number, owner: number) =>
      box.start(`unshare --pid --mount --fork --kill-child bash -ec 'mount -t proc none view/proc
        mount --bind of-${owner} view/data; exec ${
          inside(user, [...config.Entrypoint, ...config.Cmd])
        }'`);
    for (
      const [owner, remedy] of [
        [0, /user 1993\. .* chown -R 1993\n/],
        [1_000, /--user 1000/],
      ] as const
    ) {
      const refused = start(1_993, owner);
      assert.notEqual(await refused.ended, 0);
      assert.match(refused.log(), remedy);
    }
    for (const user of [1_993, 1_000]) {
      const node = start(user, user);
      await box.until("curl -fs -m 5 http://127.0.0.1:8080/ready");
      const check = [...config.Env, ...config.Healthcheck.Test.slice(1)].join(" ");
      await box.run(`one=$(pgrep -P "$(pgrep -x unshare)")
        nsenter --target $one -p -m -r -w -S ${user} -G ${user} /bin/env -i HOME=/ ${check}
        kill -TERM $one`);
      assert.equal(await node.ended, 0, node.log());
    }
  },
});
