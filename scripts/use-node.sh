# shellcheck shell=sh
# Puts the bundled Node first on the PATH. Every npm script begins with it, because many versions of
# npm remove the link node_modules/.bin/node. In the root of a checkout: . scripts/use-node.sh

if [ ! -d node_modules ]; then
  echo 'aether: the packages are not installed. In the root of the checkout, run: npm ci' >&2
  return 1
fi

# Where that link exists, `node` may be a bundled Node that cannot start, so npm's own Node checks.
bundled_node=$(NAME_NODE_OF_AETHER=1 "${npm_node_execpath:-node}" bin/aether.mjs) || return
[ -z "$bundled_node" ] || PATH=${bundled_node%/*}:$PATH
