import type { NodeId } from '../base/ids.ts'
import type { ClusterAdmin } from '../cluster/membership/index.ts'
import type { PeerRequest, PlatformPeers } from './state/peers.driver.ts'

export type AskAllOptions = {
  readonly members: Pick<ClusterAdmin, 'status'>
  readonly peers: PlatformPeers
  /** Returns this node's response, or undefined if it has none yet. */
  readonly answer: () => Promise<unknown>
}

export type NodeAnswers<Answer> = {
  readonly responses: readonly { readonly node: NodeId; readonly answer: Answer }[]
  /**
   * Nodes that are down, did not respond in time, have no response yet, or were not queried because
   * `isKnown` is false.
   */
  readonly silent: readonly NodeId[]
}

/**
 * Queries all nodes concurrently, and lists this node's response first. Waits for the slowest node,
 * up to the request timeout.
 */
export async function askAll<Answer>(
  request: PeerRequest,
  { members, peers, answer }: AskAllOptions,
): Promise<NodeAnswers<Answer>> {
  const { self, members: all } = members.status()
  const others = all.filter(({ id }) => id !== self)
  const remote = others.map(async ({ id, state }) => {
    if (state !== 'up') return { node: id, answer: null }
    const result = await peers.ask<Answer | null>(id, request)
    return { node: id, answer: result.ok ? result.value : null }
  })
  const local = answer().then((value) => ({
    node: self,
    answer: (value ?? null) as Answer | null,
  }))
  const answers = await Promise.all([local, ...remote])
  return {
    responses: answers.flatMap(({ node, answer }) => (answer === null ? [] : { node, answer })),
    silent: answers.filter(({ answer }) => answer === null).map(({ node }) => node),
  }
}
