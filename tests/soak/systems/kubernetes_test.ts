// kubernetes.yaml without a cluster: the API server of Kubernetes checks it, and hosts of the lab
// run the command of its pods.

import assert from "node:assert/strict";
import { join } from "node:path";
import { parseAllDocuments } from "../../packages/yaml.ts";
import { checkout } from "../../e2e/node_child.ts";
import { until } from "../../e2e/until.ts";
import { needing } from "../../gate/needs.ts";
import { Lab } from "../../lab/lab.ts";
import type { Lan } from "../../lab/lan.ts";
import { Box } from "./box.ts";

const token = "token-of-the-kubernetes-test";
const headers = { authorization: `Bearer ${token}` };
const pods = [0, 1, 2];
const apiServer = `kube-apiserver --etcd-servers=http://127.0.0.1:2379 --cert-dir=certificates \\
  --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --endpoint-reconciler-type=none \\
  --token-auth-file=tokens --service-account-issuer=https://localhost \\
  --service-account-key-file=key --service-account-signing-key-file=key`;

Deno.test({
  ...needing(["kube-apiserver", "openssl", "ip", "curl"], "Kubernetes accepts kubernetes.yaml"),
  fn: async () => {
    await using box = await Box.open();
    box.prelude += `k() { HOME=$PWD kubectl --server=https://127.0.0.1:6443 --token=${token} \\
      --certificate-authority=certificates/apiserver.crt --namespace=pool "$@"; }\n`;
    await box.run(`openssl genrsa -out key; echo ${token},admin,1,system:masters > tokens`);
    box.start("etcd");
    box.start(apiServer);
    await box.until("test -s certificates/apiserver.crt; k get --raw /readyz");
    await box.run(`k create namespace pool
      k label namespace pool pod-security.kubernetes.io/warn=restricted`);
    const apply = "k apply --validate=strict --warnings-as-errors --filename";
    const misspelt = `sed s/serviceName/service/ "$CHECKOUT/kubernetes.yaml" | ${apply} -`;
    assert.match(await box.refused(`${misspelt} --dry-run=server`), /unknown field/);
    assert.match(await box.run(`${apply} "$CHECKOUT/kubernetes.yaml"`), /apps\/skyring created/);
  },
});

/** Starts each pod on the host `shift` places further, and with that host's address. */
function startPods(lan: Lan, shift: number) {
  const { spec } = parseAllDocuments(Deno.readTextFileSync(join(checkout, "kubernetes.yaml")))
    .map((document) => document.toJS()).find(({ kind }) => kind === "StatefulSet");
  const [{ command, env }] = spec.template.spec.containers;
  const hostOf = (pod: number) => lan.host((pod + shift) % pods.length);
  const names = pods.map((pod) => `${hostOf(pod).address} skyring-${pod}.${spec.serviceName}\n`);
  return pods.map((pod) => {
    const [host, name] = [hostOf(pod), `skyring-${pod}`];
    Deno.writeTextFileSync(join(host.home, "hosts"), names.join(""));
    const variables = env.map((variable: { name: string; value?: string }) => {
      const value = (variable.value ?? name).replaceAll("$(SKYRING_NAME)", name);
      return `${variable.name}='${value.replace(/^\/data/, join(lan.host(pod).home, "data"))}'`;
    });
    return host.start(`mount --bind hosts /etc/hosts; hostname ${name}
      export SKYRING_HOST=0.0.0.0 SKYRING_TOKEN=${token} SKYRING_SECRET=${token}
      exec env ${variables.join(" ")} '${command.join("' '")}'`);
  });
}

Deno.test({
  ...needing(["ip"], "the pods of kubernetes.yaml form a pool, also when all addresses change"),
  fn: async () => {
    await using lab = new Lab();
    const lan = await lab.lan(pods.length);
    const urls = pods.map((host) => `http://${lan.host(host).address}:8080`);
    for (const shift of [0, 1]) {
      const running = startPods(lan, shift);
      const waiting = { withinMs: 180_000, detail: () => running.map((p) => p.output()).join("") };
      for (const url of urls) {
        await until("three nodes that are online", async () => {
          const { items = [] } = await (await fetch(`${url}/api/nodes`, { headers })).json();
          const online = items.filter(({ state }: { state: string }) => state === "alive");
          return online.length === pods.length && (await fetch(`${url}/ready`)).ok;
        }, waiting);
      }
      const sent = await fetch(`${urls[0]}/api/files/${shift}`, {
        method: "PUT",
        body: "x",
        headers,
      });
      assert.ok(sent.ok, await sent.text());
      assert.equal(await (await fetch(`${urls[1]}/api/files/0`, { headers })).text(), "x");
      await Promise.all(running.map((pod) => pod.stop()));
    }
  },
});
