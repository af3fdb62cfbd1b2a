# One node of Crema.
#   docker build -t crema .
#   docker run -p 127.0.0.1:8080:8080 -v crema:/data -e CREMA_SECURITY__INSECURE=true crema
# To serve other machines, configure tokens and TLS instead: docs/how-to/sign-in.md
# A cluster behind one address: docker compose --profile cluster up
FROM debian:bookworm-slim AS built
WORKDIR /src
COPY tools/install-deps.sh tools/find-rust.sh tools/with-progress.sh tools/
RUN tools/install-deps.sh
COPY . .
RUN tools/build.sh image crema \
  && objcopy --only-keep-debug --compress-debug-sections build/image/crema /crema-image.debug \
  && strip -o /crema build/image/crema \
  && tools/notices.sh build/image >/copyright

# For stack traces (docs/how-to/diagnose-a-crash.md): docker build --target symbols --output . .
FROM scratch AS symbols
COPY --from=built /crema-image.debug /

FROM debian:bookworm-slim
LABEL org.opencontainers.image.title="Crema" org.opencontainers.image.licenses="Apache-2.0"
RUN apt-get update \
  && apt-get install -y --no-install-recommends ca-certificates libboost-json1.81.0 libboost-url1.81.0 libcaf-core0.17 libcctz2 libcjose0 libcurl4 libjemalloc2 liblmdb0 \
    libabsl20220623 libphonenumber8 libpq5 libprometheus-cpp-core1.0 libssl3 libxxhash0 libzstd1 tzdata zlib1g \
  && rm -rf /var/lib/apt/lists/* /var/cache/* /var/log/* \
  && useradd --uid 10001 --home-dir /data --shell /usr/sbin/nologin crema \
  && install -d -o crema -g crema /data /certificates
COPY --from=built /crema /usr/local/bin/crema
COPY --from=built /copyright /usr/share/doc/crema/copyright
USER 10001:10001
WORKDIR /data
VOLUME /data
EXPOSE 8080 7000
ENV CREMA_DATA__DIRECTORY=/data CREMA_HTTP__LISTEN=0.0.0.0:8080
# A node that is waiting for its cluster is healthy: a restart would not help.
HEALTHCHECK --interval=5s --start-period=30s CMD ["crema", "health", "--live"]
ENTRYPOINT ["crema"]
CMD ["serve"]
