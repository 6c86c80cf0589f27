/** Defines claim targets, and finds the targets that apply to a path. */
import { ok, type Result } from '../../../base/result.ts'
import { idsOf } from '../../model/artifact-ids.ts'
import { formatGa } from '../../model/coordinates.ts'
import type { LayoutPath } from '../../model/layout.ts'
import { invalidValue, type Refusal } from '../../model/refusal.ts'
import { parentOf, parseSelector } from '../../model/selector.ts'

export type ClaimTarget = {
  /** The target's kind. A `module` is an artifact in the Ivy or sbt layout. */
  readonly kind: 'artifact' | 'module' | 'group'
  /** A groupId, or `group:artifact`. */
  readonly name: string
  readonly directory: string
}

/**
 * Matches the Ivy or sbt directory `organisation/module/version` and its direct subdirectories, and
 * captures the module's directory.
 */
const IVY_MODULE = /^(.+\/.+)\/\d[^/]*(?:\/[^/]+)?$/

export function targetAt(kind: ClaimTarget['kind'], directory: string): ClaimTarget {
  if (kind === 'group') return { kind, name: directory.replaceAll('/', '.'), directory }
  return { kind, name: formatGa(idsOf(directory)), directory }
}

/** Converts a name to its target. The name must already be validated. */
export function targetNamed(name: string): ClaimTarget {
  const [groupId = '', artifactId] = name.split(':')
  const directory = groupId.replaceAll('.', '/')
  if (artifactId === undefined) return { kind: 'group', name, directory }
  return { kind: 'artifact', name, directory: `${directory}/${artifactId}` }
}

export function parseClaimTarget(text: string): Result<ClaimTarget, Refusal> {
  const isValid = /^[^:/]+(?::[^:/]+)?$/.test(text) && parseSelector(text).ok
  if (isValid) return ok(targetNamed(text))
  return invalidValue(text, `"${text}" is not a group or group:artifact.`)
}

/** Returns the target, followed by its group if it is not a group itself. */
export function withGroup(target: ClaimTarget): readonly ClaimTarget[] {
  const group = parentOf(target.directory)
  return target.kind === 'group' || group === '' ? [target] : [target, targetAt('group', group)]
}

/** Returns the targets that a deploy of the file claims. */
export function targetsClaimedBy(layout: LayoutPath): readonly ClaimTarget[] {
  if (layout.kind === 'artifact') return withGroup(targetAt('artifact', layout.artifactDirectory))
  if (layout.kind !== 'other') return []
  const module = IVY_MODULE.exec(layout.artifactDirectory)?.[1]
  return module ? [targetAt('module', module)] : []
}

/** Returns the targets whose claims can prevent fetching the file from upstreams, groups last. */
export function targetsCovering(layout: LayoutPath): readonly ClaimTarget[] {
  const ownDirectory = layout.artifactDirectory
  if (layout.kind !== 'other') return withGroup(targetAt('artifact', ownDirectory))
  // A file outside Maven's layout may be in a group, artifact or version directory.
  const parent = parentOf(ownDirectory)
  const possibleArtifacts = [ownDirectory, parent].filter((path) => path !== '')
  const possibleGroups = [ownDirectory, parent, parentOf(parent)].filter((path) => path !== '')
  return [
    ...possibleArtifacts.map((directory) => targetAt('artifact', directory)),
    ...targetsClaimedBy(layout),
    ...possibleGroups.map((directory) => targetAt('group', directory)),
  ]
}
