import {
  applyBlueprint,
  deleteBlueprint,
  getBlueprint,
  getBlueprintHistory,
  listBlueprints,
  listInstances,
  promoteCanary,
  type Revision,
  restartBlueprint,
  rollBackBlueprint,
  scaleBlueprint,
} from '../../../api-types/blueprints.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { Author, PlatformRefusal } from '../../../platform/index.ts'
import type { Platform } from '../../../platform/platform.driver.ts'
import type { Exchange } from '../../../slice/index.ts'
import type { ApiRefusal } from '../api-refusal.ts'
import { fromPlatform, platformRefusal } from '../platform-refusal.ts'
import { readBytes } from '../request.ts'
import { type Route, route } from '../route.ts'

/** A blueprint names dozens of slices at most, and is control state, whose values have 64 KiB. */
const BLUEPRINT_BYTES_MAX = 16 * 1_024

/**
 * Fetching the dependencies of a thin jar can take minutes. `102 Processing` keeps the command
 * line waiting, which gives up after two minutes of silence.
 */
const PROCESSING_MS = 60_000

/** An instance in one of these states is shown with the end of its log. */
const TROUBLED: ReadonlySet<string> = new Set(['waiting', 'failed'])
const EXCERPT_LINES = 10

export function blueprintRoutes(platform: Platform): Route[] {
  return [...readRoutes(platform), ...changeRoutes(platform), ...operationRoutes(platform)]
}

function readRoutes(platform: Platform): Route[] {
  const unknown = (name: string) => err(platformRefusal(platform.deployments.unknown(name)))
  return [
    route(listBlueprints, () => {
      const statuses = platform.statuses()
      const blueprints = statuses.map(
        ({ name, environment, revision, state, slices, routes, canary }) => {
          return { name, environment, revision, state, slices, routes, canary }
        },
      )
      return ok({ blueprints })
    }),

    route(getBlueprint, async ({ params: { name } }) => {
      if (!platform.state.records.blueprints.has(name)) {
        // Another node may just have applied it.
        const read = await platform.state.read()
        if (!read.ok)
          return err(platformRefusal({ kind: 'unavailable', detail: read.error.reason }))
      }
      const found = platform.statuses().find((it) => it.name === name)
      if (found === undefined) return unknown(name)
      // A client that reads "healthy" sends requests at once.
      if (found.state === 'healthy') await platform.routes.untilTaken()
      const instances = found.instances.map(async (instance) => {
        if (!TROUBLED.has(instance.state)) return instance
        const { id, reason } = instance
        return { ...instance, log: await platform.logs.excerpt(id, EXCERPT_LINES, reason) }
      })
      return ok({ ...found, instances: await Promise.all(instances) })
    }),

    route(getBlueprintHistory, async ({ params: { name } }) => {
      const past = await platform.history.versions(name)
      if (!past.ok) return err(platformRefusal({ kind: 'unavailable', detail: past.error.reason }))
      if (past.value.length === 0) return unknown(name)
      const failed = new Set(platform.state.records.blueprints.get(name)?.record.failed)
      const versions = past.value.map((it) => {
        return { ...summaryOf(it), hasFailed: failed.has(it.revision), text: it.text }
      })
      return ok({ versions })
    }),

    route(listInstances, () => ok({ instances: platform.instances() })),
  ]
}

/** `Deployments` writes the audit entries of these, with the revision. */
function changeRoutes(platform: Platform): Route[] {
  const { deployments } = platform
  return [
    route(applyBlueprint, async ({ query, exchange }) => {
      const file = await readBytes(exchange, BLUEPRINT_BYTES_MAX)
      if (!file.ok) return file
      const { 'dry-run': isDryRun = false, canary: percent } = query
      const interim = setInterval(() => exchange.response.writeProcessing(), PROCESSING_MS)
      const applied = await deployments
        .apply(file.value, authorOf(exchange), { isDryRun, percent })
        .finally(() => clearInterval(interim))
      if (!applied.ok) return fromPlatform(applied)
      const { changes, superfluous, settings, classPaths } = applied.value
      const notes = [...applied.value.notes, ...platform.statusReports.notes()]
      if (isDryRun) exchange.response.statusCode = 200
      return ok({ ...summaryOf(applied.value), changes, superfluous, settings, classPaths, notes })
    }),

    route(deleteBlueprint, async ({ params, query, exchange }) =>
      summarized(await deployments.delete(params.name, authorOf(exchange), query.data === true)),
    ),

    route(promoteCanary, async ({ params, exchange }) =>
      summarized(await deployments.promote(params.name, authorOf(exchange))),
    ),

    route(rollBackBlueprint, async ({ params, body, exchange }) => {
      const result = await deployments.rollback(params.name, body.revision, authorOf(exchange))
      if (!result.ok) return fromPlatform(result)
      return ok({ ...summaryOf(result.value), notes: result.value.notes })
    }),
  ]
}

function operationRoutes({ operations }: Platform): Route[] {
  return [
    route(restartBlueprint, async ({ params: { name }, body: { slice }, audit }) => {
      const restarted = await operations.restart(name, slice)
      if (restarted.ok) await audit(`blueprint ${name}`, { detail: slice ?? 'all slices' })
      return summarized(restarted)
    }),

    route(scaleBlueprint, async ({ params: { name }, body: { slice, instances }, audit }) => {
      const scaled = await operations.scale(name, slice, instances)
      if (scaled.ok) await audit(`blueprint ${name}`, { detail: `${slice} to ${instances}` })
      return summarized(scaled)
    }),
  ]
}

function authorOf({ principal, clientAddress = '' }: Exchange): Author {
  const { name: by, releases } = principal
  return { by, releases, reader: principal, from: clientAddress }
}

function summarized(result: Result<Revision, PlatformRefusal>): Result<Revision, ApiRefusal> {
  return result.ok ? ok(summaryOf(result.value)) : fromPlatform(result)
}

/** A deployment has more fields than its type here says. */
function summaryOf({ name, revision, appliedMs, by, slices }: Revision): Revision {
  const shown = slices.map(({ name, artifact, instances }) => ({ name, artifact, instances }))
  return { name, revision, appliedMs, by, slices: shown }
}
