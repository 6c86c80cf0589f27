import { ownIdentity } from '../../platform/agent/shutdown.process.ts'
import { challengeOf } from '../../slice/challenge.http.ts'
import type { Exchange } from '../../slice/index.ts'
import { sendJson } from '../http/json.ts'
import { type ApiRefusal, methodNotAllowed } from './api-refusal.ts'

/**
 * `POST /api/v1/stop`: ends this node and all that it runs. The answer names the process, so that
 * a client on the same machine can wait for its end.
 */
export async function serveStop(
  { request, response, principal }: Exchange,
  requestStop: (by: string) => void,
): Promise<ApiRefusal | undefined> {
  if (!principal.may('administer')) return challengeOf(principal)
  if (request.method !== 'POST') return methodNotAllowed('POST')
  sendJson(response, 202, { process: await ownIdentity() })
  requestStop(principal.name)
  return undefined
}
