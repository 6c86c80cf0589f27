import type { Log, Metrics } from 'aether/slice'
import type { NodeClient } from './node-client.http.ts'

/** The metrics of this instance, sent to the node for its `/metrics`. */
export class MetricReports implements Metrics {
  readonly #node: () => Promise<NodeClient>
  readonly #log: Log
  readonly #metrics = new Map<string, Metric>()
  #timer: NodeJS.Timeout | undefined

  constructor(node: () => Promise<NodeClient>, log: Log) {
    this.#node = node
    this.#log = log
  }

  counter: Metrics['counter'] = (name, help) => {
    const values = this.#valuesOf(name, help, 'counter')
    return (labels = {} as never, by = 1) => {
      const key = JSON.stringify(labels)
      values.set(key, (values.get(key) ?? 0) + by)
    }
  }

  gauge: Metrics['gauge'] = (name, help) => {
    const values = this.#valuesOf(name, help, 'gauge')
    return (value, labels = {} as never) => void values.set(JSON.stringify(labels), value)
  }

  #valuesOf(name: string, help: string, type: Metric['type']): Map<string, number> {
    const known = this.#metrics.get(name) ?? { help, type, values: new Map() }
    this.#metrics.set(name, known)
    // Also when nothing has changed: a restarted node knows nothing of them.
    this.#timer ??= setInterval(() => void this.#report(), PAUSE_MS).unref()
    return known.values
  }

  async #report(): Promise<void> {
    const metrics = [...this.#metrics].map(([name, { help, type, values }]) => ({
      name,
      help,
      type,
      values: [...values].map(([labels, value]) => ({ labels: JSON.parse(labels), value })),
    }))
    const path = `/api/v1/self/${process.env['PORT']}/metrics`
    const sent = { method: 'PUT', path, body: JSON.stringify(metrics) }
    // A node that is away gets them the next time.
    const answer = await (await this.#node()).ask(sent).catch(() => undefined)
    if (answer === undefined || answer.status === 204) return
    this.#log.warn({ answer: answer.body }, 'the node did not accept the metrics')
  }
}

type Metric = {
  readonly help: string
  readonly type: 'counter' | 'gauge'
  /** By their labels, as JSON. */
  readonly values: Map<string, number>
}

/** Prometheus usually asks every 15 s. */
const PAUSE_MS = 5_000
