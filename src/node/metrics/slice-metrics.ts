import * as z from 'zod'

const NAME = /^[a-zA-Z_:][\w:]*$/
const LABEL = /^[a-zA-Z_]\w*$/

/** Prefixes of the node's own metrics. */
const RESERVED_PREFIX = /^(aether|nodejs|process)_/

/** Maximum number of time series per instance. Prometheus keeps each series for months. */
const SERIES_MAX = 1_000

/** An instance's report: all its metrics with their current values. */
export const ReportedMetrics = z
  .array(
    z.strictObject({
      name: z
        .string()
        .regex(NAME)
        .refine((name) => !RESERVED_PREFIX.test(name), 'is reserved for node metrics'),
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

type MetricsReport = z.infer<typeof ReportedMetrics>

type Instance = { readonly id: string; readonly blueprint: string; readonly slice: string }

/** The latest metrics reported by the slice instances on this node. */
export class SliceMetrics {
  readonly #reports = new Map<string, MetricsReport>()
  readonly #runningInstances: () => readonly Instance[]

  constructor(running: () => readonly Instance[]) {
    this.#runningInstances = running
  }

  report(instance: string, metrics: MetricsReport): void {
    this.#reports.set(instance, metrics)
  }

  /**
   * Returns the metrics in the Prometheus text format. If slices use the same name with different
   * types, only the first type is included.
   */
  text(): string {
    const running = this.#runningInstances()
    const ids = new Set(running.map(({ id }) => id))
    for (const id of this.#reports.keys()) if (!ids.has(id)) this.#reports.delete(id)
    const byName = new Map<string, { readonly type: string; readonly lines: string[] }>()
    for (const { id, blueprint, slice } of running) {
      for (const { name, help, type, values } of this.#reports.get(id) ?? []) {
        const header = [`# HELP ${name} ${escapeHelp(help)}`, `# TYPE ${name} ${type}`]
        const family = byName.get(name) ?? { type, lines: header }
        byName.set(name, family)
        if (family.type !== type) continue
        for (const { labels, value } of values) {
          const allLabels = { ...labels, instance: id, blueprint, slice }
          family.lines.push(`${name}{${formatLabels(allLabels)}} ${value}`)
        }
      }
    }
    return [...byName.values()].flatMap(({ lines }) => lines.map((line) => `${line}\n`)).join('')
  }
}

/** Escapes a help text. The text format allows no escapes there except `\\` and `\n`. */
function escapeHelp(text: string): string {
  return text.replaceAll('\\', '\\\\').replaceAll('\n', '\\n')
}

function formatLabels(labels: Readonly<Record<string, string>>): string {
  return Object.entries(labels)
    .map(([name, value]) => `${name}="${escapeLabelValue(value)}"`)
    .join(',')
}

function escapeLabelValue(text: string): string {
  return escapeHelp(text).replaceAll('"', '\\"')
}
