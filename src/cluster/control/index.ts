export { type Encryption, outdatedValues } from './encrypted-value.ts'
export { readEngineState, removeEngineState } from './engine-state.ts'
export { drained, excluded, removed, replacement, rolledBack } from './exclusion.ts'
export { ControlMachine } from './machine.ts'
export type {
  Member,
  Membership,
  MembershipChange,
  MembershipRefusal,
  MembershipSnapshot,
} from './members.ts'
export type { ProposedCommand } from './ordered-command.ts'
export { ReplicatedControlStore } from './replicated-store.ts'
export type { Watch } from './watch.ts'
