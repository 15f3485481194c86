// The flags and configuration files for each way of reaching a pool. The dashboard fills them in,
// and a test checks that docs/network.md shows the same text.

/** HTTPS on the local network, and three ways to the internet. */
export const accessWays = ["lan", "port", "proxy", "tunnel"] as const;

export type AccessWay = typeof accessWays[number];

/** The flags to add to a node's command, and the names of further flags to remove from it. */
export interface FlagChange {
  readonly add: string[];
  readonly remove: string[];
}

/** The change for a way in which the node itself serves HTTPS, under the public `name` if any. */
export function flagsFor(way: Exclude<AccessWay, "proxy">, name: string): FlagChange {
  const remove = ["https", "https-lan", "tls-cert", "tls-key", "proxy-protocol"];
  if (way === "lan") return { add: ["--host=0.0.0.0", "--https-lan"], remove };
  remove.push("https-port", "redirect-port");
  return way === "tunnel"
    ? { add: [`--https=${name}`, "--proxy-protocol=127.0.0.1"], remove }
    // An explicit loopback host would also apply to ports 80 and 443.
    : { add: [`--https=${name}`], remove: [...remove, "host"] };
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
export function tunnelCommand(name: string): string {
  return "ssh -N -o ExitOnForwardFailure=yes -o ServerAliveInterval=15 " +
    `-R 8480:127.0.0.1:80 -R 8443:127.0.0.1:443 tunnel@${name}`;
}
