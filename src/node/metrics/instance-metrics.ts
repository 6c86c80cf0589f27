import { Counter, Gauge, type Registry } from 'prom-client'

type Measured = {
  readonly id: string
  readonly blueprint: string
  readonly slice: string
  readonly state: string
  readonly restarts: number
  readonly memoryBytes: number
  readonly cpuMs: number
}

/** Metrics of the instances on this node. */
export function showInstances(registry: Registry, instances: () => readonly Measured[]): void {
  for (const { name, help, isTotal, measure } of SHOWN) {
    const shared = {
      help,
      labelNames: ['instance', 'blueprint', 'slice'],
      registers: [registry],
      collect(this: Gauge | Counter) {
        this.reset()
        for (const it of instances()) {
          this.inc({ instance: it.id, blueprint: it.blueprint, slice: it.slice }, measure(it))
        }
      },
    }
    new Gauge({ ...shared, name: `aether_instance_${name}` })
    if (isTotal) new Counter({ ...shared, name: `aether_instance_${name}_total` })
  }
}

type Shown = {
  readonly name: string
  readonly help: string
  /** The value only grows, and is shown as the counter `<name>_total` too. */
  readonly isTotal?: true
  readonly measure: (instance: Measured) => number
}

const SHOWN: readonly Shown[] = [
  {
    name: 'healthy',
    help: 'Whether an instance on this node can accept requests: 1 or 0.',
    measure: ({ state }) => (state === 'healthy' ? 1 : 0),
  },
  {
    name: 'memory_bytes',
    help: 'Memory used by an instance on this node, including its child processes.',
    measure: ({ memoryBytes }) => memoryBytes,
  },
  {
    name: 'cpu_seconds',
    help: 'CPU time used by an instance on this node since its last start.',
    isTotal: true,
    measure: ({ cpuMs }) => cpuMs / 1_000,
  },
  {
    name: 'restarts',
    help: 'Number of times an instance on this node exited on its own and was restarted.',
    isTotal: true,
    measure: ({ restarts }) => restarts,
  },
]
