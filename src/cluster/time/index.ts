/** The time that may decide deletions. `node-clock.driver.ts` runs it in a node. */
export type { ClockStatus } from './cluster-clock.ts'
