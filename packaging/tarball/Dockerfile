# The image of a checkout's Dockerfile, made from the unpacked tarball: nothing is compiled, and only the base is downloaded.
# scripts/package puts the system that has built the programs into the next line.
ARG BASE=debian:bookworm-slim

FROM ${BASE} AS files
COPY . /tarball
# The tarball may have been unpacked with any umask.
RUN cd /tarball && \
    install -D -m 755 -t /out/usr/local/bin bin/* certs/make-certs containers/prepare containers/make-secrets && \
    install -D -m 755 -t /out/usr/local/libexec libexec/* && \
    ln -s ../libexec/openssl ../libexec/curl /out/usr/local/bin/ && \
    install -D -m 644 -t /out/usr/local/lib/ringhold lib/ringhold/* && \
    install -D -m 644 containers/public-cas.pem /out/etc/ssl/certs/ca-certificates.crt && \
    mkdir -p /out/usr/share/doc/ringhold && \
    cp -r --no-preserve=mode LICENSE licenses /out/usr/share/doc/ringhold/

FROM ${BASE}
LABEL org.opencontainers.image.title="Ringhold" \
      org.opencontainers.image.description="A Redis-compatible, TLS-only, in-memory key-value cluster" \
      org.opencontainers.image.licenses="Apache-2.0"
RUN groupadd --gid 10001 ringhold && \
    useradd --uid 10001 --gid ringhold --home-dir /ringhold --no-create-home --shell /usr/sbin/nologin ringhold && \
    install -d -o ringhold -g ringhold -m 700 /ringhold/certs /ringhold/admin-certs /ringhold/data /ringhold/backups
COPY --from=files /out/ /
WORKDIR /ringhold
# A cache without --backup saves its keys here.
ENV STATE_DIRECTORY=/ringhold/data
USER ringhold
EXPOSE 9443
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=10s --timeout=5s --start-period=10m --retries=3 CMD ["ringhold", "--timeout", "3s", "RESET"]
CMD ["ringhold-dataserver", "--addr", "0.0.0.0:9443", "--advertise", "localhost:9443", "--data-dir", "data"]
