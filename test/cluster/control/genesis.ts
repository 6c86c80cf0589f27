import { ControlMachine } from '../../../src/cluster/control/machine.ts'
import type { Member } from '../../../src/cluster/control/members.ts'
import type { ControlState } from '../../../src/cluster/control/state.ts'
import { genesis, type Snapshot } from '../../../src/cluster/rabia/index.ts'

/**
 * The initial state of a cluster: its founders and, if it grows out of a single node, the control
 * state of that node. All founders must have the same.
 */
export function controlGenesis(founders: readonly Member[], state?: ControlState): Snapshot {
  const machine = new ControlMachine(founders)
  if (state) machine.state.restore(state.snapshot())
  return genesis(machine)
}
