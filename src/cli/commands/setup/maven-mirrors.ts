/**
 * Edits the mirrors in a `settings.xml`, so that Maven sends its requests to Aether whichever
 * mirrors were configured before. Performs no I/O.
 */

import {
  isExternalUrl,
  type MavenServer,
  mirrorIdOf,
  mirrorLinesAt,
  mirrorOfFor,
} from '../../../base/build-settings/maven.ts'
import { ALL_EXTERNAL, xmlText } from '../../../base/build-settings/snippet.ts'
import type { Variables } from '../../../build-tools/installations.ts'
import {
  isMirrorOf,
  MAVEN_CENTRAL,
  type MirroredRepository,
  mirrorFor,
} from '../../../build-tools/mirror-of.ts'
import { addedMark, REPLACED_NOTE } from './marks.ts'
import { repositoryAt } from './server-urls.ts'
import { type SettingsFile, textIn } from './settings-file.ts'
import { commentOut, setChild, supersede, type XmlElement } from './xml-edit.ts'

export type Mirror = {
  readonly id: string
  readonly mirrorOf: string
  readonly url: string
  /** True if the mirror is in the Maven installation's settings, which Aether never modifies. */
  readonly isGlobal: boolean
}

export type MirrorPlan = MavenServer & {
  /** Whether the user can download Maven Central's artifacts through this server. */
  readonly hasCentral: boolean
  /** The `<mirrorOf>` value that the user requested. */
  readonly mirrorOf: string | undefined
  /** The Maven installation's settings. */
  readonly global: SettingsFile | undefined
  /** The IDs with which the current project deploys. */
  readonly deployIds: readonly string[]
  readonly env: Variables
}

/** A `<mirrorOf>` value that matches no repository. */
export const NOTHING = '!*'

/** Returns the mirrors of other servers that could intercept requests meant for this server. */
export function conflictingMirrors(file: SettingsFile, plan: MirrorPlan): readonly Mirror[] {
  return mirrorsOf(file, plan).filter((mirror) => isConflicting(mirror, plan))
}

/** Returns the mirrors of other servers that Maven actually selects instead of this server. */
export function winningMirrors(file: SettingsFile, plan: MirrorPlan): readonly Mirror[] {
  const mirrors = mirrorsOf(file, plan)
  const winners = new Set(
    repositoriesToServe(plan).flatMap((each) => mirrorFor(mirrors, each) ?? []),
  )
  return [...winners].filter((mirror) => !pointsToServer(mirror, plan))
}

/** Returns the mirror that Maven selects for a repository, if it points to this server. */
export function ownMirror(
  file: SettingsFile,
  plan: MirrorPlan,
  repository: MirroredRepository = MAVEN_CENTRAL,
): Mirror | undefined {
  const mirror = mirrorFor(mirrorsOf(file, plan), repository)
  return mirror && pointsToServer(mirror, plan) ? mirror : undefined
}

export function withoutConflictingMirrors(file: SettingsFile, plan: MirrorPlan): SettingsFile {
  const conflicting = file
    .entries('mirrors')
    .filter((each) => isUnblocked(each) && isConflicting(parseMirror(each), plan))
  // Edit the last mirror first, so that the offsets of the others stay valid.
  return file.edit((xml) =>
    conflicting.reduceRight((text, entry) => commentOut(text, entry, REPLACED_NOTE), xml),
  )
}

/**
 * Adds this server's mirror at the top of the list, if it is needed, or updates the `<mirrorOf>` of
 * the existing mirror.
 */
export function withMirror(
  before: SettingsFile,
  plan: MirrorPlan,
  replaced: readonly Mirror[],
): SettingsFile {
  const file = withoutDeployIds(before, plan)
  const mirrorId = mirrorIdOf(plan.id)
  const own = file.entry('mirrors', mirrorId)
  const currentPattern = own && parseMirror(own).mirrorOf
  const usesDefaults = plan.mirrorOf === undefined && replaced.length === 0
  const keepsUsersMirror = usesDefaults && (ownMirror(file, plan)?.id ?? mirrorId) !== mirrorId
  if (keepsUsersMirror && ownMirror(file, plan, profileRepository(plan))) return file
  const wanted = keepsUsersMirror ? currentPattern : choosePattern(plan, currentPattern, replaced)
  const mirrorOf = mirrorOfFor(plan, wanted)
  const url = `${plan.baseUrl}/repository/public`
  const changed = own
    ? file.edit((xml) => setChild(xml, own, 'mirrorOf', xmlText(mirrorOf)))
    : file.addFirst('mirrors', mirrorLinesAt(url, mirrorId, mirrorOf))
  return isMirrorOf(mirrorOf, MAVEN_CENTRAL) ? withoutGlobalCentral(changed, plan) : changed
}

/**
 * Moves the mirror through which Maven reads from this server to the ID for reading, if builds also
 * deploy with its ID. See `mirrorIdOf`.
 */
