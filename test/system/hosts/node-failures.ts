/** The ways in which the nodes of a test bed fail during builds. */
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

/** Twice the balancer's connect timeout, as under a snapshot of all machines. */
const STALL_MS = 4_000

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

  'stalls together with all others': {
    isAbrupt: false,
    async begin(bed, _victim, resumeBuilds) {
      await Promise.all(NODES.map((name) => bed.signal(name, 'STOP')))
      await Promise.all([resumeBuilds(), sleep(STALL_MS)])
      await Promise.all(NODES.map((name) => bed.signal(name, 'CONT')))
    },
  },

  'is drained': {
    isAbrupt: false,
    async begin(bed, victim, resumeBuilds) {
      await Promise.all([
        bed.aether('cluster', 'drain', `node-${victim}`),
        sleep(STOP_DELAY_MS).then(resumeBuilds),
      ])
      await bed.untilExited(victim)
    },
    async end(bed, victim) {
      await bed.network.machine(victim).administer('mv data "$(mktemp -d -p .)"')
      await bed.join(victim)
    },
  },
} satisfies Record<string, NodeFailure>

export const TWO_ZONES = { a: 'east', b: 'east', c: 'west', d: 'east', e: 'west' }

/** A failure of a test bed with `TWO_ZONES`, whose victim is a zone. */
export const ZONE_LOSS: NodeFailure = {
  isAbrupt: false,
  async begin(bed, zone, resumeBuilds) {
    const victims = bed.nodes.filter((name) => TWO_ZONES[name] === zone)
    await Promise.all(victims.map((name) => bed.signal(name, 'KILL')))
    await resumeBuilds()
  },
}
