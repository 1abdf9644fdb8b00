# docker build -f docker/Dockerfile -t aviary .
#
# The first stage makes the Debian package, and the second one installs it. All steps are plain
# commands, so that they can be tested without a container engine.

FROM swift:6.3-bookworm AS build
WORKDIR /source
COPY Package.* ./
COPY scripts scripts
RUN scripts/install-dependencies package
COPY Makefile LICENSE *.md ./
COPY CMicroHTTPD CMicroHTTPD
COPY Benchmarks Benchmarks
COPY openapi openapi
COPY Sources Sources
COPY Tests Tests
COPY clients clients
COPY docs docs
COPY examples examples
COPY packaging packaging
RUN make package
RUN tar -xf .build/package/aviary-*-portable-*.tar.gz -C /opt

FROM debian:bookworm-slim
COPY --from=build /source/.build/package/*.deb /package/
# The user gets a fixed number, so that volumes work with every version of the image.
RUN groupadd --gid 7181 aviary \
    && useradd --uid 7181 --gid 7181 --home-dir /var/lib/aviary --shell /usr/sbin/nologin aviary \
    && apt-get update -qq \
    && apt-get install -y -qq --no-install-recommends ca-certificates curl /package/aviary_*.deb \
    && rm -rf /var/lib/apt/lists/* /package
# For other images: COPY --from=aviary /opt/aviary /opt/aviary
COPY --from=build /opt/aviary /opt/aviary
# A number, because Kubernetes cannot tell from a name that the user is not root.
USER 7181:7181
WORKDIR /var/lib/aviary
VOLUME /var/lib/aviary
ENV AVIARY_DATA_DIR=/var/lib/aviary
EXPOSE 7181 2888 3888
STOPSIGNAL SIGTERM
HEALTHCHECK --interval=5s --timeout=3s --start-period=30s --retries=3 \
    CMD ["aviary", "health"]
ENTRYPOINT ["aviary"]
CMD ["serve"]
