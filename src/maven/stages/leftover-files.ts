/** Finds what an earlier run of a build has left in a stage. Pure. */
import { showCount } from '../../base/text.ts'
import { type ModulePlan, moduleName } from '../lifecycle/publication/module-plan.ts'
import type { FileRecord } from '../store/record.ts'
import type { Findings } from './version-checks.ts'

type Files = ReadonlyMap<string, FileRecord>

/** Enough to recognize which part of the build did not run again. */
const NAMED_MAX = 10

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
    const isStale = countOf(signature) < countOf(file) && lastUploadMs(signature) <= file.timeMs
    return isStale
      ? `${path}.asc is left over from an earlier run, and does not match the current file. ` +
          'Deploy the signature again.'
      : []
  })
}

/** The files with the most uploads belong to the latest run, which began with the first of them. */
function notRedeployed(files: Files): readonly string[] {
  // A client may also repeat a single upload, after a lost response.
  const count = [...files]
    .filter(([path, { redeployed }]) => redeployed?.isChanged || path.endsWith('.pom'))
    .reduce((most, [, file]) => Math.max(most, countOf(file)), 0)
  const startMs = [...files.values()]
    .filter((file) => countOf(file) >= count)
    .reduce((first, file) => Math.min(first, lastUploadMs(file)), Infinity)
  const left = [...files].filter(
    ([, file]) => countOf(file) < count && lastUploadMs(file) <= startMs,
  )
  if (left.length === 0) return []
  const names = left.slice(0, NAMED_MAX).map(([path]) => path.slice(path.lastIndexOf('/') + 1))
  const list = names.join(', ') + (left.length > NAMED_MAX ? ' and more' : '')
  return [
    `${showCount(left.length, 'file')} may be left over from an earlier run: ${list}. ${START_OVER}`,
  ]
}

function otherVersions(plans: readonly ModulePlan[]): readonly string[] {
  const versions = plans.filter(({ version }) => version !== undefined)
  const byArtifact = Map.groupBy(versions, ({ artifactDirectory }) => artifactDirectory)
  const several = [...byArtifact.values()].find((each) => each.length > 1)
  if (several === undefined) return []
  const names = several.slice(0, NAMED_MAX).map(moduleName).join(' and ')
  return [
    `The stage has several versions of the same artifact: ${names}. One version may be left over from an earlier run. ${START_OVER}`,
  ]
}

function countOf({ redeployed }: FileRecord): number {
  return redeployed?.count ?? 0
}

function lastUploadMs({ redeployed, timeMs }: FileRecord): number {
  return redeployed?.timeMs ?? timeMs
}
