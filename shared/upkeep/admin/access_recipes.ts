// The flags and configuration files for each way of reaching a pool. The dashboard fills them in,
// and a test checks that docs/network.md shows the same text.

/** HTTPS on the local network, and three ways to the internet. */
export const accessWays = ["lan", "port", "proxy", "tunnel"] as const;

export type AccessWay = typeof accessWays[number];

/** The flags to add to a node's command, and the names of further flags to remove from it. */
export interface FlagChange {
  readonly add: string[];
  readonly remove: string[];
  /** The new ports of --https, if the flags change them. */
  readonly ports?: PublicPorts;
}

type PublicPorts = Readonly<Record<"redirectPort" | "httpsPort", number>>;

/** The settings of a node that a change must preserve. */
interface CurrentAccess {
  /** The value of --host, unless that is a loopback address. */
  readonly host: string | undefined;
  readonly names: readonly string[];
  readonly proxies: readonly string[];
  readonly advertised: readonly string[];
  readonly ports: PublicPorts;
  /** Whether the node may listen on ports below 1024. */
  readonly mayBindLowPorts: boolean;
}

const defaultAccess: CurrentAccess = {
  host: undefined,
  names: [],
  proxies: [],
  advertised: [],
  ports: { redirectPort: 80, httpsPort: 443 },
  mayBindLowPorts: true,
};
/** Clear of 8081 and up, which further nodes and disks take. */
const highPorts: PublicPorts = { redirectPort: 8_480, httpsPort: 8_443 };

/** The change that a node needs for a way of access. `name` is the public DNS name, if any. */
export function flagsFor(
  { way, name }: { readonly way: AccessWay; readonly name: string },
  current: CurrentAccess = defaultAccess,
): FlagChange {
  const { host, names, proxies } = current;
  if (way === "proxy") return { add: [], remove: [] };
  const ownCertificate = ["tls-cert", "tls-key"];
  if (way === "lan") {
    // An admin who chose one network interface must not have the node opened on all of them.
    const add = host === undefined ? ["--host=0.0.0.0", "--https-lan"] : ["--https-lan"];
    return { add, remove: ["https", ...ownCertificate] };
  }
  const { add: portFlags, ports } = usablePorts(name, current);
  const add = [...extend("https", names, name), ...portFlags];
  const remove = ownCertificate;
  // An explicit loopback host would also apply to ports 80 and 443.
  if (way === "port") {
    return { add, remove: host === undefined ? [...remove, "host"] : remove, ports };
  }
  const source = host === undefined || ["0.0.0.0", "::"].includes(host) ? "127.0.0.1" : host;
  return { add: [...add, ...extend("proxy-protocol", proxies, source)], remove, ports };
}

/** Replaces the ports that the node may not open. A router or tunnel maps 80 and 443 to them. */
function usablePorts(
  name: string,
  { ports: given, advertised, mayBindLowPorts }: CurrentAccess,
): { readonly add: string[]; readonly ports: PublicPorts } {
  const usable = (key: keyof PublicPorts): number =>
    mayBindLowPorts || given[key] >= 1_024 ? given[key] : highPorts[key];
  const [redirectPort, httpsPort] = [usable("redirectPort"), usable("httpsPort")];
  const add = [
    ...redirectPort === given.redirectPort ? [] : [`--redirect-port=${redirectPort}`],
    ...httpsPort === given.httpsPort
      ? []
      : [`--https-port=${httpsPort}`, ...extend("advertise", advertised, `https://${name}`)],
  ];
  return { add, ports: { redirectPort, httpsPort } };
}

function extend(flag: string, list: readonly string[], item: string): string[] {
  return list.includes(item) ? [] : [`--${flag}=${[...list, item].join()}`];
}

/** The configuration of each reverse proxy. `target` is the node's host and port. */
export function proxyConfigurations(
  { name, target }: Readonly<Record<"name" | "target", string>>,
): Readonly<Record<"Caddy" | "nginx" | "Apache", string>> {
  return {
    Caddy: `${name} {
  reverse_proxy ${target}
}`,
    nginx: `server {
  listen 443 ssl;
  server_name ${name};
  ssl_certificate     /etc/ssl/files.pem;
  ssl_certificate_key /etc/ssl/files.key;
  client_max_body_size 0;
  ignore_invalid_headers off;
  location / {
    proxy_pass http://${target};
    proxy_http_version 1.1;
    proxy_request_buffering off;
    proxy_buffering off;
    proxy_buffer_size 16k;
    proxy_buffers 8 16k;
    proxy_read_timeout 1h;
    proxy_set_header Host $http_host;
    proxy_set_header X-Forwarded-For $remote_addr;
    proxy_set_header X-Forwarded-Proto $scheme;
    proxy_set_header Upgrade $http_upgrade;
    proxy_set_header Connection $connection_upgrade;
  }
}
map $http_upgrade $connection_upgrade { default upgrade; "" ""; }`,
    Apache: `<VirtualHost *:443>
  ServerName ${name}
  SSLEngine on
  SSLCertificateFile    /etc/ssl/files.pem
  SSLCertificateKeyFile /etc/ssl/files.key
  LimitRequestBody 0
  AllowEncodedSlashes NoDecode
  ProxyPreserveHost On
  RequestHeader set X-Forwarded-Proto https
  ProxyPass / http://${target}/ nocanon upgrade=websocket timeout=3600
</VirtualHost>`,
  };
}

/** HAProxy on the rented host. It passes TLS through, and adds each visitor's address. */
export const tunnelConfiguration = `defaults
  mode tcp
  timeout connect 10s
  timeout client 1h
  timeout server 1h
listen skyring-http
  bind :80
  server home 127.0.0.1:8480 send-proxy-v2
listen skyring-https
  bind :443
  server home 127.0.0.1:8443 send-proxy-v2`;

/** The command that opens the tunnel from the node's machine. */
export function tunnelCommand(
  name: string,
  { host = "127.0.0.1", redirectPort = 80, httpsPort = 443 } = {},
): string {
  return "ssh -N -o ExitOnForwardFailure=yes -o ServerAliveInterval=15 " +
    `-R 8480:${host}:${redirectPort} -R 8443:${host}:${httpsPort} tunnel@${name}`;
}

/** Whether a name belongs to Tailscale, where only Funnel can make it public. */
export function isFunnelName(name: string): boolean {
  return name.endsWith(".ts.net");
}

/** The commands of each service that publishes `target`, a node's host and port. */
export function tunnelServiceCommands(
  { name, target }: Readonly<Record<"name" | "target", string>>,
): Readonly<Record<"Tailscale Funnel" | "Cloudflare Tunnel", string>> {
  return {
    // In this mode, Funnel sets X-Forwarded-For. With --tcp, all visitors would seem to be local.
    "Tailscale Funnel": `tailscale funnel --bg http://${target}`,
    "Cloudflare Tunnel": `cloudflared tunnel login
cloudflared tunnel create skyring
cloudflared tunnel route dns skyring ${name}
cloudflared tunnel run --url http://${target} skyring`,
  };
}
