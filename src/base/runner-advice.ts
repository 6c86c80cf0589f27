/** How to replace a node's runner, which keeps running through upgrades and restarts of the node. */
export const RUNNER_UPDATE_ADVICE =
  'stop that node with its instances, and then start it again: aether stop'
