import type { NodeId } from '../base/ids.ts'
import { type CacheMember, type CachePlacement, REPLICAS_MAX } from '../cache/index.ts'
import { plan } from '../cluster/partition/index.ts'

export type LiveCaches = CacheMember & {
  readonly zone: string | undefined
  readonly canColocate?: true | undefined
}

/**
 * The next table, for the processes that live now; undefined while the current one is right. Who holds a cache goes on to hold it, and the
 * longest lead: newcomers have nothing yet. When all are complete, the caches go to where the planner wants them.
 */
export function nextCachePlacement(
  current: CachePlacement | undefined,
  live: readonly LiveCaches[],
  isSettled: boolean,
): CachePlacement | undefined {
  if (live.length === 0) return undefined
  const colocatesDatabases = live.every(({ canColocate }) => canColocate) || undefined
  const isSwitching = current !== undefined && current.colocatesDatabases !== colocatesDatabases
  const next = nextRows(current, live, isSettled)
  if (next !== undefined) return { ...next, colocatesDatabases }
  return isSwitching ? { ...current, epoch: current.epoch + 1, colocatesDatabases } : undefined
}

function nextRows(
  current: CachePlacement | undefined,
  live: readonly LiveCaches[],
  isSettled: boolean,
): CachePlacement | undefined {
  const members = live.map(({ node, boot }) => ({ node, boot }))
  const isSame = current !== undefined && keysOf(current.members).join() === keysOf(members).join()
  if (isSame && (current.target === undefined || !isSettled)) return undefined
  const epoch = (current?.epoch ?? 0) + 1
  if (isSame) return { epoch, members, rows: current.target as readonly string[] }
  const planned = plannedRows(live)
  if (current === undefined) return { epoch, members, rows: planned }
  const places = new Map(keysOf(members).map((key, at) => [key, at.toString(36)]))
  const letters = keysOf(current.members).map((key) => places.get(key) ?? '')
  const rows = planned.map((row, at) => {
    const kept = [...(current.rows[at] ?? '')].map((letter) => letters[Number.parseInt(letter, 36)])
    return [...new Set([...kept, ...row])].join('').slice(0, row.length)
  })
  const target = rows.join() === planned.join() ? undefined : planned
  return { epoch, members, rows, target }
}

/**
 * Whether all processes are new, and some nodes have none yet: who comes first may lack what others have in their files, and would begin
 * without it.
 */
export function isReturning(
  current: CachePlacement | undefined,
  live: readonly LiveCaches[],
): boolean {
  const isThere = new Set(live.map(({ node }) => node))
  const members = current?.members ?? []
  const goesOn = keysOf(members).some((key) => keysOf(live).includes(key))
  return live.length > 0 && !goesOn && members.some(({ node }) => !isThere.has(node))
}

/** As the planner of the replicated map has them, and a second replica in another zone if there is one. */
function plannedRows(live: readonly LiveCaches[]): readonly string[] {
  const zones = new Map(live.map(({ node, zone }) => [node, zone ?? `/${node}`]))
  const places = new Map(live.map(({ node }, at) => [node, at.toString(36)]))
  const members = live.map(({ node, zone }) => ({ id: node as NodeId, zone }))
  const factor = Math.min(live.length, REPLICAS_MAX)
  return plan({ members, factor }).map((row) => {
    const [first, ...others] = row
    const zone = zones.get(first ?? '')
    const elsewhere = others.filter((node) => zones.get(node) !== zone)
    return [...new Set([first, ...elsewhere, ...others])]
      .map((node) => places.get(node ?? ''))
      .join('')
  })
}

function keysOf(members: readonly CacheMember[]): readonly string[] {
  return members.map(({ node, boot }) => `${node} ${boot}`)
}
