export type { Identity as ProcessIdentity } from './family.ts'
export type { LogLine } from './log-line.ts'
export type { InstanceSpec, InstanceState, InstanceStatus } from './protocol.ts'
