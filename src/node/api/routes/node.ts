import type { MavenCentral } from '../../../api-types/node.ts'
import { getMavenCentral, getStatus, stopNode } from '../../../api-types/node.ts'
import { PREVIOUS_RELEASE } from '../../../base/previous-release.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import type { ClusterAdmin } from '../../../cluster/membership/index.ts'
import { ownIdentity } from '../../../platform/agent/shutdown.process.ts'
import { conflict } from '../api-refusal.ts'
import { isDirect } from '../direct-request.ts'
import { type Route, route } from '../route.ts'

export type NodeRouteParts = {
  readonly version: string
  readonly members: Pick<ClusterAdmin, 'status'>
  readonly isReady: () => boolean
  /** Stops this node and everything that it runs. `by` is the name of the requesting principal. */
  readonly requestStop: (by: string) => void
  readonly findCentral: () => Promise<MavenCentral | undefined>
}

export function nodeRoutes(parts: NodeRouteParts): Route[] {
  const { version, members, isReady, requestStop, findCentral } = parts
  return [
    route(getStatus, () => ok({ version, ready: isReady(), oldestClient: PREVIOUS_RELEASE })),

    route(getMavenCentral, async () => {
      const central = (await findCentral()) ?? {}
      const { username, password } = URL.parse(central.url ?? '') ?? {}
      // The URL comes from the Maven settings of the node's OS user. Never expose its credentials.
      return ok(username || password ? {} : central)
    }),

    route(stopNode, async ({ principal, query, exchange }) => {
      const { self, members: all } = members.status()
      const address = all.find(({ id }) => id === self)?.address ?? ''
      const hasPeers = all.length > 1
      if (query.node !== undefined && query.node !== self) {
        const detail = `The request reached ${self}, not ${query.node}. Nothing was stopped.`
        const next = `Pass the URL of ${query.node} with --server. ${STOP_LOCALLY}`
        return err(conflict('other-node', detail, next))
      }
      if (query.node === undefined && hasPeers && !isDirect(exchange.request, address)) {
        const detail = `Nothing was stopped, because no node was specified and this URL may lead to any node. The request reached ${self}.`
        const next = `To stop ${self}: aether stop --node ${shellWord(self)}. ${STOP_LOCALLY}`
        return err(conflict('node-not-named', detail, next))
      }
      const process = await ownIdentity()
      // A stopping node finishes its in-flight requests, so this response is still sent.
      requestStop(principal.name)
      return ok({ process, node: hasPeers ? self : undefined })
    }),
  ]
}

const STOP_LOCALLY = 'To stop a node from its own machine, run aether stop --config <file>.'
