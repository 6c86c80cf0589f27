import type { ClusterStatus } from '../api-types/cluster.ts'

export const TWO_NODES = 'Two nodes tolerate no failure: if either stops, the other cannot write'

/** Returns a warning if a drain cannot finish now, or leaves a cluster that survives no failure. */
export function drainWarning({ members }: ClusterStatus, id: string): string | undefined {
  const others = members.filter((member) => member.id !== id)
  const isNewDrain = members.some((member) => member.id === id && !member.isDraining)
  if (!isNewDrain) return undefined
  const down = others.filter(({ state }) => state !== 'up')
  const staying = others.filter(({ isDraining }) => !isDraining)
  const parts: string[] = []
  if (down.length > 0) {
    const states = down.map((member) => `${member.id} is ${member.state}`).join(' and ')
    parts.push(
      `${states}, and the drain waits until all nodes are up or removed. Load balancers stop sending requests to ${id} immediately`,
    )
  }
  if (staying.length === 2) {
    parts.push(`${staying.map((member) => member.id).join(' and ')} will remain. ${TWO_NODES}`)
  }
  return parts.join('. ') || undefined
}
