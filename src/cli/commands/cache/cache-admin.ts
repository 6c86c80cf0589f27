import { type CacheSummary, clearCache, getCache, listCaches } from '../../../api-types/caches.ts'
import type { Infer } from '../../../api-types/endpoint.ts'
import { RESOURCE_NAME } from '../../../base/names.ts'
import { showBytes, showPercent } from '../../../base/quantity.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import { plain } from '../../../client/plain.ts'
import { plainTable } from '../../output/table.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

const CACHING = 'caching'

/** Width of the label column of `aether cache stats`. */
const LABEL_WIDTH = 14

/** The same threshold as that of the alert `AetherCacheFillingUp`. */
const FILL_WARNING_RATIO = 0.8

/** Runs `aether cache list`. Exits with 1 if the caches of some nodes could not be listed. */
export async function cacheList(session: Session): CommandOutcome {
  const listed = await callAdmin(session, CACHING, listCaches, {})
  if (!listed.ok) return listed
  const rows = listed.value.caches.map((cache) => [
    cache.name,
    `${cache.entries}`,
    showBytes(cache.sizeBytes),
    hitRatio(cache),
  ])
  const { usedBytes, bytesMax } = listed.value.memory
  const memory = `The caches on this node use ${showBytes(usedBytes)} of ${showBytes(bytesMax)}.`
  const { silent: unresponsiveNodes = [] } = listed.value
  const lines = rows.length === 0 ? [] : [plainTable(['cache', 'entries', 'memory', 'hits'], rows)]
  if (unresponsiveNodes.length > 0) {
    const nodes = plain(unresponsiveNodes.join(', '))
    lines.push(
      `The caches on ${nodes} did not respond, and are not listed. See: aether cluster status`,
    )
  } else if (rows.length === 0) {
    lines.push('No caches are in use yet.')
  }
  for (const { name, fillRatio } of listed.value.caches) {
    if (fillRatio < FILL_WARNING_RATIO) continue
    lines.push(`${plain(name)} is ${showPercent(fillRatio)} full, and refuses writes at 100%.`)
  }
  const exitCode = unresponsiveNodes.length > 0 ? 1 : 0
  return ok({ data: listed.value, text: [...lines, memory].join('\n'), exitCode })
}

/** Runs `aether cache stats`. */
export async function cacheStats(name: string, session: Session): CommandOutcome {
  const found = await callAdmin(session, CACHING, getCache, { name })
  if (!found.ok) return found
  const { settings, sizeBytes, fillRatio, ...counts } = found.value
  const rows = [
    ...Object.entries(counts).map(([label, value]) => [label, `${value}`]),
    ['memory', showBytes(sizeBytes)],
    ...(fillRatio ? [['full', showPercent(fillRatio)]] : []),
    ['hit ratio', hitRatio(found.value)],
    ...Object.entries(settings).map(([setting, value]) => [setting, `${value}`]),
  ]
  const lines = rows.map(([label = '', value = '']) => label.padEnd(LABEL_WIDTH) + plain(value))
  return ok({ data: found.value, text: lines.join('\n') })
}

/** Runs `aether cache clear`. */
export async function cacheClear(name: string, session: Session): CommandOutcome {
  const cleared = await callAdmin(session, CACHING, clearCache, { name })
  if (!cleared.ok) {
    if (cleared.error.statusCode !== 404 || !RESOURCE_NAME.test(name)) return cleared
    const hint = `  This command is for the caches of applications. For a proxy repository: aether repo reset ${shellWord(name)}`
    return err({ ...cleared.error, lines: [hint] })
  }
  const { cleared: count, name: fullName } = cleared.value
  return ok({
    data: cleared.value,
    text: `Removed ${showCount(count, 'entry', 'entries')} from ${fullName}.`,
  })
}

function hitRatio({ hits, misses }: Infer<typeof CacheSummary>): string {
  return hits + misses === 0 ? '-' : showPercent(hits / (hits + misses))
}
