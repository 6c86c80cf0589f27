import * as z from 'zod'

const NAME = /^[a-zA-Z_:][\w:]*$/
const LABEL = /^[a-zA-Z_]\w*$/

/** Prefixes of the node's own metrics. */
const OWN = /^(aether|nodejs|process)_/

/** The time series of one instance; Prometheus keeps each for months. */
const SERIES_MAX = 1_000

/** What an instance sends: all its metrics with their current values. */
export const ReportedMetrics = z
  .array(
    z.strictObject({
      name: z
        .string()
        .regex(NAME)
        .refine((name) => !OWN.test(name), 'is reserved for node metrics'),
      help: z.string().max(500).default(''),
      type: z.enum(['counter', 'gauge']),
      values: z.array(
        z.strictObject({
          labels: z.record(z.string().regex(LABEL), z.string().max(200)).default({}),
          value: z.number(),
        }),
      ),
    }),
  )
  .refine(
    (metrics) => metrics.reduce((sum, { values }) => sum + values.length, 0) <= SERIES_MAX,
    `has more than ${SERIES_MAX} values`,
  )

type Reported = z.infer<typeof ReportedMetrics>

type Instance = { readonly id: string; readonly blueprint: string; readonly slice: string }

/** The metrics of slices on this node, as their instances have reported them last. */
export class SliceMetrics {
  readonly #reports = new Map<string, Reported>()
  readonly #running: () => readonly Instance[]

  constructor(running: () => readonly Instance[]) {
    this.#running = running
  }

  report(instance: string, metrics: Reported): void {
    this.#reports.set(instance, metrics)
  }

  /**
   * The Prometheus text format. Of a name that several slices use in different ways, the first one
   * is shown.
   */
  text(): string {
    const running = this.#running()
    const ids = new Set(running.map(({ id }) => id))
    for (const id of this.#reports.keys()) if (!ids.has(id)) this.#reports.delete(id)
    const byName = new Map<string, { readonly type: string; readonly lines: string[] }>()
    for (const { id, blueprint, slice } of running) {
      for (const { name, help, type, values } of this.#reports.get(id) ?? []) {
        const head = [`# HELP ${name} ${escaped(help)}`, `# TYPE ${name} ${type}`]
        const known = byName.get(name) ?? { type, lines: head }
        byName.set(name, known)
        if (known.type !== type) continue
        for (const { labels, value } of values) {
          const all = { ...labels, instance: id, blueprint, slice }
          const text = Object.entries(all).map(([label, of]) => `${label}="${escaped(of)}"`)
          known.lines.push(`${name}{${text.join()}} ${value}`)
        }
      }
    }
    return [...byName.values()].flatMap(({ lines }) => lines.map((line) => `${line}\n`)).join('')
  }
}

function escaped(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n').replaceAll('"', '\\"')
}
