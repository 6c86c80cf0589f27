import type { Log, Metrics } from 'aether/slice'
import type { NodeClient } from './node-client.http.ts'

/** Collects this instance's metrics and sends them to the node, which serves them at `/metrics`. */
export class MetricReports implements Metrics {
  readonly #loadClient: () => Promise<NodeClient>
  readonly #log: Log
  readonly #metrics = new Map<string, Metric>()
  #timer: NodeJS.Timeout | undefined

  constructor(loadClient: () => Promise<NodeClient>, log: Log) {
    this.#loadClient = loadClient
    this.#log = log
  }

  counter: Metrics['counter'] = (name, help) => {
    const values = this.#register(name, help, 'counter')
    return (labels = {} as never, amount = 1) => {
      const key = JSON.stringify(labels)
      values.set(key, (values.get(key) ?? 0) + amount)
    }
  }

  gauge: Metrics['gauge'] = (name, help) => {
    const values = this.#register(name, help, 'gauge')
    return (value, labels = {} as never) => {
      values.set(JSON.stringify(labels), value)
    }
  }

  /** Registers a metric unless it exists, and returns its values. The first call starts the reports. */
  #register(name: string, help: string, type: Metric['type']): Map<string, number> {
    const metric = this.#metrics.get(name) ?? { help, type, values: new Map() }
    this.#metrics.set(name, metric)
    // Unchanged values are sent too, since a node loses them when it restarts.
    this.#timer ??= setInterval(() => void this.#report(), REPORT_INTERVAL_MS).unref()
    return metric.values
  }

  async #report(): Promise<void> {
    const metrics = [...this.#metrics].map(([name, { help, type, values }]) => ({
      name,
      help,
      type,
      values: [...values].map(([labels, value]) => ({ labels: JSON.parse(labels), value })),
    }))
    const path = `/api/v1/self/${process.env['PORT']}/metrics`
    const request = { method: 'PUT', path, body: JSON.stringify(metrics) }
    const node = await this.#loadClient()
    // If the node is unreachable, the next report makes up for this one.
    const response = await node.ask(request).catch(() => undefined)
    if (response === undefined || response.status === 204) return
    this.#log.warn({ answer: response.body }, 'the node did not accept the metrics')
  }
}

type Metric = {
  readonly help: string
  readonly type: 'counter' | 'gauge'
  /** Values by their JSON-encoded labels. */
  readonly values: Map<string, number>
}

/** Report interval. Prometheus usually scrapes every 15 s. */
const REPORT_INTERVAL_MS = 5_000
