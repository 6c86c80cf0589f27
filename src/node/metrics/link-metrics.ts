import { Gauge, type Registry } from 'prom-client'
import type { Link } from '../../api-types/links.ts'

const LABELS = ['service', 'from', 'to', 'address'] as const

/**
 * Registers metrics for all links in the cluster status. Node-to-node links have an empty `service`
 * label.
 */
export function registerLinkMetrics(registry: Registry, links: () => readonly Link[]): void {
  new Gauge({
    name: 'aether_link_up',
    help:
      'Whether heartbeats from one member to another are acknowledged: 1 or 0. ' +
      'Absent if the connection has not been checked. ' +
      '`through` names the node that relays the traffic of a failing link.',
    labelNames: [...LABELS, 'through'],
    registers: [registry],
    collect() {
      this.reset()
      for (const link of links()) {
        const { state, through } = link
        if (state === 'unchecked') continue
        this.set({ ...labelsOf(link), ...(through && { through }) }, Number(state === 'up'))
      }
    },
  })
  new Gauge({
    name: 'aether_link_encrypted',
    help: 'Whether traffic from one member to another is encrypted: 1 or 0.',
    labelNames: LABELS,
    registers: [registry],
    collect() {
      this.reset()
      for (const link of links()) this.set(labelsOf(link), Number(link.isEncrypted))
    },
  })
}

function labelsOf({ service = '', from, to, address }: Link) {
  return { service, from, to, address }
}
