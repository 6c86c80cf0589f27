export type { LogLine } from './logs/log-line.ts'
export type {
  InstanceSpec,
  InstanceState,
  InstanceStatus,
} from './protocol.ts'
export { familyOf, type Identity as ProcessIdentity } from './system/family.ts'
