# docker build -f docker/Dockerfile -t aviary .
#
# The steps are plain commands of docker/build and scripts/install-dependencies, so that they can be
# run and tested without an engine.

FROM swift:6.3-bookworm AS build
WORKDIR /source
COPY scripts scripts
RUN scripts/install-dependencies run
COPY Package.* ./
COPY CMicroHTTPD CMicroHTTPD
COPY Benchmarks Benchmarks
COPY openapi openapi
COPY Sources Sources
COPY Tests Tests
COPY docker docker
RUN docker/build /out

FROM debian:bookworm-slim
RUN apt-get update -qq \
    && apt-get install -y -qq --no-install-recommends ca-certificates curl libdeflate0 \
        libgnutls30 libjemalloc2 libmicrohttpd12 libnettle8 \
    && rm -rf /var/lib/apt/lists/* \
    && useradd --system --uid 7181 --home-dir /var/lib/aviary --create-home aviary
COPY --from=build /out/aviary /usr/local/bin/aviary
COPY docker/healthcheck /usr/local/bin/aviary-healthcheck
USER aviary
WORKDIR /var/lib/aviary
VOLUME /var/lib/aviary
ENV AVIARY_DATA_DIR=/var/lib/aviary
EXPOSE 7181 2888 3888
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=5s --timeout=3s --start-period=30s --retries=3 \
    CMD ["aviary-healthcheck"]
ENTRYPOINT ["aviary"]
CMD ["serve"]
