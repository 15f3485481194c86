// `skyring service` under a real systemd. The guest has this machine's /usr, a small /etc of its
// own, and in /usr/local what npm makes of the package when it runs no scripts.

import assert from "node:assert/strict";
import { needing } from "../../gate/needs.ts";
import { Box } from "./box.ts";

const prelude = `
GROUPS_AT=$(findmnt -rno TARGET -t cgroup2; findmnt -rno TARGET -t cgroup -O name=systemd || true)
root() { nsenter -t "$(pgrep -oxP "$(pgrep -ox systemd-nspawn)" systemd)" -m -u -i -n -p -C -r -w \\
  env -i -C /home/anna HOME=/root SUDO_USER=anna PATH=/usr/local/bin:/usr/bin:/usr/sbin "$@"; }
anna() { root setpriv --reuid=1000 --regid=1000 --init-groups \\
  env -u SUDO_USER HOME=/home/anna XDG_RUNTIME_DIR=/run/user/1000 "$@"; }
ready() { root curl -fs -m 5 http://127.0.0.1:8080/ready; }
`;
const furnish = String.raw`
cp -al npm local; cp -L "$(command -v node)" local/bin/node
mkdir -p guest/{usr,etc/systemd/system,home/anna,mnt/usb,root}
mkdir -p guest/var/{log/journal,tmp,lib/systemd/linger}
mkdir disk; chown 1000 disk; mount -t tmpfs none /run; cd guest
for link in bin sbin lib lib64; do ln -s usr/$link $link; done; ln -s ../run var/run
cp -a /etc/{pam.d,security,alternatives,ld.so.cache,nsswitch.conf,login.defs} etc
cp -L /etc/os-release etc; systemd-id128 new > etc/machine-id
printf '%s\n' root:x:0:0::/root:/bin/sh anna:x:1000:1000::/home/anna:/bin/sh \
  messagebus:x:100:100::/:/bin/false > etc/passwd
printf '%s\n' root:x:0: anna:x:1000: messagebus:x:100: > etc/group
printf '%s:*:19000::::::\n' root anna > etc/shadow
chown 1000:1000 home/anna; touch var/lib/systemd/linger/anna
for unit in getty.target systemd-{sysctl,binfmt,firstboot,modules-load,random-seed}.service \
  proc-sys-fs-binfmt_misc.automount systemd-journald-audit.socket; do
  ln -s /dev/null etc/systemd/system/$unit
done`;

