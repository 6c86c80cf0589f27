/** Finds files that an earlier run of a build left in a stage. Pure. */
import { showCount } from '../../base/text.ts'
import { type ModulePlan, moduleName } from '../lifecycle/publication/module-plan.ts'
import type { FileRecord } from '../store/record.ts'
import type { Findings } from './version-checks.ts'

type Files = ReadonlyMap<string, FileRecord>

/**
 * Maximum number of names in a warning: enough to recognize which part of the build did not run
 * again.
 */
const LISTED_NAMES_MAX = 10

const START_OVER = 'Unless that is intended, drop the stage and run the build again.'

export function checkLeftovers(plans: readonly ModulePlan[]): Findings {
  const all = plans.flatMap((plan) => plan.files)
  const files: Files = new Map(all.map(({ from, stored }) => [from.path, stored.record]))
  return {
    faults: staleSignatures(files),
    warnings: [...notRedeployed(files), ...otherVersions(plans)],
  }
}

function staleSignatures(files: Files): readonly string[] {
  return [...files].flatMap(([path, file]) => {
    const signature = files.get(`${path}.asc`)
    if (signature === undefined || !file.redeployed?.isChanged) return []
    const isStale =
      redeployCountOf(signature) < redeployCountOf(file) && lastUploadMs(signature) <= file.timeMs
    return isStale
      ? `${path}.asc is left over from an earlier run, and does not match the current file. ` +
          'Deploy the signature again.'
      : []
  })
}

/**
 * Warns about files that the latest run did not upload again. The files with the most uploads
 * belong to that run, and the earliest of these uploads marks its start.
 */
function notRedeployed(files: Files): readonly string[] {
  // Only changed files and POMs count, because a client may retry one upload after a lost response.
  const latestRunRedeploys = [...files]
    .filter(([path, { redeployed }]) => redeployed?.isChanged || path.endsWith('.pom'))
    .reduce((most, [, file]) => Math.max(most, redeployCountOf(file)), 0)
  const latestRunStartMs = [...files.values()]
    .filter((file) => redeployCountOf(file) >= latestRunRedeploys)
    .reduce((first, file) => Math.min(first, lastUploadMs(file)), Infinity)
  const leftovers = [...files].filter(
    ([, file]) =>
      redeployCountOf(file) < latestRunRedeploys && lastUploadMs(file) <= latestRunStartMs,
  )
  if (leftovers.length === 0) return []
  const names = leftovers
    .slice(0, LISTED_NAMES_MAX)
    .map(([path]) => path.slice(path.lastIndexOf('/') + 1))
  const list = names.join(', ') + (leftovers.length > LISTED_NAMES_MAX ? ' and more' : '')
  return [
    `${showCount(leftovers.length, 'file')} may be left over from an earlier run: ${list}. ${START_OVER}`,
  ]
}

function otherVersions(plans: readonly ModulePlan[]): readonly string[] {
  const versions = plans.filter(({ version }) => version !== undefined)
  const byArtifact = Map.groupBy(versions, ({ artifactDirectory }) => artifactDirectory)
  const duplicates = [...byArtifact.values()].find((each) => each.length > 1)
  if (duplicates === undefined) return []
  const names = duplicates.slice(0, LISTED_NAMES_MAX).map(moduleName).join(' and ')
  return [
    `The stage has several versions of the same artifact: ${names}. One version may be left over from an earlier run. ${START_OVER}`,
  ]
}

function redeployCountOf({ redeployed }: FileRecord): number {
  return redeployed?.count ?? 0
}

function lastUploadMs({ redeployed, timeMs }: FileRecord): number {
  return redeployed?.timeMs ?? timeMs
}
