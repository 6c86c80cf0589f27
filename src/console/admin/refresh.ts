/** For what changes while somebody watches it, such as the instances of a rollout. */
export const LIVE = { refreshMs: 2_000 }

/** The refresh interval of metrics for which all nodes are asked. */
export const REGULARLY = { refreshMs: 5_000 }
