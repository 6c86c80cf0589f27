import type { NodeId } from '../base/ids.ts'
import type { ClusterAdmin } from '../cluster/membership/index.ts'
import type { PlatformPeers } from './state/peers.driver.ts'

export type RemoteReportsOptions = {
  readonly members: Pick<ClusterAdmin, 'status'>
  readonly peers: PlatformPeers
  readonly isKnownByAll: (feature: 'instances') => boolean
  /** The status of the upstreams on this node; undefined while its repository does not run. */
  readonly remotes: () => Promise<unknown>
}

/** Each node's status of the upstreams: each asks them, and is refused by them, on its own. */
export type RemoteReports = {
  readonly told: readonly { readonly node: NodeId; readonly remotes: unknown }[]
  /** Nodes that are down, do not answer in time, or do not know the question. */
  readonly silent: readonly NodeId[]
}

/**
 * Asks all nodes at the same time; takes as long as the slowest, at most the time limit of a
 * question.
 */
export async function remoteReports(options: RemoteReportsOptions): Promise<RemoteReports> {
  const { members, peers, isKnownByAll, remotes } = options
  const { self, members: all } = members.status()
  const others = all.filter(({ id }) => id !== self)
  const asked = others.map(async ({ id, state }) => {
    if (state !== 'up' || !isKnownByAll('instances')) return { node: id, remotes: null }
    const answer = await peers.ask<unknown>(id, { kind: 'remotes' })
    return { node: id, remotes: answer.ok ? answer.value : null }
  })
  const own = remotes().then((told) => ({ node: self, remotes: told ?? null }))
  const answers = await Promise.all([own, ...asked])
  return {
    told: answers.filter((each) => each.remotes !== null),
    silent: answers.flatMap((each) => (each.remotes === null ? each.node : [])),
  }
}
