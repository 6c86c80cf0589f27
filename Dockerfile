# Builds Aether's image from a clone:
#
#   docker build --tag aether .
#
# BASE is a Debian 13 or Ubuntu image with Node.js 26.10 or newer. Only the libraries that Node.js
# loads are copied from it, so the final image has no shell and no package manager.
ARG BASE=node:26-trixie-slim

FROM ${BASE} AS build
# The JDK compiles the Java library that the repository serves. The image's Node.js needs libatomic.
# The JDK's package needs the folder of manual pages, which a slim image may lack.
RUN mkdir -p /usr/share/man/man1 && apt-get update \
  && apt-get install --yes --no-install-recommends openjdk-25-jdk-headless libatomic1
WORKDIR /source
COPY package.json package-lock.json .npmrc ./
RUN npm ci
COPY . .
RUN npm run compile -- --release && node scripts/image.ts --files /image

# `npm run image` builds this stage too, from the files of the local machine.
FROM scratch
LABEL org.opencontainers.image.title=Aether \
  org.opencontainers.image.description="A Maven repository that runs what you deploy to it" \
  org.opencontainers.image.version=0.13.0 \
  org.opencontainers.image.licenses=Apache-2.0
COPY --from=build /image/runtime /
COPY --from=build /image/packages /
COPY --from=build /image/program /
# A new volume gets the owner of the directory on which it is mounted.
COPY --from=build --chown=10001:10001 /image/volume /var/lib/aether
COPY --from=build --chown=10001:10001 /image/volume /var/lib/aether-backup-key
COPY --from=build --chown=10001:10001 /image/volume /var/backups/aether
ENV PATH=/usr/bin AETHER_HOST=0.0.0.0 AETHER_DATA=/var/lib/aether
# After USER, BuildKit would make that user the owner of the settings directory.
WORKDIR /etc/aether
USER 10001:10001
VOLUME /var/lib/aether
EXPOSE 8080 8090
ENTRYPOINT ["aether"]
CMD ["start"]
