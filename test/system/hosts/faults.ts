/** What ordinary networks do to the hosts of a test bed. */
import { NODES, PORTS } from './bed.ts'
import type { Network } from './network.ts'

export type Fault = {
  /** The cluster has to get over it by itself, so its minute begins with the fault. */
  readonly staysForGood?: true
  /** Traffic goes through the third host, so requests succeed while it lasts. */
  readonly isBypassed?: true
  begin(network: Network, victim: string): Promise<void>
  end(network: Network, victim: string): Promise<void>
}

const stopDropping: Fault['end'] = (network, victim) => network.stopDropping(victim)

export const FAULTS = {
  'silent-drops': {
    begin: (network, victim) => network.drop(victim, ['meta l4proto tcp']),
    end: stopDropping,
  },

  /** Only the nodes still reach each other, and their services do not. */
  'closed-service-ports': {
    begin(network, victim) {
      const others = NODES.map((name) => network.machine(name).address).join(', ')
      const nodePorts = `{ ${PORTS.node}, ${PORTS.node + 10} }`
      const match = `ip saddr { ${others} } tcp dport != ${nodePorts} tcp sport != ${nodePorts}`
      return network.drop(victim, [match])
    },
    end: stopDropping,
  },

  'forgotten-connections': {
    staysForGood: true,
    begin: (network, victim) => network.forgetConnections(victim),
    end: stopDropping,
  },

  'cut-link': {
    isBypassed: true,
    begin: (network, victim) => network.isolate([victim, neighbourOf(victim)], true),
    end: (network, victim) => network.isolate([victim, neighbourOf(victim)], false),
  },

  /** As with a wrong MTU on the way. */
  'lost-large-packets': {
    begin: (network, victim) => network.drop(victim, ['meta length > 1200']),
    end: stopDropping,
  },

  /** HAProxy keeps the first address, so the host returns to that. */
  'changed-address': {
    staysForGood: true,
    begin: (network, victim) => network.changeAddress(victim),
    end: (network, victim) => network.changeAddress(victim),
  },
} satisfies Record<string, Fault>

export type FaultKind = keyof typeof FAULTS

function neighbourOf(name: string): string {
  return NODES[(NODES.indexOf(name) + 1) % NODES.length]!
}
