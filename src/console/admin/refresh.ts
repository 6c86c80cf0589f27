/** For what changes while somebody watches it, such as the instances of a rollout. */
export const LIVE = { refreshMs: 2_000 }

/** For figures that all nodes are asked for. */
export const REGULARLY = { refreshMs: 5_000 }
