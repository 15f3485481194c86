// Real reverse proxies and an SSH tunnel on lab hosts, with the configurations of the manual.
// Compression is added to each proxy, because many installations have it.

import {
  proxyConfigurations,
  tunnelCommand,
  tunnelConfiguration,
} from "../../shared/upkeep/admin/access_recipes.ts";
import { mustRun } from "../e2e/device_steps.ts";
import { until } from "../e2e/until.ts";
import type { LabHost } from "./lab_host.ts";

/** The name in the manual's examples. */
export const publicName = "files.example.org";

const apacheModules = "mpm_event authz_core ssl proxy proxy_http headers filter deflate";
const proxies = {
  nginx: {
    command: "nginx -e stderr -c ~/front.conf",
    wrap: (site, home) =>
      `daemon off; master_process off; pid ${home}/pid; error_log stderr; events {}\n` +
      `http { access_log off; gzip on; gzip_types text/plain;\n${site}\n}`,
  },
  Apache: {
    command: "apache2 -d ~ -f ~/front.conf -DFOREGROUND",
    wrap: (site, home) =>
      [
        ...apacheModules.split(" ").map((name) =>
          `LoadModule ${name}_module /usr/lib/apache2/modules/mod_${name}.so`
        ),
        `ServerName lab\nListen 443\nUser nobody\nGroup nogroup\nErrorLog ${home}/error.log`,
        `DefaultRuntimeDir ${home}\nPidFile ${home}/pid\nAddOutputFilterByType DEFLATE text/plain`,
        site,
      ].join("\n"),
  },
  Caddy: {
    command: "caddy run --adapter caddyfile --config ~/front.conf",
    wrap: (site) =>
      `{\nadmin off\n}\n` + site.replace("{", "{\nencode gzip\ntls files.pem files.key"),
  },
};

/** Starts a proxy for port 8080 of the same host. @returns the path of its certificate */
export async function startProxy(host: LabHost, kind: keyof typeof proxies): Promise<string> {
  await mustRun(
    host,
    "openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=front " +
      "-keyout files.key -out files.pem -addext basicConstraints=critical,CA:FALSE " +
      `-addext subjectAltName=DNS:${publicName}`,
  );
  const site = proxyConfigurations({ name: publicName, target: "127.0.0.1:8080" })[kind].replaceAll(
    "/etc/ssl",
    host.home,
  );
  await Deno.writeTextFile(`${host.home}/front.conf`, `${proxies[kind].wrap(site, host.home)}\n`);
  await untilListening(host, 443, host.start(proxies[kind].command));
  return `${host.home}/files.pem`;
}

/** Starts sshd and HAProxy on `rented`, and the tunnel on `home`. */
export async function startTunnel({ home, rented }: Record<"home" | "rented", LabHost>) {
  for (const host of [home, rented]) await mustRun(host, "ssh-keygen -q -t ed25519 -N '' -f key");
  const sshd = rented.start(
    "mount -t tmpfs lab /run && mkdir /run/sshd && exec $(command -v sshd) -De -f /dev/null " +
      `-o ListenAddress=${rented.address} -o PasswordAuthentication=no -o MaxSessions=0 ` +
      `-h ~/key -o StrictModes=no -o AuthorizedKeysFile=${home.home}/key.pub`,
  );
  await untilListening(rented, 22, sshd);
  await Deno.writeTextFile(`${rented.home}/haproxy.cfg`, `${tunnelConfiguration}\n`);
  await untilListening(rented, 443, rented.start("haproxy -db -n 200 -f haproxy.cfg"));
  const login = "-F none -i key -o IdentityAgent=none -o UserKnownHostsFile=known " +
    "-o StrictHostKeyChecking=accept-new ";
  await untilListening(
    rented,
    8443,
    home.start(tunnelCommand(publicName).replace("tunnel@", login)),
  );
}

function untilListening(host: LabHost, port: number, { output: detail }) {
  const isListening = async () =>
    (await mustRun(host, `ss -Hltn sport = :${port}`)).includes("LISTEN");
  return until(`port ${port}`, isListening, { detail, everyMs: 500 });
}
