# Writes the .deb and the .rpm into the root of a clone, and needs only Docker:
#
#   docker build --file deploy/package/Dockerfile --output . .
#
# BASE is a Debian 13 or Ubuntu image with Node.js 26.10 or newer. PLATFORM is linux-x64 or
# linux-arm64, and by default this machine's.
ARG BASE=node:26-trixie-slim

FROM ${BASE} AS build
# The JDK's package needs the folder of manual pages, which a slim image may lack.
RUN mkdir -p /usr/share/man/man1 && apt-get update \
  && apt-get install --yes --no-install-recommends openjdk-25-jdk-headless libatomic1 rpm
WORKDIR /source
COPY package.json package-lock.json .npmrc ./
RUN npm ci
COPY . .
ARG PLATFORM
RUN npm run pack:linux -- deb rpm ${PLATFORM}

FROM scratch
COPY --from=build /source/*.deb /source/*.rpm /
