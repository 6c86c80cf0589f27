/** Makes Maven ask Aether, whatever mirrors a `settings.xml` has had before. Pure. */
import { type MavenServer, mirrorLines, mirrorOfFor } from '../../../base/build-settings/maven.ts'
import { isSameServer } from '../../../build-tools/maven-central.ts'
import {
  isMirrorOf,
  MAVEN_CENTRAL,
  type Mirrored,
  mirrorFor,
} from '../../../build-tools/mirror-of.ts'
import { escapeXml } from '../../../maven/index.ts'
import { type SettingsFile, textIn } from './settings-file.ts'
import { commentOut, setChild, type XmlElement } from './xml-edit.ts'

export type Mirror = {
  readonly id: string
  readonly mirrorOf: string
  readonly url: string
  /** It is in the settings of Maven's installation, which are not ours to change. */
  readonly isGlobal: boolean
}

export type MirrorPlan = MavenServer & {
  /** Whether the user can get Maven Central from the server. */
  readonly hasCentral: boolean
  /** The `<mirrorOf>` that the user has asked for. */
  readonly mirrorOf: string | undefined
  /** The settings of Maven's installation. */
  readonly global: SettingsFile | undefined
}

/** Begins the comment that a replaced mirror or profile becomes. `--undo` searches for it. */
export const REPLACED_NOTE = 'Replaced by aether'

/** The mirrors of other servers that take, or could take, requests that are meant for this one. */
export function olderMirrors(file: SettingsFile, plan: MirrorPlan): readonly Mirror[] {
  return mirrorsOf(file, plan).filter((mirror) => isOlder(mirror, plan))
}

/** The mirrors of other servers to which Maven sends what is meant for this one. */
export function winningMirrors(file: SettingsFile, plan: MirrorPlan): readonly Mirror[] {
  const mirrors = mirrorsOf(file, plan)
  const winners = new Set(meantFor(plan).flatMap((each) => mirrorFor(mirrors, each) ?? []))
  return [...winners].filter((mirror) => !isOwn(mirror, plan))
}

/** The mirror by which Maven asks this server for Central, if it does. */
export function centralMirror(file: SettingsFile, plan: MirrorPlan): Mirror | undefined {
  const mirror = mirrorFor(mirrorsOf(file, plan), MAVEN_CENTRAL)
  return mirror && isOwn(mirror, plan) ? mirror : undefined
}

/**
 * The file without the older mirrors, which become comments. Without a replacement for Central
 * they stay for everything but this server.
 */
export function withoutOlderMirrors(file: SettingsFile, plan: MirrorPlan): SettingsFile {
  const older = file.entries('mirrors').filter((each) => isOpen(each) && isOlder(read(each), plan))
  // The last one first, so that the offsets of the others hold.
  return file.edit((xml) =>
    older.reduceRight((text, entry) => {
      const { id, mirrorOf } = read(entry)
      const stays = wantedBy(plan) === undefined && id !== plan.id
      if (!stays) return commentOut(text, entry, REPLACED_NOTE)
      return setChild(text, entry, 'mirrorOf', escapeXml(`!${plan.id},${mirrorOf}`))
    }, xml),
  )
}

/**
 * The file with the server's own mirror, if it needs one. That comes first, and takes over the
 * `*` of a mirror that it has `replaced`. A `<mirrorOf>` that the user has changed stays.
 */
export function withMirror(
  file: SettingsFile,
  plan: MirrorPlan,
  replaced: readonly Mirror[],
): SettingsFile {
  const own = file.entry('mirrors', plan.id)
  const present = own && read(own).mirrorOf
  const widest = replaced
    .map(({ mirrorOf }) => mirrorOf)
    .find((each) => each.includes('*') && isMirrorOf(each, MAVEN_CENTRAL))
  const kept = present && isMirrorOf(present, MAVEN_CENTRAL) ? present : undefined
  const forCentral = plan.hasCentral ? (widest ?? kept ?? MAVEN_CENTRAL.id) : kept
  // A mirror of the installation cannot be changed, only preceded.
  const shield = replaced.some(({ isGlobal }) => isGlobal) ? plan.id : undefined
  const mirrorOf = mirrorOfFor(plan, plan.mirrorOf ?? forCentral ?? shield)
  if (mirrorOf === undefined) return file
  const text = escapeXml(mirrorOf)
  if (own !== undefined) {
    return mirrorOf === present ? file : file.edit((xml) => setChild(xml, own, 'mirrorOf', text))
  }
  const isDone = plan.mirrorOf === undefined && replaced.length === 0 && centralMirror(file, plan)
  if (isDone) return file
  return file.addFirst('mirrors', mirrorLines(plan, text))
}

/** Another server may have the same host, and a path of its own. */
function isOwn({ url }: Mirror, { baseUrl }: MirrorPlan): boolean {
  const { pathname } = new URL(`${baseUrl}/repository/`)
  return isSameServer(url, baseUrl) && URL.parse(url)?.pathname.startsWith(pathname) === true
}

function isOlder(mirror: Mirror, plan: MirrorPlan): boolean {
  if (isOwn(mirror, plan)) return false
  // Maven would send it the token.
  if (mirror.id === plan.id) return true
  return meantFor(plan).some((repository) => isMirrorOf(mirror.mirrorOf, repository))
}

function wantedBy({ mirrorOf, hasCentral }: MirrorPlan): string | undefined {
  return mirrorOf ?? (hasCentral ? MAVEN_CENTRAL.id : undefined)
}

/** The repositories whose requests should reach the server. */
function meantFor(plan: MirrorPlan): readonly Mirrored[] {
  const isExternal = !['localhost', '127.0.0.1'].includes(new URL(plan.baseUrl).hostname)
  const own = { id: plan.id, isExternal }
  return isMirrorOf(wantedBy(plan) ?? '', MAVEN_CENTRAL) ? [own, MAVEN_CENTRAL] : [own]
}

/** In Maven's order. One of the user hides one of the installation with the same id. */
function mirrorsOf(file: SettingsFile, { global }: MirrorPlan): readonly Mirror[] {
  const own = file.entries('mirrors').filter(isOpen).map(read)
  const others = (global?.entries('mirrors') ?? []).filter(isOpen).map(read)
  const visible = others.filter(({ id }) => file.entry('mirrors', id) === undefined)
  return [...own, ...visible.map((mirror) => ({ ...mirror, isGlobal: true }))]
}

/** A blocked mirror is how Maven forbids plain HTTP. */
function isOpen(mirror: XmlElement): boolean {
  return textIn(mirror, 'blocked') !== 'true'
}

function read(mirror: XmlElement): Mirror {
  const id = textIn(mirror, 'id')
  return { id, mirrorOf: textIn(mirror, 'mirrorOf'), url: textIn(mirror, 'url'), isGlobal: false }
}