async function nodeOfSystem(box: Box): Promise<void> {
  await box.run("root mount --bind /disk /mnt/usb; root skyring service install --data /mnt/usb");
  await box.until("ready");
  await box.run("anna skyring upload /etc/os-release");
  const inSandbox = 'root nsenter -m -t "$(root systemctl show -p MainPID --value skyring)"';
  assert.match(await box.refused(`${inSandbox} touch /home/anna/x`), /Read-only/);
  assert.match(await box.run("root journalctl -t skyring -o cat"), /\n\{.*"node_started"/);
  await box.run("root sh -c 'kill -9 $(cat /mnt/usb/lock)'");
  await box.until('[ "$(root systemctl show -p NRestarts --value skyring)" = 1 ]; ready');
}

async function replacement(box: Box): Promise<void> {
  const install = "skyring service install --data /mnt/usb";
  const secrets = "root cat /etc/skyring/skyring.env";
  await box.run(`echo read-only-token-of-the-test | root ${install} --read-token -`);
  await box.run(`root ${install} --keep-secrets --capacity 1GB`);
  await box.run(`root systemd-run --unit taken node -e 'net.createServer().listen(8443)'`);
  await box.until("root ss -Hltn sport = :8443 | grep LISTEN");
  const refusal = await box.refused(`root ${install} --port 8443`);
  assert.match(refusal, /the port is in use\. The previous service was restored/);
  assert.match(await box.run(secrets), /READ_TOKEN="read-only-token-of-the-test"/);
  await box.until("ready");
  await box.run("root systemctl stop taken");
  const low = await box.refused("anna skyring service install --https files.example.org");
  assert.match(low, /may not listen on port 443.*Nothing was changed/);
}

async function servicesOfUser(box: Box): Promise<void> {
  const refusal = await box.refused("anna skyring service install --port 8080");
  const [, log] = /not work: Cannot listen on port 8080 .*; see (.*)/.exec(refusal) ?? [];
  assert.ok(log, refusal);
  assert.match(await box.run(`anna ${log} --priority err`), /the port is in use/);
  await box.run(
    "anna skyring service remove; anna mkdir docs copy hidden; anna cp /etc/group docs",
  );
  const install = "root skyring service install";
  assert.match(
    await box.refused(`${install} sync docs --token not-that-of-the-pool`),
    /not work: /,
  );
  await box.until("root journalctl -u 'skyring-sync-*' -p warning -o cat | grep '^skyring: '");
  await box.run(`${install} sync docs; ${install} backup --files-only copy`);
  await box.until("anna skyring stat docs/group; anna skyring backup --list copy");
  await box.run("root skyring service status; root skyring service remove sync docs");
  await box.run("root skyring service remove backup copy");
}

async function ownAuthority(box: Box): Promise<void> {
  await box.run(`cd guest/home/anna
    openssl req -x509 -newkey rsa:2048 -nodes -keyout key.pem -out cert.pem -subj /CN=guest \\
      -addext basicConstraints=critical,CA:FALSE -addext subjectAltName=IP:127.0.0.1
    chown 1000 key.pem
    anna env SKYRING_HOME=other skyring service install --group other --port 8443 \\
      --tls-cert cert.pem --tls-key key.pem --token $SKYRING_TOKEN`);
  const pool = "--node https://127.0.0.1:8443 --token $SKYRING_TOKEN";
  const install = `skyring service install sync docs anna/docs ${pool}`;
  assert.match(await box.refused(`anna ${install}`), /not work: .*certificate/);
  const trusting = "anna env NODE_EXTRA_CA_CERTS=cert.pem";
  // A key that reaches one folder is enough.
  await box.run(`${trusting} skyring user add anna ${pool}
    key=$(${trusting} skyring key create k --user anna --folder anna/docs --json ${pool} |
      node -p 'JSON.parse(fs.readFileSync(0)).secret')
    ${trusting} ${install.replace("$SKYRING_TOKEN", "$key")}; anna cp /etc/passwd docs`);
  await box.until(`${trusting} skyring stat anna/docs/passwd ${pool}`);
  await box.run("anna skyring service remove sync docs; anna skyring service remove");
}

/** The approval in a browser is tested without systemd, so this computer has a saved login. */
async function connectedComputer(box: Box): Promise<void> {
  const [dora, url] = ["anna env SKYRING_HOME=/home/anna/dora skyring", "http://127.0.0.1:8080"];
  await box.run(`anna skyring user add dora
    key=$(anna skyring key create laptop --user dora --json |
      node -p 'JSON.parse(fs.readFileSync(0)).secret')
    ${dora} login ${url} --token $key`);
  assert.match(await box.run(`${dora} connect ${url}`), /installed skyring-sync/);
  await box.run("anna cp /etc/group Skyring/first");
  await box.until("anna skyring stat dora/first");
  await box.run(`anna systemctl --user kill -s KILL 'skyring-sync*'
    anna cp /etc/group Skyring/second`);
  await box.until("anna skyring stat dora/second");
  await box.run(`${dora} service remove sync Skyring`);
}

async function lateDisk(box: Box): Promise<void> {
  await box.run("root systemctl stop skyring; root umount /mnt/usb");
  await box.refused("root systemctl start skyring");
  assert.equal(await box.run("ls -A guest/mnt/usb"), "");
  await box.run("root mount --bind /disk /mnt/usb");
  await box.until("ready; anna skyring stat os-release");
}

async function failureDrills(box: Box): Promise<void> {
  const { name } = JSON.parse(await box.run("anna skyring status --json"));
  const kill = async (downtime: string) => {
    await box.run(`anna skyring kill --force --for ${downtime} ${name}`);
    await box.until(`root journalctl -u skyring | grep 'starting in ${downtime[0]}'`);
  };
  await kill("5s");
  await box.until("ready; anna skyring stat os-release");
  await box.run(`root systemd-run --unit second --setenv HOME=/root \
    skyring node --name second --data /root/second --port 8081 --join http://127.0.0.1:8080 \
    --secret-file /mnt/usb/secret`);
  const token = (await box.run("root cat /mnt/usb/token")).trim();
  const ask = `root curl -fs -H "Authorization: Bearer ${token}" http://127.0.0.1:8081/api`;
  const untilAlive = (count: number) =>
    box.until(`[ "$(${ask}/nodes | grep -o '"alive"' | wc -l)" = ${count} ]`);
  await untilAlive(2);
  await kill("1h");
  await untilAlive(1);
  await box.run(`${ask}/nodes/${name}/start -X POST`);
  await untilAlive(2);
  await box.run("root systemctl stop second");
}

Deno.test({
  ...needing(["systemd-nspawn", "npm", "openssl", "ip", "curl"], "services run under systemd"),
  fn: async (test) => {
    await using box = await Box.open();
    box.prelude += prelude;
    // The box has no network, and npm needs its registry for Deno.
    const flags = "--silent --global --prefix npm --ignore-scripts --prefer-offline --no-audit";
    const args = ["-c", `npm install ${flags} "./$(npm pack --silent ./package)"`];
    assert.ok((await new Deno.Command("sh", { args, cwd: box.folder }).spawn().status).success);
    await box.run(furnish);
    const group = `skyring-guest-${Deno.pid}`;
    const guest = box.start(
      `bash -ec 'for top; do mkdir $top/${group}; echo 0 > $top/${group}/cgroup.procs; done
      exec systemd-nspawn -qb -D guest --register=no --keep-unit --private-network \
        --link-journal=no --resolv-conf=off --timezone=off --console=read-only --bind-ro=/usr \
        --bind=$PWD/local:/usr/local --bind=$PWD/disk:/disk' boot $GROUPS_AT`,
    );
    try {
      await box.until("anna systemctl --user is-system-running");
      await test.step("a node of the system", () => nodeOfSystem(box));
      await test.step("a replacement that fails", () => replacement(box));
      await test.step("a taken port, sync and backup", () => servicesOfUser(box));
      await test.step("a user's sync over HTTPS", () => ownAuthority(box));
      await test.step("connect syncs as a service, which survives a crash", () =>
        connectedComputer(box));
      await test.step("an upgrade that runs no scripts", async () => {
        await box.run(`root systemctl stop skyring; rm -r local/lib; cp -al npm/lib local
          root systemctl start skyring`);
        await box.until("ready");
        assert.doesNotMatch(await box.run("root journalctl -u skyring"), /203\/EXEC/);
      });
      await test.step("a disk that comes late", () => lateDisk(box));
      await test.step("a drill ends by itself, or through another node", () => failureDrills(box));
      await box.run("root skyring service remove");
      await box.refused("root pgrep -x deno");
    } finally {
      await box.run("root systemctl poweroff --force").catch(() => guest.signal("KILL"));
      await guest.ended;
      await box.until(`for top in $GROUPS_AT; do
        [ ! -e $top/${group} ] || find $top/${group} -depth -type d -exec rmdir {} +; done`);
    }
  },
});
