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
export function fetchFacts(server: Server) {
  return awaitValues({
    cluster: callApi(server, getCluster),
    diagnostics: callApi(server, getDiagnostics),
    backup: callApi(server, getBackupStatus),
    storage: callApi(server, getStorageStatus),
    services: callApi(server, listServices),
    blueprints: callApi(server, listBlueprints),
    tokens: callApi(server, listTokens),
    grants: callApi(server, listGrants),
    repositories: callRepository(server, listRepositories, {}),
    jobs: callApi(server, getJobs),
    claims: readClaims(server, undefined, CHECKED_CLAIMS_MAX),
    stoppedCopies: callRepository(server, listStoppedCopies, {}),
    upstreams: callRepository(server, listUpstreams, {}),
    certificates: callApi(server, listCertificates),
  })
}

async function awaitValues<T extends object>(promises: T) {
  const entries = Object.entries(promises).map(async ([name, promise]) => [name, await promise])
  return Object.fromEntries(await Promise.all(entries)) as { [Name in keyof T]: Awaited<T[Name]> }
}
