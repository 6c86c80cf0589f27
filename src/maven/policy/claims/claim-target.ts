/** Defines claim targets, and finds the targets that apply to a path. */
import { ok, type Result } from '../../../base/result.ts'
import { idsOf } from '../../model/artifact-ids.ts'
import { formatGa } from '../../model/coordinates.ts'
import type { LayoutPath } from '../../model/layout.ts'
import { rootOf } from '../../model/name-root.ts'
import { isPrefixOnly, organisationAt, organisationOf } from '../../model/organisation.ts'
import { invalidValue, type Refusal } from '../../model/refusal.ts'
import { parentOf, parseSelector } from '../../model/selector.ts'

export type ClaimTarget = {
  /** A `module` is an artifact in the Ivy or sbt layout. Only an `organisation` has subgroups. */
  readonly kind: 'artifact' | 'module' | 'group' | 'organisation'
  /** A groupId, `group:artifact`, or an organisation such as `com.acme.*`. */
  readonly name: string
  readonly directory: string
}

/**
 * Matches the Ivy or sbt directory `organisation/module/version` and its direct subdirectories, and
 * captures the module's directory.
 */
const IVY_MODULE = /^(.+\/.+)\/\d[^/]*(?:\/[^/]+)?$/

/** Returns the target at the directory, or the organisation that contains it. */
export function targetAt(kind: ClaimTarget['kind'], directory: string): ClaimTarget {
  if (kind === 'organisation') return targetNamed(`${organisationAt(directory)}.*`)
  if (kind === 'group') return { kind, name: directory.replaceAll('/', '.'), directory }
  return { kind, name: formatGa(idsOf(directory)), directory }
}

/** Converts a name to its target. The name must already be validated. */
export function targetNamed(name: string): ClaimTarget {
  const [groupId = '', artifactId] = name.split(':')
  const directory = groupId.replace(/\.\*$/, '').replaceAll('.', '/')
  if (name.endsWith('.*')) return { kind: 'organisation', name, directory }
  if (artifactId === undefined) return { kind: 'group', name, directory }
  return { kind: 'artifact', name, directory: `${directory}/${artifactId}` }
}

export function parseClaimTarget(text: string): Result<ClaimTarget, Refusal> {
  const isValid =
    /^[^:/]+(?::[^:/]+)?$/.test(text) && parseSelector(text.replace(/^([^:]+)\.\*$/, '$1')).ok
  if (isValid) return ok(targetNamed(text))
  return invalidValue(text, `"${text}" is not a group or group:artifact.`)
}

/** Returns the groupId of a target, or the name of an organisation. */
export function groupIdOf({ name }: ClaimTarget): string {
  return name.replace(/:.*|\.\*$/s, '')
}

/** Returns the name to share if a library is a third party's: its organisation, if it has one. */
export function widestShareOf(target: ClaimTarget): string {
  const groupId = groupIdOf(target)
  const organisation = organisationOf(groupId)
  const hasNone = target.kind !== 'organisation' && isPrefixOnly(organisation)
  return hasNone ? groupId : `${organisation}.*`
}

/** Returns the target, followed by the group and the organisations that contain it. */
export function withEnclosing(target: ClaimTarget): readonly ClaimTarget[] {
  const organisations = organisationsAt(target.directory)
  if (target.kind !== 'organisation') return [...withGroup(target), ...organisations]
  return [target, ...organisations.filter(({ name }) => name !== target.name)]
}

/**
 * Returns the directory's organisation, and its root if that is wider. Stored claims such as
 * `fr.gouv.*` name a root, and keep covering it.
 */
function organisationsAt(directory: string): readonly ClaimTarget[] {
  const dotted = directory.replaceAll('/', '.')
  const names = new Set([organisationOf(dotted), rootOf(dotted)])
  return [...names].map((name) => targetNamed(`${name}.*`))
}

function withGroup(target: ClaimTarget): readonly ClaimTarget[] {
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

/** Returns the targets whose claims can prevent fetching the file from upstreams, widest last. */
export function targetsCovering(layout: LayoutPath): readonly ClaimTarget[] {
  const ownDirectory = layout.artifactDirectory
  if (layout.kind !== 'other') return withEnclosing(targetAt('artifact', ownDirectory))
  // A file outside Maven's layout may be in a group, artifact or version directory.
  const parent = parentOf(ownDirectory)
  const possibleArtifacts = [ownDirectory, parent].filter((path) => path !== '')
  const possibleGroups = [ownDirectory, parent, parentOf(parent)].filter((path) => path !== '')
  return [
    ...possibleArtifacts.map((directory) => targetAt('artifact', directory)),
    ...targetsClaimedBy(layout),
    ...possibleGroups.map((directory) => targetAt('group', directory)),
    ...organisationsAt(ownDirectory),
  ]
}
