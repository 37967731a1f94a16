# docker build -t coterie .
ARG BUILDER=maven:3.10-eclipse-temurin-25
# The digest fixes the Java update, which must have the fix that SECURITY.md names.
ARG BASE=eclipse-temurin:25.0.5.1_2-jre-noble@sha256:2ec98aa522c472deadfd2b7c5b39bca680e33ef522a53a72f10789bdf89a6bb5

FROM $BUILDER AS build
WORKDIR /src
COPY . .
RUN mvn -B -DskipTests -pl packaging -am package \
    && mkdir unpacked && tar -xzf packaging/target/coterie-*.tar.gz -C unpacked --strip-components=1

FROM $BASE
# Health checks and the scripts in kubernetes/ need curl.
RUN apt-get update && apt-get install -y --no-install-recommends curl && rm -rf /var/lib/apt/lists/* \
    && useradd --uid 8101 --home-dir /var/lib/coterie coterie \
    && install -d -o coterie -g coterie /var/lib/coterie
COPY --from=build /src/unpacked /opt/coterie
# The image also works without the AOT caches.
RUN /opt/coterie/coterie prepare || true
ENV PATH=/opt/coterie:$PATH COTERIE_DATA=/var/lib/coterie COTERIE_HTTP=0.0.0.0:8101 COTERIE_PEER=0.0.0.0:9101
USER 8101
VOLUME /var/lib/coterie
EXPOSE 8101 9101
ENTRYPOINT ["coterie"]
CMD ["serve"]
