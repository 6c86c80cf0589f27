import { getStatus, stopNode } from '../../../api-types/node.ts'
import { ok } from '../../../base/result.ts'
import { ownIdentity } from '../../../platform/agent/shutdown.process.ts'
import { type Route, route } from '../route.ts'

export type NodeRouteParts = {
  readonly version: string
  readonly isReady: () => boolean
  /** Ends this node and all that it runs, on behalf of a principal. */
  readonly requestStop: (by: string) => void
}

export function nodeRoutes({ version, isReady, requestStop }: NodeRouteParts): Route[] {
  return [
    route(getStatus, () => ok({ version, ready: isReady() })),

    route(stopNode, async ({ principal }) => {
      const process = await ownIdentity()
      // A stopping node finishes the requests in flight, this one included.
      requestStop(principal.name)
      return ok({ process })
    }),
  ]
}
