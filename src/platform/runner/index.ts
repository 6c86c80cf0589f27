export type { LogLine } from './logs/log-line.ts'
export {
  type InstanceSpec,
  type InstanceState,
  type InstanceStatus,
  RUNNER_LEVELS,
} from './protocol.ts'
export { familyOf, type Identity as ProcessIdentity } from './system/family.ts'
