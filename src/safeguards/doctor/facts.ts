import type { getBackupStatus } from '../../api-types/backup-status.ts'
import type { listBlueprints } from '../../api-types/blueprints.ts'
import type { listCertificates } from '../../api-types/certificates.ts'
import type { Claim, listClaims, listStoppedCopies } from '../../api-types/claims.ts'
import type { getCluster } from '../../api-types/cluster.ts'
import type { getDiagnostics } from '../../api-types/diagnostics.ts'
import type { Infer, Schema } from '../../api-types/endpoint.ts'
import type { listGrants } from '../../api-types/grants.ts'
import type { getJobs } from '../../api-types/jobs.ts'
import type { listRepositories, listUpstreams } from '../../api-types/repositories.ts'
import type { listServices } from '../../api-types/services.ts'
import type { getStorageStatus } from '../../api-types/storage.ts'
import type { listTokens } from '../../api-types/tokens.ts'
import { ok, type Result } from '../../base/result.ts'

/** A failed request, in the error format that the CLI and the console share. */
export type RequestFailure = {
  readonly message: string
  readonly next?: string | undefined
  readonly statusCode?: number
}

type Response<Of extends Schema> = Result<Infer<Of>, RequestFailure>

/** The server's responses that the checks use. */
export type Responses = {
  readonly cluster: Response<typeof getCluster.response>
  readonly diagnostics: Response<typeof getDiagnostics.response>
  readonly backup: Response<typeof getBackupStatus.response>
  readonly storage: Response<typeof getStorageStatus.response>
  readonly services: Response<typeof listServices.response>
  readonly blueprints: Response<typeof listBlueprints.response>
  readonly certificates: Response<typeof listCertificates.response>
  readonly tokens: Response<typeof listTokens.response>
  readonly grants: Response<typeof listGrants.response>
  readonly repositories: Response<typeof listRepositories.output>
  readonly jobs: Response<typeof getJobs.response>
  readonly claims: Response<typeof listClaims.output>
  readonly stoppedCopies: Response<typeof listStoppedCopies.output>
  readonly upstreams: Response<typeof listUpstreams.output>
}

export type Facts = Responses & { readonly url: string; readonly nowMs: number }

/** Maximum claims checked. This many can be read in a few seconds. */
export const CHECKED_CLAIMS_MAX = 10_000

/** Reads pages of claims until there are no more, or at least `countMax` have been read. */
export async function collectClaims<E>(
  readPage: (after: string | undefined) => Promise<Result<Infer<typeof listClaims.output>, E>>,
  countMax: number,
) {
  const claims: Claim[] = []
  let isComplete = true
  let after: string | undefined
  do {
    const page = await readPage(after)
    if (!page.ok) return page
    claims.push(...page.value.claims)
    isComplete &&= page.value.isComplete
    after = page.value.next
  } while (after !== undefined && claims.length < countMax)
  return ok({ claims, isComplete: isComplete && after === undefined })
}
