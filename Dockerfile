# A node of Skyring: docker build -t skyring . && docker run -p 8080:8080 -v skyring:/data skyring
# BASE needs Deno on its path and a shell.
ARG BASE=docker.io/denoland/deno:2.9.11

FROM ${BASE} AS build
WORKDIR /src
# The packages change seldom, so they have a layer of their own.
COPY deno.json deno.lock ./
COPY shared/deno.json shared/
COPY shared/peer/deno.json shared/peer/
COPY web/deno.json web/
RUN deno install --quiet --frozen && echo > one.ts && deno bundle --quiet -o one.js one.ts
COPY LICENSE *.md ./
COPY docs docs
COPY shared shared
COPY web web
COPY server server
RUN deno task --quiet package /skyring

FROM ${BASE}
COPY --from=build /skyring /usr/lib/skyring
RUN deno install --quiet --global --allow-all --root /usr/local --name skyring \
  /usr/lib/skyring/skyring_main.js \
  && mkdir -p /data && chown 1993:1993 /data
USER 1993:1993
# A restart policy would undo `skyring stop` and `skyring leave` if the node ended.
ENV SKYRING_STAY_DOWN=true
ENV SKYRING_HOST=0.0.0.0 SKYRING_DATA=/data SKYRING_NODE=/data DENO_DIR=/tmp/deno \
  DENO_NO_UPDATE_CHECK=1
VOLUME /data
EXPOSE 8080 10090
HEALTHCHECK --interval=30s --timeout=10s --start-period=60s \
  CMD ["deno", "run", "--quiet", "--no-config", "--allow-all", "/usr/lib/skyring/apps/launch/health_main.js"]
ENTRYPOINT ["skyring"]
# The ports are 8080 and 10090, unless variables set others: see docs/docker.md.
CMD ["node", "--image-ports"]
