#!/bin/sh
# Builds the three slices, and runs them on the node at AETHER_SERVER.
set -eu
cd "$(dirname "$0")"
aether() { ../../bin/aether.mjs "$@"; }

mvn -q -f place-order package -Daether.url="${AETHER_SERVER:-http://127.0.0.1:8080}"
aether slice build
aether deploy place-order/target/place-order-1.0.0.jar
aether deploy inventory-1.0.0.jar get-order-status-1.0.0.jar
aether infra install caching
aether blueprint apply order-system.toml
