import { listUpstreams, type UpstreamSummary } from '../api-types/repositories.ts'
import { ok, type Result } from '../base/result.ts'
import { callRepository } from './api.ts'
import type { Failure } from './failure.ts'
import type { Server } from './server.ts'

/**
 * Lists the proxy repositories. Requires read permission for all repositories, but not
 * administrator permissions.
 */
export async function fetchUpstreams(
  server: Server,
): Promise<Result<readonly UpstreamSummary[], Failure>> {
  const response = await callRepository(server, listUpstreams, {})
  return response.ok ? ok(response.value.remotes) : response
}
