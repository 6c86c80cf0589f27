/** The ways in which one node of a test bed fails during builds. */
import { setTimeout as sleep } from 'node:timers/promises'
import { NODES, type TestBed } from './bed.ts'

export type NodeFailure = {
  /** Whether the load balancer must notice the failure in a request of every build. */
  readonly isAbrupt: boolean
  /** Causes the failure, and calls `resumeBuilds` at the moment when requests are most at risk. */
  begin(bed: TestBed, victim: string, resumeBuilds: () => Promise<void>): Promise<void>
  end?(bed: TestBed, victim: string): Promise<unknown>
}

/** Time in which the builds send requests to a frozen node, so that it dies with open requests. */
const FROZEN_MS = 3_000

/** Just under the default `stop_delay_seconds`, so that the builds run while the node closes. */
const STOP_DELAY_MS = 6_500

export const NODE_FAILURES = {
  'is killed': {
    isAbrupt: true,
    async begin(bed, victim, resumeBuilds) {
      await bed.signal(victim, 'STOP')
      await resumeBuilds()
      await sleep(FROZEN_MS)
      await bed.signal(victim, 'KILL')
    },
    end: (bed, victim) => bed.startNode(victim),
  },

  'loses its link without a reset': {
    isAbrupt: true,
    async begin(bed, victim, resumeBuilds) {
      await bed.network.machine('switch').administer(`bridge link set dev to-${victim} state 0`)
      await resumeBuilds()
    },
    end: (bed, victim) =>
      bed.network.machine('switch').administer(`bridge link set dev to-${victim} state 3`),
  },

  'loses only its links to the other nodes': {
    isAbrupt: false,
    async begin(bed, victim, resumeBuilds) {
      const nodes = NODES.map((name) => bed.network.machine(name).address)
      await bed.network.drop(victim, [`ip saddr { ${nodes.join(', ')} }`])
      await resumeBuilds()
    },
    end: (bed, victim) => bed.network.stopDropping(victim),
  },

  'is paused': {
    isAbrupt: true,
    async begin(bed, victim, resumeBuilds) {
      await bed.signal(victim, 'STOP')
      await resumeBuilds()
    },
    end: (bed, victim) => bed.signal(victim, 'CONT'),
  },

  restarts: {
    isAbrupt: false,
    async begin(bed, victim, resumeBuilds) {
      await bed.signal(victim, 'TERM')
      await sleep(STOP_DELAY_MS)
      await resumeBuilds()
      await bed.untilExited(victim)
      await bed.startNode(victim)
    },
  },
} satisfies Record<string, NodeFailure>
