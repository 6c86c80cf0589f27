import { showBytes } from '../../../base/quantity.ts'
import { ok } from '../../../base/result.ts'
import type { Outcome, Session } from '../../client/session.ts'
import { plain } from '../../output/plain.ts'
import { plainTable } from '../../output/table.ts'

type Cache = {
  readonly name: string
  readonly entries: number
  readonly sizeBytes: number
  readonly hits: number
  readonly misses: number
  readonly evictions: number
  readonly expirations: number
  readonly settings: Readonly<Record<string, unknown>>
}

const CACHES = '/api/v1/caches'

/** `aether cache list` */
export async function cacheList({ server }: Session): Outcome {
  const listed = await server.askFor('GET', CACHES, isList)
  if (!listed.ok) return listed
  const rows = listed.value.caches.map((cache) => [
    cache.name,
    `${cache.entries}`,
    showBytes(cache.sizeBytes),
    hitRatio(cache),
  ])
  const { usedBytes, bytesMax } = listed.value.memory
  const memory = `The caches on this node take ${showBytes(usedBytes)} of ${showBytes(bytesMax)}.`
  const none = 'No cache is in use yet.'
  const table = plainTable(['cache', 'entries', 'memory', 'hits'], rows)
  return ok({ data: listed.value, text: `${rows.length === 0 ? none : table}\n${memory}` })
}

/** `aether cache stats prices` */
export async function cacheStats(name: string, { server }: Session): Outcome {
  const found = await server.askFor('GET', pathOf(name), isCache)
  if (!found.ok) return found
  const { settings, sizeBytes, ...counts } = found.value
  const lines = [
    ...Object.entries(counts).map(([fact, value]) => [fact, `${value}`]),
    ['memory', showBytes(sizeBytes)],
    ['hit ratio', hitRatio(found.value)],
    ...Object.entries(settings).map(([setting, value]) => [setting, `${value}`]),
  ]
  const text = lines.map(([fact = '', value = '']) => `${fact.padEnd(14)}${plain(value)}`)
  return ok({ data: found.value, text: text.join('\n') })
}

/** `aether cache clear prices` */
export async function cacheClear(name: string, { server }: Session): Outcome {
  const cleared = await server.askFor('DELETE', pathOf(name), isCleared)
  if (!cleared.ok) return cleared
  const { cleared: count, name: whole } = cleared.value
  return ok({
    data: cleared.value,
    text: `Removed ${count} ${count === 1 ? 'entry' : 'entries'} of ${whole}.`,
  })
}

function pathOf(name: string): string {
  return `${CACHES}/${encodeURIComponent(name)}`
}

function hitRatio({ hits, misses }: Cache): string {
  return hits + misses === 0 ? '-' : `${((100 * hits) / (hits + misses)).toFixed(1)} %`
}

function isCache(value: unknown): value is Cache {
  return typeof value === 'object' && value !== null && 'entries' in value
}

type List = {
  readonly caches: readonly Cache[]
  readonly memory: { readonly usedBytes: number; readonly bytesMax: number }
}

function isList(value: unknown): value is List {
  return typeof value === 'object' && value !== null && 'caches' in value
}

function isCleared(value: unknown): value is { readonly name: string; readonly cleared: number } {
  return typeof value === 'object' && value !== null && 'cleared' in value
}
