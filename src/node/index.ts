export type { RecoveryPlan } from '../cluster/recovery.driver.ts'
export { type StartOptions, startNode } from './start.ts'
