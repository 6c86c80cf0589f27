export type { RecoveryPlan } from '../cluster/recovery.driver.ts'
export type { ListedRoute, RouteTest } from '../platform/index.ts'
export { type StartOptions, startNode } from './start.ts'
