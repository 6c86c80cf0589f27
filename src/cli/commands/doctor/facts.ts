import { getBackupStatus } from '../../../api-types/backup-status.ts'
import { listBlueprints } from '../../../api-types/blueprints.ts'
import { listCertificates } from '../../../api-types/certificates.ts'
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
import { CHECKED_CLAIMS_MAX } from '../../../safeguards/doctor/facts.ts'
import { readClaims } from '../claim/claim.ts'

/** Fetches the server state that the checklist needs. Sends only read requests. */
export async function fetchFacts(server: Server) {
  const [
    cluster,
    diagnostics,
    backup,
    storage,
    services,
    blueprints,
    tokens,
    grants,
    repositories,
    jobs,
    claims,
    stoppedCopies,
    upstreams,
    certificates,
  ] = await Promise.all([
    callApi(server, getCluster),
    callApi(server, getDiagnostics),
    callApi(server, getBackupStatus),
    callApi(server, getStorageStatus),
    callApi(server, listServices),
    callApi(server, listBlueprints),
    callApi(server, listTokens),
    callApi(server, listGrants),
    callRepository(server, listRepositories, {}),
    callApi(server, getJobs),
    readClaims(server, undefined, CHECKED_CLAIMS_MAX),
    callRepository(server, listStoppedCopies, {}),
    callRepository(server, listUpstreams, {}),
    callApi(server, listCertificates),
  ])
  return {
    cluster,
    diagnostics,
    backup,
    storage,
    services,
    blueprints,
    tokens,
    grants,
    repositories,
    jobs,
    claims,
    stoppedCopies,
    upstreams,
    certificates,
  }
}
