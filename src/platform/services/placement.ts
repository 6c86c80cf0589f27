/**
 * Computes which processes of a service hold which rows of its placement. A row has one base-36
 * digit per holder, which is an index into the placement's `members`.
 */
import type { NodeId } from '../../base/ids.ts'
import { plan } from '../../cluster/partition/index.ts'
import { HOLDERS_MAX, type PlacedProcess, type Placement } from '../../slice/service/index.ts'

export type LiveProcess = PlacedProcess & {
  readonly zone: string | undefined
  readonly features?: readonly string[] | undefined
}

/**
 * Returns the next placement for the live processes, or undefined if the current placement is still
 * right. Holders keep their rows at first, since new processes have no data yet. The rows move to
 * their planned holders once `isSettled`, which means that all processes have caught up with the
 * current placement.
 */
export function nextPlacement(
  current: Placement | undefined,
  live: readonly LiveProcess[],
  isSettled: boolean,
): Placement | undefined {
  if (live.length === 0) return undefined
  const features = (live[0]?.features ?? [])
    .filter((feature) => live.every((it) => it.features?.includes(feature)))
    .sort()
  const next = nextRows(current, live, isSettled)
  if (next !== undefined) return { ...next, features }
  if (current === undefined) return undefined
  const hasSameFeatures = (current.features ?? []).join() === features.join()
  if (hasSameFeatures) return undefined
  return { ...current, epoch: current.epoch + 1, features }
}

function nextRows(
  current: Placement | undefined,
  live: readonly LiveProcess[],
  isSettled: boolean,
): Placement | undefined {
  const members = live.map(({ node, boot, isDraining }) => ({ node, boot, isDraining }))
  const hasSameMembers = current !== undefined && summaryOf(current.members) === summaryOf(members)
  const epoch = (current?.epoch ?? 0) + 1
  if (hasSameMembers) {
    const { target } = current
    return target !== undefined && isSettled ? { epoch, members, rows: target } : undefined
  }
  const planned = plannedRows(live)
  if (current === undefined) return { epoch, members, rows: planned }
  const digitsByKey = new Map(keysOf(members).map((key, index) => [key, toDigit(index)]))
  // The new digit of each current member, or '' if its process is gone.
  const newDigits = keysOf(current.members).map((key) => digitsByKey.get(key) ?? '')
  const holderCount = Math.min(live.length, HOLDERS_MAX)
  const rows = planned.map((plannedRow, index) => {
    const currentRow = current.rows[index] ?? ''
    const survivors = [...currentRow].map((digit) => newDigits[fromDigit(digit)])
    const holders = new Set([...survivors, ...plannedRow])
    return [...holders].join('').slice(0, holderCount)
  })
  const target = rows.join() === planned.join() ? undefined : planned
  return { epoch, members, rows, target }
}

/**
 * Reports whether all processes have restarted, and some nodes are not back yet. The first process
 * to return would start without the data that the others have on disk.
 */
export function isRecoveringFromFullRestart(
  current: Placement | undefined,
  live: readonly LiveProcess[],
): boolean {
  const liveNodes = new Set(live.map(({ node }) => node))
  const members = current?.members ?? []
  const hasSurvivor = keysOf(members).some((key) => keysOf(live).includes(key))
  return live.length > 0 && !hasSurvivor && members.some(({ node }) => !liveNodes.has(node))
}

/** Reports whether the process on `node` holds any row. */
export function holdsRows({ members, rows }: Placement, node: string): boolean {
  const index = members.findIndex((it) => it.node === node)
  return index >= 0 && rows.some((row) => row.includes(toDigit(index)))
}

/**
 * Plans the rows with the replicated map's planner, and puts the second holder in another zone if
 * possible. The digits are indexes into `live`.
 */
function plannedRows(live: readonly LiveProcess[]): readonly string[] {
  // A node without a zone counts as a zone of its own.
  const zones = new Map(live.map(({ node, zone }) => [node, zone ?? `/${node}`]))
  const digits = new Map(live.map(({ node }, index) => [node, toDigit(index)]))
  const staying = live.filter(({ isDraining }) => !isDraining)
  const holders = staying.length > 0 ? staying : live
  const members = holders.map(({ node, zone }) => ({ id: node as NodeId, zone }))
  const factor = Math.min(members.length, HOLDERS_MAX)
  return plan({ members, factor }).map((row) => {
    const [first, ...others] = row
    const zone = zones.get(first ?? '')
    const elsewhere = others.filter((node) => zones.get(node) !== zone)
    return [...new Set([first, ...elsewhere, ...others])]
      .map((node) => digits.get(node ?? ''))
      .join('')
  })
}

const RADIX = 36

function toDigit(memberIndex: number): string {
  return memberIndex.toString(RADIX)
}

function fromDigit(digit: string): number {
  return Number.parseInt(digit, RADIX)
}

function keysOf(members: readonly PlacedProcess[]): readonly string[] {
  return members.map(({ node, boot }) => `${node} ${boot}`)
}

function summaryOf(members: readonly PlacedProcess[]): string {
  return members.map(({ node, boot, isDraining = false }) => `${node} ${boot} ${isDraining}`).join()
}
