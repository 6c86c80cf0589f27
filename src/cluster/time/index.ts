/** The cluster time on which age-based deletions rely. `node-clock.driver.ts` runs it in a node. */
export type { ClockStatus } from './cluster-clock.ts'
