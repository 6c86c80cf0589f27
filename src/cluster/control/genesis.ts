import { genesis, type Snapshot } from '../rabia/index.ts'
import { ControlMachine } from './machine.ts'
import type { Member } from './members.ts'
import type { ControlState } from './state.ts'

/**
 * The initial state of a cluster: its founders and, if it grows out of a single node, the control
 * state of that node. All founders must have the same.
 */
export function controlGenesis(founders: readonly Member[], state?: ControlState): Snapshot {
  const machine = new ControlMachine(founders)
  if (state) machine.state.restore(state.snapshot())
  return genesis(machine)
}
