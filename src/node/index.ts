export type { RecoveryPlan } from '../cluster/recovery.driver.ts'
export type { EntryName, Salvage } from '../cluster/salvage.driver.ts'
export { type StartOptions, startNode } from './start.ts'
