# Needs the package crema-dev_0.1.0_ARCH.deb in this directory. See README.md.
FROM debian:bookworm-slim AS built
COPY crema-dev_*.deb /tmp/
RUN apt-get update && apt-get install -y --no-install-recommends /tmp/crema-dev_*.deb dpkg-dev
WORKDIR /src
COPY . .
RUN cmake -B build -G Ninja && cmake --build build --target tickets && strip build/tickets
# Find the Debian packages of the shared libraries that the program loads, so that the final image can install them.
RUN mkdir -p debian && touch debian/control && dpkg-shlibdeps -O build/tickets >shlibs && cut -d = -f 2- shlibs >/depends

FROM debian:bookworm-slim
COPY --from=built /depends /tmp/
RUN apt-get update \
  && apt-get satisfy -y --no-install-recommends "$(cat /tmp/depends), ca-certificates, tzdata" \
  && rm -rf /var/lib/apt/lists/* /tmp/depends \
  && install -d -o 10001 -g 10001 /data
COPY --from=built /src/build/tickets /usr/local/bin/
USER 10001:10001
WORKDIR /data
VOLUME /data
EXPOSE 8080 7000
ENV CREMA_DATA__DIRECTORY=/data CREMA_HTTP__LISTEN=0.0.0.0:8080
HEALTHCHECK --interval=5s --start-period=30s CMD ["tickets", "health", "--live"]
ENTRYPOINT ["tickets"]
CMD ["serve"]
