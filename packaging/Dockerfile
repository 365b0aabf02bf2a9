# An image with a shell, on a base that others keep patched. In a checkout, after ./freno package:
#   docker build --pull -f packaging/Dockerfile -t freno:2.0.0 dist/target/packages
FROM debian:stable-slim
ADD freno-*-linux-*.tar.gz /opt
RUN mv /opt/freno-* /opt/freno && /opt/freno/lib/train && ln -s /opt/freno/bin/freno /usr/bin/freno && \
    ln -s /etc/freno /conf && \
    useradd --uid 10001 --create-home --home-dir /var/lib/freno freno
USER 10001:10001
HEALTHCHECK CMD ["freno", "health"]
ENTRYPOINT ["freno"]
CMD ["serve"]
