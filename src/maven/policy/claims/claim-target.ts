/** What can be claimed, and which claims concern a path. Pure. */
import { ok, type Result } from '../../../base/result.ts'
import type { LayoutPath } from '../../model/layout.ts'
import { invalid, type Refusal } from '../../model/refusal.ts'
import { parentOf, parseSelector } from '../../model/selector.ts'
import { idsOf } from '../access/scope.ts'

export type ClaimTarget = {
  /** A `module` is an artifact in the layout of Ivy or sbt. */
  readonly kind: 'artifact' | 'module' | 'group'
  /** A groupId, or `group:artifact`. */
  readonly name: string
  readonly directory: string
}

/** Ivy and sbt keep files below `organisation/module/version`, under names that Maven would not. */
const IVY_MODULE = /^(.+\/.+)\/\d[^/]*(?:\/[^/]+)?$/

export function targetAt(kind: ClaimTarget['kind'], directory: string): ClaimTarget {
  if (kind === 'group') return { kind, name: directory.replaceAll('/', '.'), directory }
  const { groupId, artifactId } = idsOf(directory)
  return { kind, name: `${groupId}:${artifactId}`, directory }
}

/** The target of a name that is known to be valid. */
export function targetNamed(name: string): ClaimTarget {
  const [groupId = '', artifactId] = name.split(':')
  const directory = groupId.replaceAll('.', '/')
  if (artifactId === undefined) return { kind: 'group', name, directory }
  return { kind: 'artifact', name, directory: `${directory}/${artifactId}` }
}

export function parseClaimTarget(text: string): Result<ClaimTarget, Refusal> {
  const isValid = /^[^:/]+(?::[^:/]+)?$/.test(text) && parseSelector(text).ok
  return isValid ? ok(targetNamed(text)) : invalid(`"${text}" is not a group or group:artifact.`)
}

/** The target, and after an artifact its group. */
export function withGroup(target: ClaimTarget): readonly ClaimTarget[] {
  const group = parentOf(target.directory)
  return target.kind === 'group' || group === '' ? [target] : [target, targetAt('group', group)]
}

/** What a deploy of the file claims. */
export function targetsClaimedBy(layout: LayoutPath): readonly ClaimTarget[] {
  if (layout.kind === 'artifact') return withGroup(targetAt('artifact', layout.artifactDirectory))
  const module = layout.kind === 'other' && IVY_MODULE.exec(layout.artifactDirectory)?.[1]
  return module ? [targetAt('module', module)] : []
}

/** What may keep upstreams from being asked for the file. Groups come last. */
export function targetsCovering(layout: LayoutPath): readonly ClaimTarget[] {
  const own = layout.artifactDirectory
  if (layout.kind !== 'other') return withGroup(targetAt('artifact', own))
  // Outside Maven's layout a file may lie in a group, in an artifact or in a version.
  const directories = [own, parentOf(own), parentOf(parentOf(own))].filter((it) => it !== '')
  return [
    ...directories.slice(0, 2).map((it) => targetAt('artifact', it)),
    ...targetsClaimedBy(layout),
    ...directories.map((it) => targetAt('group', it)),
  ]
}
