import { parse, stringify } from 'smol-toml'
import {
  applyBlueprint,
  type BlueprintStatus,
  getBlueprintHistory,
} from '../../../api-types/blueprints.ts'
import { OUTDATED_PLAN } from '../../../base/confirm-plan.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { callApi } from '../../../client/api.ts'
import { type Failure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { promptYesNo } from '../../input/prompt.ts'
import type { Session } from '../../session/session.ts'
import { fetchBlueprintStatus } from '../blueprint/blueprint-watch.ts'

/**
 * Fails if `aether run` would replace a hand-written blueprint, unless the user confirms that.
 * Returns the blueprint's status if the user was asked.
 */
export async function confirmReplacement(
  name: string,
  session: Session,
): Promise<Result<BlueprintStatus | undefined, Failure>> {
  const status = await fetchBlueprintStatus(name, session)
  if (!status.ok) return unlessInaccessible(status.error)
  if (status.value.state === 'deleting') return ok(undefined)
  const history = await callApi(session.server, getBlueprintHistory, { params: { name } })
  if (!history.ok) return unlessInaccessible(history.error)
  const { versions } = history.value
  const current = versions.findLast((it) => !it.hasFailed && !it.isEndedCanary) ?? versions.at(-1)
  if (current && isGenerated(current.text) && hasGeneratedShape(status.value)) return ok(undefined)
  const slices = status.value.slices.map((slice) => slice.name).join(', ')
  const loss = `${name} was applied from a blueprint file, and this command would replace all its settings, routes and slices (${slices})`
  if (await promptYesNo(`${plain(loss)}. Replace it?`, session.environment)) return status
  const next =
    'To keep its settings, edit that file and use aether blueprint apply. To run the jar separately, add --name <name>. To replace it, add --replace.'
  return err(refused(loss, next))
}

/**
 * Returns the plan of applying `body`, unless the blueprint has changed since the user saw `shown`.
 * The question comes before the upload, when there is no plan yet.
 */
export async function planReplacement(
  shown: BlueprintStatus,
  body: Uint8Array,
  session: Session,
): Promise<Result<string | undefined, Failure>> {
  const planned = await callApi(session.server, applyBlueprint, {
    query: { 'dry-run': true },
    body,
  })
  if (!planned.ok) return planned
  const status = await fetchBlueprintStatus(shown.name, session)
  if (!status.ok) return status
  const { revision, canary } = status.value
  const isSame = revision === shown.revision && canary?.revision === shown.canary?.revision
  if (isSame) return ok(planned.value.plan)
  return err({ ...refused(OUTDATED_PLAN.detail), cause: OUTDATED_PLAN.kind })
}

/** A caller cannot replace a blueprint that is absent, or whose history they may not read. */
function unlessInaccessible(failure: Failure): Result<undefined, Failure> {
  return failure.statusCode === 403 || failure.statusCode === 404 ? ok(undefined) : err(failure)
}

function hasGeneratedShape({ slices, requires }: BlueprintStatus): boolean {
  return slices.length === 1 && requires.every(({ service }) => service === 'http-routing')
}

/**
 * Reports whether `aether run` generated a blueprint. Every release of that command writes an `env`
 * table, in the TOML serializer's exact layout.
 */
function isGenerated(text: string): boolean {
  if (!text.startsWith('[blueprint]\n') || !text.includes('.env]')) return false
  const file = parse(text)
  const tables = [file['blueprint'], ...Object.values(file['slices'] ?? {})]
  // An edited copy can keep the layout.
  const isEdited = tables
    .flatMap((table) => Object.entries(table ?? {}))
    .some(([key, value]) => (key === 'instances' ? value !== 1 : !GENERATED_KEY.test(key)))
  return !isEdited && stringify(file) === text
}

const GENERATED_KEY =
  /^(?:name|requires|min_healthy_time|memory|health|classpath|java|start_timeout|port|args|env)$/
