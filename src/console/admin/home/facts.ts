import type { getBackupStatus } from '../../../api-types/backup-status.ts'
import type { listBlueprints } from '../../../api-types/blueprints.ts'
import type { listCertificates } from '../../../api-types/certificates.ts'
import type { listClaims, listStoppedCopies } from '../../../api-types/claims.ts'
import type { getCluster } from '../../../api-types/cluster.ts'
import type { getDiagnostics } from '../../../api-types/diagnostics.ts'
import type { Endpoint, Sent } from '../../../api-types/endpoint.ts'
import type { listGrants } from '../../../api-types/grants.ts'
import type { getJobs } from '../../../api-types/jobs.ts'
import type { listRepositories, listUpstreams } from '../../../api-types/repositories.ts'
import type { listServices } from '../../../api-types/services.ts'
import type { getStorageStatus } from '../../../api-types/storage.ts'
import type { listTokens } from '../../../api-types/tokens.ts'
import type { Facts } from '../../../safeguards/doctor/facts.ts'
import {
  CHECKED_CLAIMS_MAX,
  collectClaims,
  type Responses,
} from '../../../safeguards/doctor/facts.ts'
import type { AdminSpec } from '../../../slice/index.ts'
import { attempt } from '../../api/api-error.ts'
import { call, callRepository } from '../../api/client.ts'
import { NODE_URL } from '../../location.ts'

/** Sends the same requests as `aether doctor`, concurrently. Never rejects. */
export async function loadFacts(signal: AbortSignal): Promise<Facts> {
  const get = <E extends Endpoint & { method: 'GET' }>(path: E['path']) =>
    attempt(call<E>('GET', path, { signal }))
  const callMethod = <Spec extends AdminSpec>(name: Spec['name'], input: Sent<Spec, 'input'>) =>
    attempt(callRepository<Spec>(name, input, signal))
  const requests: { [Name in keyof Responses]: Promise<Responses[Name]> } = {
    cluster: get<typeof getCluster>('/cluster'),
    diagnostics: get<typeof getDiagnostics>('/diagnostics'),
    backup: get<typeof getBackupStatus>('/backup'),
    storage: get<typeof getStorageStatus>('/storage'),
    services: get<typeof listServices>('/services'),
    blueprints: get<typeof listBlueprints>('/blueprints'),
    certificates: get<typeof listCertificates>('/certificates'),
    tokens: get<typeof listTokens>('/tokens'),
    grants: get<typeof listGrants>('/grants'),
    jobs: get<typeof getJobs>('/cluster/jobs'),
    repositories: callMethod<typeof listRepositories>('list-repositories', {}),
    claims: collectClaims(
      (after) => callMethod<typeof listClaims>('claims', { after }),
      CHECKED_CLAIMS_MAX,
    ),
    stoppedCopies: callMethod<typeof listStoppedCopies>('stopped-copies', {}),
    upstreams: callMethod<typeof listUpstreams>('list-upstreams', {}),
  }
  const entries = Object.entries(requests).map(async ([name, response]) => [name, await response])
  const responses: Responses = Object.fromEntries(await Promise.all(entries))
  return { ...responses, url: NODE_URL, nowMs: Date.now() }
}
