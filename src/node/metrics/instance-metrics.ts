import { Counter, Gauge, type Registry } from 'prom-client'

type InstanceStats = {
  readonly id: string
  readonly blueprint: string
  readonly slice: string
  readonly state: string
  readonly restarts: number
  readonly memoryBytes: number
  readonly cpuMs: number
}

/** Registers the metrics of the instances on this node. */
export function registerInstanceMetrics(
  registry: Registry,
  instances: () => readonly InstanceStats[],
): void {
  for (const { name, help, isTotal, measure } of METRICS) {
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

type MetricDefinition = {
  readonly name: string
  readonly help: string
  /** Whether the value is cumulative. If so, it is also exported as the counter `<name>_total`. */
  readonly isTotal?: true
  readonly measure: (instance: InstanceStats) => number
}

const METRICS: readonly MetricDefinition[] = [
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
