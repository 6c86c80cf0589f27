import { ok, type Result } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import type { Failure } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { linesOf } from '../../../configuration/change-lines.ts'
import type { Product } from '../../../migration/catalog.ts'
import { estimateSourceRequests } from '../../../migration/comparison/questions.ts'
import { leftoverLine, readAccepted } from '../../../migration/import/leftovers.ts'
import type { Inventory } from '../../../migration/inventory.ts'
import type { OtherServer } from '../../../migration/other-server.ts'
import { remarksOnRawPaths } from '../../../migration/raw-repositories.ts'
import { someLines } from '../../../migration/some-lines.ts'
import { remarksOnClaims, remarksOnRealm } from '../../../migration/stricter.ts'
import { remarksOnTarget } from '../../../migration/target-remarks.ts'
import { remarksOnExclusive, remarksOnUpstreams } from '../../../migration/upstream-remarks.ts'
import type { Session } from '../../session/session.ts'
import { showChanges } from '../config/show-plan.ts'
import { printLines } from './configuration-steps.ts'
import type { Survey } from './survey.ts'

type PlanContext = {
  readonly sourceServer: OtherServer
  readonly product: Product
  /** The path of the configuration file. */
  readonly path: string
  readonly acceptLeftovers: string | undefined
  readonly session: Session
}

/**
 * Prints the plan: the changes made before the copy, the changes that need confirmation, the
 * differences from the source server, and the expected load on it.
 */
export async function showPlan(
  survey: Survey,
  context: PlanContext,
): Promise<Result<object, Failure>> {
  const { session } = context
  const { steps, written } = survey
  const remarks = await collectRemarks(survey, context)
  if (!remarks.ok) return remarks
  const shown = await showChanges(steps.first, session)
  if (!shown.ok) return shown
  const requests = estimateRequests(survey)
  printLines(session, [
    ...linesOf(shown.value),
    ...steps.users.lines,
    ...steps.waitingLines(),
    '',
    'Differences from the source server, and what to do:',
    ...remarks.value.flatMap(bulleted),
    '',
    ...describeSourceLoad(survey, requests, context),
    ...written,
  ])
  return ok({
    changes: shown.value,
    users: steps.users.changes,
    remarks: remarks.value,
    requests,
  })
}

async function collectRemarks(
  survey: Survey,
  context: PlanContext,
): Promise<Result<readonly string[], Failure>> {
  const { product, path, session } = context
  const { server } = session
  const { steps, translation, endpoints, inventory } = survey
  const { file, state } = steps.first
  const targetRemarks = await remarksOnTarget(steps.first, server)
  if (!targetRemarks.ok) return targetRemarks
  const leftoverRemarks = await remarksOnLeftovers(inventory, context)
  if (!leftoverRemarks.ok) return leftoverRemarks
  const uncopied = [...translation.names]
    .filter(([, targetName]) => !steps.wanted.repositories.has(targetName))
    .map(([name]) => `${name} is skipped, because it is not in ${path}.`)
  return ok([
    ...translation.remarks,
    ...remarksOnRawPaths(translation, inventory),
    ...uncopied,
    ...steps.remarks,
    ...(await remarksOnClaims(endpoints, server)),
    ...(await remarksOnUpstreams(endpoints, file.repositories, state.repositories, session)),
    ...remarksOnExclusive(endpoints, file.repositories, state.repositories),
    ...(await remarksOnRealm(product, server)),
    ...leftoverRemarks.value,
    ...targetRemarks.value,
  ])
}

async function remarksOnLeftovers(
  inventory: Inventory,
  { acceptLeftovers, session }: PlanContext,
): Promise<Result<readonly string[], Failure>> {
  const accepted = await readAccepted(acceptLeftovers, session.environment.cwd)
  if (!accepted.ok) return accepted
  const { leftovers, leftoverFiles } = inventory
  const unaccepted = leftovers.filter(({ place }) => !accepted.value(place))
  const unlistedCount = leftoverFiles - leftovers.length
  const count = unlistedCount + unaccepted.length
  if (count === 0) return ok([])
  const lines = unaccepted.map(({ place, why }) => leftoverLine(place, why))
  const heading = `${showCount(count, 'file')} cannot be copied. Fix them on the source server, or skip them with --accept-leftovers after the copy:`
  return ok([[heading, ...someLines(lines, count)].join('\n')])
}

function describeSourceLoad(
  { inventory }: Survey,
  requests: number,
  { product, sourceServer }: PlanContext,
): readonly string[] {
  const requestsSent = sourceServer.remote.requests
  return [
    `${product} has ${showCount(inventory.files, 'file')}. Planning the migration sent ${showCount(requestsSent, 'request')} to that server. Copying and comparing the files will send about ${requests} more requests.`,
    ...(product === 'Nexus' ? [DAILY_LIMIT_NOTE] : []),
  ]
}

const DAILY_LIMIT_NOTE =
  'The migration counts toward the daily request limit of Nexus Community. Above the limit, Nexus rejects new components. See the Usage Center in Nexus. To send fewer requests, first import a copy of the Nexus blob store: aether import <directory>'

/**
 * Estimates the number of requests that copying and comparing will send. Only a source that uses
 * the Nexus asset API has `list`. For other sources, the comparison lists the files twice more and
 * requests their checksums.
 */
function estimateRequests({ source, copied, inventory, endpoints, listings }: Survey): number {
  const comparisonRequests = source.list ? copied.size : 2 * (listings + inventory.files)
  return inventory.downloads + comparisonRequests + estimateSourceRequests(endpoints)
}

export function bulleted(remark: string): readonly string[] {
  return remark.split('\n').map((line, index) => `${index === 0 ? '-' : ' '} ${plain(line)}`)
}
