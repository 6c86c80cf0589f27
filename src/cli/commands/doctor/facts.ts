import { getBackupStatus } from '../../../api-types/backup-status.ts'
import { listStoppedCopies } from '../../../api-types/claims.ts'
import { getCluster } from '../../../api-types/cluster.ts'
import { getDiagnostics } from '../../../api-types/diagnostics.ts'
import { listGrants } from '../../../api-types/grants.ts'
import { getJobs } from '../../../api-types/jobs.ts'
import { listRepositories, listUpstreams } from '../../../api-types/repositories.ts'
import { listServices } from '../../../api-types/services.ts'
import { getStorageStatus } from '../../../api-types/storage.ts'
import { listTokens } from '../../../api-types/tokens.ts'
import { callApi, callRepository } from '../../../client/api.ts'
import type { Server } from '../../../client/server.ts'
import { readClaims } from '../claim/claim.ts'

/** The answers of a server, each of which may be a failure. */
export type Answers = Awaited<ReturnType<typeof ask>>

/** All that the checks go by. */
export type Facts = Answers & { readonly url: string; readonly nowMs: number }

/** As many as are read in some seconds. */
const CLAIMS_MAX = 10_000

/** Only reads. */
export async function ask(server: Server) {
  const [
    cluster,
    diagnostics,
    backup,
    storage,
    services,
    tokens,
    grants,
    repositories,
    jobs,
    claims,
    stoppedCopies,
    upstreams,
  ] = await Promise.all([
    callApi(server, getCluster),
    callApi(server, getDiagnostics),
    callApi(server, getBackupStatus),
    callApi(server, getStorageStatus),
    callApi(server, listServices),
    callApi(server, listTokens),
    callApi(server, listGrants),
    callRepository(server, listRepositories, {}),
    callApi(server, getJobs),
    readClaims(server, undefined, CLAIMS_MAX),
    callRepository(server, listStoppedCopies, {}),
    callRepository(server, listUpstreams, {}),
  ])
  return {
    cluster,
    diagnostics,
    backup,
    storage,
    services,
    tokens,
    grants,
    repositories,
    jobs,
    claims,
    stoppedCopies,
    upstreams,
  }
}
