# One image with the two servers, the client and ringhold-transfer; docker-compose.yml makes a cluster of it, docs/containers.md tells the rest.
# For the classic builder and BuildKit alike, so neither may be taken for granted: no cache mounts, no here-documents.
ARG BASE=debian:bookworm-slim
ARG MICROMAMBA=mambaorg/micromamba:2

FROM ${MICROMAMBA} AS micromamba

FROM ${BASE} AS build
SHELL ["/bin/bash", "-euo", "pipefail", "-c"]
WORKDIR /src
# The packages first: a change of the sources does not install them anew.
COPY --from=micromamba /bin/micromamba /usr/local/bin/
COPY scripts/install.sh scripts/install-toolchain scripts/
RUN scripts/install-toolchain && source scripts/install.sh && require_packages "the build" "${RINGHOLD_BUILD_PACKAGES[@]}"
COPY . .
# What the final image has to install is read off the binaries, so that it is written down nowhere.
RUN root=$PWD; source scripts/install.sh && source scripts/build.sh && \
    configure release -DRINGHOLD_TESTS=OFF && compile release ringhold ringhold-transfer ringhold-proxy ringhold-dataserver && \
    install -D --strip --target-directory=/out/bin build/bin/ringhold build/bin/ringhold-{transfer,proxy,dataserver} && \
    copy_compiler_runtime /out/lib build/bin/ringhold && \
    runtime_packages /out/bin/* >/out/packages && \
    install -m 755 certs/make-certs containers/prepare containers/make-secrets /out/bin/

FROM ${BASE}
LABEL org.opencontainers.image.title="Ringhold" \
      org.opencontainers.image.description="A Redis-compatible, TLS-only, in-memory key-value cluster" \
      org.opencontainers.image.licenses="Apache-2.0"
COPY --from=build /out/packages /usr/share/ringhold/packages
COPY --from=build /out/lib/ /usr/local/lib/
# openssl is for make-certs, curl for make-secrets, ca-certificates for backups to S3.
RUN apt-get update && \
    DEBIAN_FRONTEND=noninteractive apt-get install -y --no-install-recommends openssl curl ca-certificates $(cat /usr/share/ringhold/packages) && \
    ldconfig && \
    rm -rf /var/lib/apt/lists/* /var/cache/apt/* /var/log/apt /var/log/dpkg.log && \
    groupadd --gid 10001 ringhold && \
    useradd --uid 10001 --gid ringhold --home-dir /ringhold --no-create-home --shell /usr/sbin/nologin ringhold && \
    install -d -o ringhold -g ringhold -m 700 /ringhold/certs /ringhold/admin-certs /ringhold/data /ringhold/backups
COPY LICENSE packaging/gcc-runtime.copyright /usr/share/doc/ringhold/
COPY --from=build /out/bin/ /usr/local/bin/
# The programs look for certs/server.crt and its like from here.
WORKDIR /ringhold
# A cache without --backup saves its keys here.
ENV STATE_DIRECTORY=/ringhold/data
USER ringhold
EXPOSE 9443
STOPSIGNAL SIGTERM
# Through TLS, with the client's certificate, as anybody would ask. A large snapshot may take its time to be read. Unlike PING, RESET
# needs no login, and is answered while a script takes long.
HEALTHCHECK --interval=10s --timeout=5s --start-period=10m --retries=3 CMD ["ringhold", "--timeout", "3s", "RESET"]
CMD ["ringhold-dataserver", "--addr", "0.0.0.0:9443", "--advertise", "localhost:9443", "--data-dir", "data"]
