import { callMethod, openCallConnection } from '../../../api-types/calls.ts'
import type { PlatformCalls } from '../../../platform/calls/calls.driver.ts'
import {
  CALL_BYTES_MAX,
  type CallFailure,
  DEADLINE_HEADER,
  parseWaitMs,
  problemOf,
} from '../../../slice/calls/index.ts'
import { challengeOf } from '../../../slice/challenge.http.ts'
import { sendJsonText } from '../../http/json.ts'
import { RETRY_SOON } from '../../http/refusal.ts'
import { type ApiRefusal, notFound } from '../api-refusal.ts'
import { readBytes } from '../request.ts'
import { type Route, rawRoute } from '../route.ts'

/**
 * Returns the routes for method calls. `isInline` reports whether a service runs inside the node.
 * Only an inline service can check the caller's permissions, so all other services can be called
 * only by instances and administrators.
 */
export function callRoutes(calls: PlatformCalls, isInline: (service: string) => boolean): Route[] {
  return [
    rawRoute(callMethod, async ({ params: { method }, principal, exchange }) => {
      const slashAt = method.lastIndexOf('/')
      if (slashAt < 1) return NO_METHOD
      const mayCallAll = principal.instanceOf !== undefined || principal.may('administer')
      if (!mayCallAll && !isInline(method.slice(0, slashAt))) {
        return challengeOf(principal, { action: 'administer' })
      }
      const waitMs = parseWaitMs(exchange.request.headers[DEADLINE_HEADER.toLowerCase()])
      if (!waitMs.ok) return callRefusal(waitMs.error)
      const input = await readBytes(exchange, CALL_BYTES_MAX, tooLarge)
      if (!input.ok) return input.error
      const outcome = await calls.ask(principal, method, input.value, waitMs.value)
      if (!outcome.ok) return callRefusal(outcome.error)
      if (outcome.value.length === 0) exchange.response.writeHead(204).end()
      else sendJsonText(exchange.response, 200, outcome.value)
      return undefined
    }),

    rawRoute(openCallConnection, ({ principal, exchange: { request } }) => {
      if (!calls.isOpen) return NOT_OPEN
      if (request.headers.upgrade === undefined) return NO_UPGRADE
      calls.accept(request.socket, principal)
      return undefined
    }),
  ]
}

function callRefusal(failure: CallFailure): ApiRefusal {
  const problem = problemOf(failure)
  return problem.status === 503 ? { problem, headers: RETRY_SOON } : { problem }
}

function tooLarge(bytesMax: number): ApiRefusal {
  return callRefusal({ kind: 'refused-input', detail: `the input has more than ${bytesMax} bytes` })
}

const NO_METHOD = notFound(
  'Specify the service and the method: POST /api/v1/call/<service>/<method>.',
)

const NOT_OPEN = callRefusal({ kind: 'no-instance', detail: 'This node is starting or stopping.' })

const NO_UPGRADE: ApiRefusal = {
  problem: {
    status: 426,
    title: 'Upgrade required',
    detail: 'See docs/reference/details/slice-protocol.md for details.',
  },
}
