# mvn -B -DskipTests package && docker build -t coterie packaging
ARG BASE=eclipse-temurin:25.0.5.1_2-jre-noble@sha256:2ec98aa522c472deadfd2b7c5b39bca680e33ef522a53a72f10789bdf89a6bb5

FROM $BASE AS unpacked
ADD target/coterie-*.tar.gz /unpacked/
RUN mv /unpacked/coterie-* /opt/coterie

FROM $BASE
# The scripts in kubernetes/ need curl.
RUN apt-get update && apt-get install -y --no-install-recommends curl && rm -rf /var/lib/apt/lists/* \
    && useradd --uid 8101 --home-dir /var/lib/coterie coterie \
    && install -d -o coterie -g coterie /var/lib/coterie
COPY --from=unpacked /opt/coterie /opt/coterie
# The image also works without the AOT caches.
RUN /opt/coterie/coterie prepare || true
ENV PATH=/opt/coterie:$PATH COTERIE_DATA=/var/lib/coterie COTERIE_HTTP=0.0.0.0:8101 COTERIE_PEER=0.0.0.0:9101
USER 8101
VOLUME /var/lib/coterie
EXPOSE 8101 9101
ENTRYPOINT ["coterie"]
CMD ["serve"]
