import { Gauge, type Registry } from 'prom-client'
import type { ServiceServing } from '../../platform/services/services.driver.ts'

/** Registers the cluster-wide service availability metric, taken from the cluster status. */
export function registerServiceMetrics(
  registry: Registry,
  serving: () => readonly ServiceServing[],
): void {
  new Gauge({
    name: 'aether_service_up',
    help: 'Whether a required service is available on the member: 1 or 0.',
    labelNames: ['service', 'member'],
    registers: [registry],
    collect() {
      this.reset()
      for (const { service, serving: members, outages } of serving()) {
        for (const member of members) this.set({ service, member }, 1)
        for (const { node } of outages) this.set({ service, member: node }, 0)
      }
    },
  })
}