function withoutDeployIds(before: SettingsFile, plan: MirrorPlan): SettingsFile {
  const mirrorId = mirrorIdOf(plan.id)
  const shared = [MAVEN_CENTRAL, profileRepository(plan)]
    .flatMap((repository) => ownMirror(before, plan, repository) ?? [])
    .find(({ id }) => id !== mirrorId && [plan.id, ...plan.deployIds].includes(id))
  if (shared === undefined) return before
  const own = before.entry('mirrors', mirrorId)
  if (own !== undefined && isMirrorOf(textIn(own, 'mirrorOf'), MAVEN_CENTRAL)) return before
  const file = own ? before.remove('mirrors', own) : before
  const lines = mirrorLinesAt(shared.url, mirrorId, shared.mirrorOf)
  const entry = file.entry('mirrors', shared.id)
  if (entry === undefined) return file.add('mirrors', lines)
  const isFromSetup = shared.id === plan.id && shared.url.endsWith('/repository/public')
  return file.edit((xml) =>
    isFromSetup
      ? setChild(xml, entry, 'id', xmlText(mirrorId))
      : supersede(xml, entry, lines, REPLACED_NOTE),
  )
}

/**
 * Disables the installation's mirrors of exactly `central`, which Maven prefers to any pattern. A
 * user mirror with the same ID hides them.
 */
function withoutGlobalCentral(file: SettingsFile, plan: MirrorPlan): SettingsFile {
  return mirrorsOf(file, plan)
    .filter(({ isGlobal, mirrorOf }) => isGlobal && mirrorOf === MAVEN_CENTRAL.id)
    .reduce((changed, { id, url }) => {
      const lines = mirrorLinesAt(url, id, NOTHING).toSpliced(1, 0, `  ${addedMark(plan.id)}`)
      return changed.add('mirrors', lines)
    }, file)
}

/**
 * Chooses the `<mirrorOf>` pattern for this server's mirror. Unless the user requested a pattern,
 * it inherits the `*` pattern of a `replaced` mirror, or keeps a current pattern that covers
 * Central.
 */
function choosePattern(
  plan: MirrorPlan,
  currentPattern: string | undefined,
  replaced: readonly Mirror[],
): string | undefined {
  if (plan.mirrorOf !== undefined) return plan.mirrorOf
  const wildcardMirror = replaced.find(
    ({ mirrorOf }) => mirrorOf.includes('*') && isMirrorOf(mirrorOf, MAVEN_CENTRAL),
  )
  if (plan.hasCentral && wildcardMirror !== undefined) return wildcardMirror.mirrorOf
  if (currentPattern && isMirrorOf(currentPattern, MAVEN_CENTRAL)) return currentPattern
  return plan.hasCentral ? ALL_EXTERNAL : currentPattern
}

function pointsToServer({ url }: Mirror, plan: MirrorPlan): boolean {
  return repositoryAt(url, plan) !== undefined
}

function isConflicting(mirror: Mirror, plan: MirrorPlan): boolean {
  if (pointsToServer(mirror, plan)) return false
  // Maven would send this server's token to a mirror with the same ID.
  if ([plan.id, mirrorIdOf(plan.id)].includes(mirror.id)) return true
  // A mirror of only the server's own ID wins over every pattern.
  if (!servesCentral(plan)) return false
  return repositoriesToServe(plan).some((repository) => isMirrorOf(mirror.mirrorOf, repository))
}

function servesCentral({ mirrorOf, hasCentral }: MirrorPlan): boolean {
  return mirrorOf !== undefined || hasCentral
}

/** Returns the repositories whose requests should reach this server. */
function repositoriesToServe(plan: MirrorPlan): readonly MirroredRepository[] {
  return [profileRepository(plan), ...(servesCentral(plan) ? [MAVEN_CENTRAL] : [])]
}

export function profileRepository({ id, baseUrl }: MavenServer): MirroredRepository {
  return { id, isExternal: isExternalUrl(baseUrl) }
}

/** Returns the mirrors in Maven's order. A user mirror hides a global mirror with the same ID. */
export function mirrorsOf(file: SettingsFile, { global }: MirrorPlan): readonly Mirror[] {
  const userMirrors = file.entries('mirrors').filter(isUnblocked).map(parseMirror)
  const globalMirrors = (global?.entries('mirrors') ?? []).filter(isUnblocked).map(parseMirror)
  const visible = globalMirrors.filter(({ id }) => file.entry('mirrors', id) === undefined)
  return [...userMirrors, ...visible.map((mirror) => ({ ...mirror, isGlobal: true }))]
}

/** Describes a mirror. Credentials are removed from its URL. */
export function describeMirror({ id, mirrorOf, url }: Mirror): string {
  return `the mirror ${id} of ${mirrorOf} (${url.replace(/\/\/[^/]*@/, '//')})`
}

/** Reports whether a mirror is not blocked. Maven uses a blocked mirror to forbid plain HTTP. */
function isUnblocked(mirror: XmlElement): boolean {
  return textIn(mirror, 'blocked') !== 'true'
}

function parseMirror(mirror: XmlElement): Mirror {
  const id = textIn(mirror, 'id')
  return { id, mirrorOf: textIn(mirror, 'mirrorOf'), url: textIn(mirror, 'url'), isGlobal: false }
}
