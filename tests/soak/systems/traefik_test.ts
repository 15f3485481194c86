// A large upload over a slow connection, through Traefik with its default time limit of 60 s.

import assert from "node:assert/strict";
import { needing } from "../../gate/needs.ts";
import { Box } from "./box.ts";

const setUp = String.raw`mount -t tmpfs none /run; ip netns add home
ip link add near type veth peer name far netns home
ip address add 10.9.0.1/24 dev near; ip link set near up
ip -n home address add 10.9.0.2/24 dev far; ip -n home link set far up
tc -n home qdisc add dev far root tbf rate 2mbit burst 16kb latency 200ms
head -c 100000000 /dev/urandom > film
cat > routes.yaml <<'END'
http:
  routers: { pool: { rule: PathPrefix("/"), service: pool } }
  services: { pool: { loadBalancer: { servers: [{ url: "http://127.0.0.1:8080" }] } } }
END`;

Deno.test({
  ...needing(["traefik", "ip", "curl"], "100 MB pass Traefik at 2 Mbit/s"),
  fn: async () => {
    await using box = await Box.open();
    await box.run(setUp);
    await box.startNode("--allow-host 10.9.0.1");
    const traefik = box.start(
      "traefik --entrypoints.web.address=10.9.0.1:8000 --providers.file.filename=routes.yaml " +
        "--accesslog --global.checknewversion=false --global.sendanonymoususage=false",
    );
    await box.until("curl -fs -m 5 http://10.9.0.1:8000/ready");
    const startedAt = performance.now();
    const upload = box.start(
      "ip netns exec home timeout 900 $SKYRING upload --node http://10.9.0.1:8000 film",
    );
    assert.equal(await upload.ended, 0, upload.log() + traefik.log());
    const cut = traefik.log().match(/ \/api\/parts\/\S+ \S+" [45]\d\d /g) ?? [];
    console.log(`${Math.round((performance.now() - startedAt) / 1_000)} s, ${cut.length} cut off`);
    assert.ok(cut.length >= 1 && cut.length <= 6, traefik.log());
    await box.run("api files/film | cmp - film");
  },
});
