export { replacement } from './control/index.ts'
export { FEATURES, type Feature, FLOOR_LEVEL, LEVEL } from './feature.ts'
export type * from './replication-health.ts'
export type { Report } from './report.ts'
