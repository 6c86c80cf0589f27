import {
  applyBlueprint,
  type BlueprintStatus,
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
import {
  type Author,
  outcomeOf,
  type PlatformRefusal,
  rollbackRevisionOf,
  takeoverWarnings,
  withSoleNodes,
} from '../../../platform/index.ts'
import type { Platform } from '../../../platform/platform.driver.ts'
import type { Exchange } from '../../../slice/index.ts'
import type { AccessControl } from '../../access/access-control.ts'
import { isAllowed } from '../../access/rights.ts'
import type { ApiRefusal } from '../api-refusal.ts'
import { leftoverNotes, listBlueprintRights, serviceNameWarnings } from '../blueprint-notes.ts'
import { fromPlatform, platformRefusal } from '../platform-refusal.ts'
import { readBytes } from '../request.ts'
import { type Route, route } from '../route.ts'
import { isOnlyViewer, unknownBlueprint, visibleTask } from '../viewers.ts'

/**
 * Size limit of a blueprint file. It is enough for dozens of slices, and leaves room within the 64
 * KiB value limit of the control state.
 */
const BLUEPRINT_BYTES_MAX = 16 * 1_024

/**
 * Interval between `102 Processing` responses. Fetching the dependencies of a thin jar can take
 * minutes, and the CLI times out after two minutes of silence.
 */
const PROCESSING_INTERVAL_MS = 60_000

/** Instance states for which the response includes the tail of the instance's log. */
const STATES_WITH_LOG: ReadonlySet<string> = new Set(['waiting', 'failed'])
const EXCERPT_LINES = 10

export function blueprintRoutes(platform: Platform, access: AccessControl): Route[] {
  return [...readRoutes(platform), ...changeRoutes(platform, access), ...operationRoutes(platform)]
}

function readRoutes(platform: Platform): Route[] {
  const slicesOf = (status: BlueprintStatus) => {
    const { state, statusReports } = platform
    const cluster = { ...state.records, hosts: statusReports.hosts(), nodes: statusReports.nodes() }
    return withSoleNodes(status, cluster)
  }
  return [
    route(listBlueprints, ({ principal }) => {
      const statuses = platform
        .statuses()
        .filter(({ name }) => isAllowed(principal, 'view', { name }))
      const blueprints = statuses.map((status) => {
        const { name, environment, revision, state, rolloutStartedMs, routes, canary } = status
        const summary = { name, environment, revision, state, rolloutStartedMs, routes, canary }
        const { historyRevision, isPaused } = status
        return { ...summary, historyRevision, isPaused, slices: slicesOf(status) }
      })
      return ok({ blueprints })
    }),

    route(getBlueprint, async ({ params: { name }, principal }) => {
      if (!platform.state.records.blueprints.has(name)) {
        // Reread the state, since another node may have just applied the blueprint.
        const read = await platform.state.read()
        if (!read.ok)
          return err(platformRefusal({ kind: 'unavailable', detail: read.error.reason }))
      }
      const found = platform.statuses().find((status) => status.name === name)
      if (found === undefined) return err(unknownBlueprint(platform, name, principal))
      const plan = platform.deployments.currentPlan(name)
      const { tasks, awaitedTask } = platform.tasks.statusOf(name)
      // Wait for the router, since a client that sees "healthy" sends requests immediately.
      if (found.state === 'healthy') await platform.routes.waitUntilApplied()
      const instances = found.instances.map(async (instance) => {
        if (!STATES_WITH_LOG.has(instance.state)) return instance
        const { id, reason } = instance
        return { ...instance, log: await platform.logs.excerpt(id, EXCERPT_LINES, reason) }
      })
      const { records } = platform.state
      return ok({
        ...found,
        plan,
        slices: slicesOf(found),
        routeWarnings: isOnlyViewer(principal, name) ? undefined : takeoverWarnings(name, records),
        tasks: tasks?.map((task) => visibleTask(task, principal)),
        awaitedTask: awaitedTask && visibleTask(awaitedTask, principal),
        instances: await Promise.all(instances),
      })
    }),

    route(getBlueprintHistory, async ({ params: { name }, principal }) => {
      const history = await platform.history.versions(name)
      if (!history.ok)
        return err(platformRefusal({ kind: 'unavailable', detail: history.error.reason }))
      if (history.value.length === 0) return err(unknownBlueprint(platform, name, principal))
      const { blueprints, tasks } = platform.state.records
      const record = blueprints.get(name)?.record
      const versions = history.value.map((version) => ({
        ...summaryOf(version),
        ...outcomeOf(version, history.value, record),
        text: version.text,
      }))
      return ok({ versions, rollbackRevision: rollbackRevisionOf(history.value, record, tasks) })
    }),

    route(listInstances, () => ok({ instances: platform.instances() })),
  ]
}

/** Returns the routes that change blueprints. `Deployments` audits them, with the revision. */
function changeRoutes(platform: Platform, access: AccessControl): Route[] {
  const { deployments } = platform
  const rightsOn = (name: string) => listBlueprintRights(name, access)
  return [
    route(applyBlueprint, async ({ query, exchange }) => {
      const file = await readBytes(exchange, BLUEPRINT_BYTES_MAX)
      if (!file.ok) return file
      const {
        'dry-run': isDryRun = false,
        canary: percent,
        inherit: inherits = false,
        plan,
      } = query
      const keepAlive = setInterval(
        () => exchange.response.writeProcessing(),
        PROCESSING_INTERVAL_MS,
      )
      const applied = await deployments
        .apply(file.value, authorOf(exchange), { isDryRun, percent, inherits, rightsOn, plan })
        .finally(() => clearInterval(keepAlive))
      if (!applied.ok) return fromPlatform(applied)
      const { changes, superfluous, settings, classPaths, isUnchanged, startedTask } = applied.value
      const notes = [
        ...applied.value.notes,
        ...(await serviceNameWarnings(applied.value.name, platform)),
        ...platform.statusReports.notes(),
      ]
      if (isDryRun) exchange.response.statusCode = 200
      return ok({
        ...summaryOf(applied.value),
        changes,
        superfluous,
        plan: applied.value.plan,
        routeWarnings: applied.value.routeWarnings,
        settings,
        classPaths,
        isUnchanged,
        startedTask,
        notes,
      })
    }),

    route(deleteBlueprint, async ({ params: { name }, query, exchange }) => {
      const rights = await rightsOn(name)
      const leavesRights = !rights.ok || rights.value.length > 0
      const deletion = { withData: query.data === true, leavesRights, plan: query.plan }
      const deleted = await deployments.delete(name, authorOf(exchange), deletion)
      if (!deleted.ok) return fromPlatform(deleted)
      const notes = query.data ? leftoverNotes(name, rights) : undefined
      return ok({ ...summaryOf(deleted.value), notes })
    }),

    route(promoteCanary, async ({ params, query, exchange }) =>
      toSummaryReply(await deployments.promote(params.name, authorOf(exchange), query.plan)),
    ),

    route(rollBackBlueprint, async ({ params, body, exchange }) => {
      const result = await deployments.rollback(params.name, body, authorOf(exchange))
      if (!result.ok) return fromPlatform(result)
      const { targetRevision, notes, stopsCanary, plan } = result.value
      if (body.dryRun) exchange.response.statusCode = 200
      return ok({ ...summaryOf(result.value), targetRevision, notes, stopsCanary, plan })
    }),
  ]
}

function operationRoutes({ operations, state }: Platform): Route[] {
  return [
    route(restartBlueprint, async ({ params: { name }, body: { slice }, audit }) => {
      const restarted = await operations.restart(name, slice)
      if (restarted.ok) await audit(`blueprint ${name}`, { detail: slice ?? 'all slices' })
      return toSummaryReply(restarted)
    }),

    route(scaleBlueprint, async ({ params: { name }, body: { slice, instances }, audit }) => {
      const slices = state.records.blueprints.get(name)?.record.desired.slices
      const before = slices?.find((it) => it.name === slice)?.instances
      const scaled = await operations.scale(name, slice, instances)
      const detail = `${slice} to ${instances}, from ${before}`
      if (scaled.ok) await audit(`blueprint ${name}`, { detail })
      return toSummaryReply(scaled)
    }),
  ]
}

export function authorOf({ principal, clientAddress = '' }: Exchange): Author {
  const { name: by, releases } = principal
  return { by, releases, reader: principal, from: clientAddress }
}

function toSummaryReply(result: Result<Revision, PlatformRefusal>): Result<Revision, ApiRefusal> {
  return result.ok ? ok(summaryOf(result.value)) : fromPlatform(result)
}

/** Copies only the `Revision` fields, because the object passed in may have additional fields. */
function summaryOf({ name, revision, appliedMs, by, slices }: Revision): Revision {
  const sliceSummaries = slices.map(({ name, artifact, instances }) => ({
    name,
    artifact,
    instances,
  }))
  return { name, revision, appliedMs, by, slices: sliceSummaries }
}
