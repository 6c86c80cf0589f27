import type { NodeId } from '../base/ids.ts'
import type { ClusterAdmin } from '../cluster/membership/index.ts'
import type { NodeTopic, PlatformPeers } from './state/peers.driver.ts'

export type AskAllOptions = {
  readonly members: Pick<ClusterAdmin, 'status'>
  readonly peers: PlatformPeers
  /** Whether all nodes know the request. */
  readonly isKnown: boolean
  /** This node's answer; undefined while it has none. */
  readonly answer: (topic: NodeTopic) => Promise<unknown>
}

export type NodeAnswers<Answer> = {
  readonly told: readonly { readonly node: NodeId; readonly answer: Answer }[]
  /** Nodes that are down, do not answer in time, or do not know the request. */
  readonly silent: readonly NodeId[]
}

/**
 * Asks all nodes at the same time, this one first; takes as long as the slowest, at most the time
 * limit of a request.
 */
export async function askAll<Answer>(
  topic: NodeTopic,
  { members, peers, isKnown, answer }: AskAllOptions,
): Promise<NodeAnswers<Answer>> {
  const { self, members: all } = members.status()
  const others = all.filter(({ id }) => id !== self)
  const asked = others.map(async ({ id, state }) => {
    if (state !== 'up' || !isKnown) return { node: id, answer: null }
    const told = await peers.ask<Answer | null>(id, { kind: topic })
    return { node: id, answer: told.ok ? told.value : null }
  })
  const own = answer(topic).then((told) => ({
    node: self,
    answer: (told ?? null) as Answer | null,
  }))
  const answers = await Promise.all([own, ...asked])
  return {
    told: answers.flatMap(({ node, answer }) => (answer === null ? [] : { node, answer })),
    silent: answers.flatMap(({ node, answer }) => (answer === null ? node : [])),
  }
}
