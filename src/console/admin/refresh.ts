/** Refresh interval for data that changes as the user watches, such as a rollout's instances. */
export const LIVE = { refreshMs: 2_000 }

/** Refresh interval for data that changes less often, or is costly to collect from all nodes. */
export const REGULARLY = { refreshMs: 5_000 }

/** Refresh interval for data that takes the node longer to compute the more there is of it. */
export const SPARINGLY = { ...REGULARLY, isCostly: true }
