import { callBody } from '../../calls/body.http.ts'
import {
  CALL_BYTES_MAX,
  type CallFailure,
  DEADLINE_HEADER,
  problemOf,
  waitMsOf,
} from '../../calls/index.ts'
import type { PlatformCalls } from '../../platform/calls/calls.driver.ts'
import { challengeOf } from '../../slice/challenge.http.ts'
import type { Exchange } from '../../slice/index.ts'
import { RETRY_SOON } from '../http/refusal.ts'
import { announcesMore } from '../http/request-body.ts'
import { type ApiRefusal, methodNotAllowed } from './api-refusal.ts'
import { decodedKey } from './client-write.ts'

/**
 * Calls of slices: `POST /api/v1/call/<service>/<method>` for every language, with the blueprint in front of the service if need be;
 * and connections of instances that make many.
 */
export async function serveCall(
  exchange: Exchange,
  path: string,
  calls: PlatformCalls,
): Promise<ApiRefusal | undefined> {
  const { principal, request, response } = exchange
  const isKnown = principal.instanceOf !== undefined || principal.may('administer')
  if (path === '') {
    if (!isKnown) return challengeOf(principal)
    if (!calls.isOpen)
      return refused({ kind: 'no-instance', detail: 'This node is starting or stopping.' })
    if (request.headers.upgrade === undefined) return NO_FRAMES
    calls.accept(request.socket, principal)
    return undefined
  }
  if (request.method !== 'POST') return methodNotAllowed('POST')
  const name = decodedKey(path.slice(1))
  if (!name.ok) return name.error
  const cut = name.value.lastIndexOf('/')
  const service = name.value.slice(0, cut)
  if (cut < 1) return NO_METHOD
  // What runs inside the node knows the rights of each of its methods.
  if (!isKnown && service !== 'artifact-repo') return challengeOf(principal)
  const tooLarge = { kind: 'refused-input', detail: TOO_LARGE } as const
  if (announcesMore(request, CALL_BYTES_MAX)) return refused(tooLarge)
  const waitMs = waitMsOf(request.headers[DEADLINE_HEADER.toLowerCase()])
  if (!waitMs.ok) return refused(waitMs.error)
  exchange.acceptBody()
  const body = await callBody(request).catch(() => 'cut' as const)
  if (body === 'cut') return undefined
  if (body === undefined) return refused(tooLarge)
  const outcome = await calls.ask(principal, name.value, body, waitMs.value)
  if (!outcome.ok) return refused(outcome.error)
  if (outcome.value.length === 0) {
    response.writeHead(204).end()
    return undefined
  }
  response.writeHead(200, {
    'Content-Type': 'application/json',
    'Content-Length': Buffer.byteLength(outcome.value),
  })
  response.end(outcome.value)
  return undefined
}

function refused(failure: CallFailure): ApiRefusal {
  const problem = problemOf(failure)
  return problem.status === 503 ? { problem, headers: RETRY_SOON } : { problem }
}

const TOO_LARGE = `the input has more than ${CALL_BYTES_MAX} bytes`

const NO_METHOD: ApiRefusal = {
  problem: {
    status: 404,
    title: 'Not found',
    detail: 'Name the service and the method: POST /api/v1/call/<service>/<method>.',
  },
}

const NO_FRAMES: ApiRefusal = {
  problem: { status: 426, title: 'Upgrade required', detail: 'docs/slice-protocol.md has more.' },
}
