/**
 * Edits the mirrors in a `settings.xml`, so that Maven sends its requests to Aether whichever
 * mirrors were configured before. Performs no I/O.
 */

import {
  isExternalUrl,
  type MavenServer,
  mirrorLines,
  mirrorOfFor,
} from '../../../base/build-settings/maven.ts'
import { ALL_EXTERNAL } from '../../../base/build-settings/snippet.ts'
import {
  isMirrorOf,
  MAVEN_CENTRAL,
  type MirroredRepository,
  mirrorFor,
} from '../../../build-tools/mirror-of.ts'
import { isSameServer } from '../../../build-tools/same-server.ts'
import { escapeXml } from '../../../maven/index.ts'
import { type SettingsFile, textIn } from './settings-file.ts'
import { commentOut, setChild, type XmlElement } from './xml-edit.ts'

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
}

/** Start of the XML comment that wraps a replaced mirror or profile. `--undo` searches for it. */
export const REPLACED_NOTE = 'Replaced by aether'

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

/**
 * Comments out the conflicting mirrors. If this server will not mirror anything, a mirror with
 * another ID is kept instead, with this server excluded from its `<mirrorOf>`.
 */
export function withoutConflictingMirrors(file: SettingsFile, plan: MirrorPlan): SettingsFile {
  const conflicting = file
    .entries('mirrors')
    .filter((each) => isUnblocked(each) && isConflicting(parseMirror(each), plan))
  // Edit the last mirror first, so that the offsets of the others stay valid.
  return file.edit((xml) =>
    conflicting.reduceRight((text, entry) => {
      const { id, mirrorOf } = parseMirror(entry)
      const isKept = desiredMirrorOf(plan) === undefined && id !== plan.id
      if (!isKept) return commentOut(text, entry, REPLACED_NOTE)
      return setChild(text, entry, 'mirrorOf', escapeXml(`!${plan.id},${mirrorOf}`))
    }, xml),
  )
}

/**
 * Adds this server's mirror at the top of the list, if it is needed, or updates the `<mirrorOf>` of
 * the existing mirror.
 */
export function withMirror(
  file: SettingsFile,
  plan: MirrorPlan,
  replaced: readonly Mirror[],
): SettingsFile {
  const own = file.entry('mirrors', plan.id)
  const currentPattern = own && parseMirror(own).mirrorOf
  const mirrorOf = mirrorOfFor(plan, choosePattern(plan, currentPattern, replaced))
  if (mirrorOf === undefined) return file
  const text = escapeXml(mirrorOf)
  if (own !== undefined) {
    return mirrorOf === currentPattern
      ? file
      : file.edit((xml) => setChild(xml, own, 'mirrorOf', text))
  }
  const usesDefaults = plan.mirrorOf === undefined && replaced.length === 0
  if (usesDefaults && ownMirror(file, plan) !== undefined) return file
  return file.addFirst('mirrors', mirrorLines(plan, text))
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
  // Maven prefers a mirror of the exact id to any pattern, even a mirror of its installation.
  const isCentralTaken = plan.global
    ?.entries('mirrors')
    .some((each) => textIn(each, 'mirrorOf') === MAVEN_CENTRAL.id)
  if (plan.hasCentral) return isCentralTaken ? MAVEN_CENTRAL.id : ALL_EXTERNAL
  // A global mirror cannot be edited, so override it with a user mirror for this server's ID.
  return replaced.some(({ isGlobal }) => isGlobal) ? plan.id : undefined
}

/**
 * Reports whether a mirror points to this server. The path is compared too, because another server
 * may share the host.
 */
function pointsToServer({ url }: Mirror, { baseUrl }: MirrorPlan): boolean {
  const { pathname } = new URL(`${baseUrl}/repository/`)
  return isSameServer(url, baseUrl) && URL.parse(url)?.pathname.startsWith(pathname) === true
}

function isConflicting(mirror: Mirror, plan: MirrorPlan): boolean {
  if (pointsToServer(mirror, plan)) return false
  // Maven would send this server's token to a mirror with the same ID.
  if (mirror.id === plan.id) return true
  return repositoriesToServe(plan).some((repository) => isMirrorOf(mirror.mirrorOf, repository))
}

function desiredMirrorOf({ mirrorOf, hasCentral }: MirrorPlan): string | undefined {
  return mirrorOf ?? (hasCentral ? ALL_EXTERNAL : undefined)
}

/** Returns the repositories whose requests should reach this server. */
function repositoriesToServe(plan: MirrorPlan): readonly MirroredRepository[] {
  const own = { id: plan.id, isExternal: isExternalUrl(plan.baseUrl) }
  return isMirrorOf(desiredMirrorOf(plan) ?? '', MAVEN_CENTRAL) ? [own, MAVEN_CENTRAL] : [own]
}

/** Returns the mirrors in Maven's order. A user mirror hides a global mirror with the same ID. */
function mirrorsOf(file: SettingsFile, { global }: MirrorPlan): readonly Mirror[] {
  const userMirrors = file.entries('mirrors').filter(isUnblocked).map(parseMirror)
  const globalMirrors = (global?.entries('mirrors') ?? []).filter(isUnblocked).map(parseMirror)
  const visible = globalMirrors.filter(({ id }) => file.entry('mirrors', id) === undefined)
  return [...userMirrors, ...visible.map((mirror) => ({ ...mirror, isGlobal: true }))]
}

/** Reports whether a mirror is not blocked. Maven uses a blocked mirror to forbid plain HTTP. */
function isUnblocked(mirror: XmlElement): boolean {
  return textIn(mirror, 'blocked') !== 'true'
}

function parseMirror(mirror: XmlElement): Mirror {
  const id = textIn(mirror, 'id')
  return { id, mirrorOf: textIn(mirror, 'mirrorOf'), url: textIn(mirror, 'url'), isGlobal: false }
}
