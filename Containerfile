# An always-on mirror: see docs/how-to/start-a-club.md. It installs the package that `cargo xtask dist` has built.
#
#   sudo podman build -t ourspace -f Containerfile target/packages
#   sudo podman run -d --name club --restart=always -v club:/data -p 443:443 -p 4011:4011 -p 4011:4011/udp \
#       --sysctl net.ipv4.ip_unprivileged_port_start=443 -e OURSPACE_DOMAIN=club.example.org \
#       -e OURSPACE_EXTERNAL_ADDRESS=club.example.org ourspace
#   sudo systemctl enable podman-restart.service
#   sudo podman exec -it club ourspace host operator
#
# Only root may open port 443 of the host. The service starts the container after a reboot, which Docker does by itself.
# The base must be at least as new as the system that built the package.
ARG BASE=debian:trixie-slim
FROM ${BASE}
COPY ourspace_*.deb /tmp/packages/
RUN apt-get update \
 && apt-get install --yes --no-install-recommends ca-certificates /tmp/packages/*_"$(dpkg --print-architecture)".deb \
 && rm -rf /tmp/packages /var/lib/apt/lists/* \
 && install -d -o 10001 -g 10001 -m 700 /data
USER 10001:10001
ENV OURSPACE_HOME=/data HOME=/data OURSPACE_KEYRING=off
VOLUME /data
EXPOSE 443 4011 4011/udp
CMD ["ourspace", "run", "--mirror-only", "--no-browser"]
