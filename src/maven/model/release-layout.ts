/** Tells the files of releases from raw files, in the layouts of Maven, sbt and Ivy. */
import type { FileKind } from './coordinates.ts'
import type { LayoutPath } from './layout.ts'
import { mediaTypeOf } from './media-type.ts'
import { isSnapshot } from './version.ts'
import { type VersionRef, versionOfFile } from './version-membership.ts'

/** Ivy puts a file into a folder for its type, such as `jars`. Gradle's `ivy-publish` uses none. */
const IVY_NAME = /^(?:[a-z]+s\/)?[^/]+$/

const IVY_DESCRIPTOR = /^(?:ivys\/[^/]+|ivy-[^/]+)\.xml$/

const IVY_ATTACHMENT = /^(?:srcs|docs)\/|-(?:sources|javadoc)\./

const SITE_TYPE = /^(?:text\/(?:html|css|javascript)|image\/)/

/**
 * Returns the release that the file may belong to. A name in Ivy's layout could also be that of a
 * raw file, so only the version's other files can tell; see `readRelease`.
 */
export function possibleReleaseOf(layout: LayoutPath): VersionRef | undefined {
  if (layout.kind !== 'artifact' && layout.kind !== 'other') return undefined
  const owner = versionOfFile(layout)
  if (owner === undefined || isSnapshot(owner.version)) return undefined
  if (layout.kind === 'artifact' || layout.version !== undefined) return owner
  const isIvyName = IVY_NAME.test(nameIn(owner, layout.path))
  return isIvyName && !SITE_TYPE.test(mediaTypeOf(layout.path)) ? owner : undefined
}

/** Returns the part that an Ivy file plays in Maven's terms: its descriptor is the POM. */
export function ivyKindOf(release: VersionRef, path: string): FileKind {
  const name = nameIn(release, path)
  if (IVY_DESCRIPTOR.test(name)) return { extension: 'pom' }
  const extension = name.slice(name.lastIndexOf('.') + 1)
  return IVY_ATTACHMENT.test(name) ? { classifier: 'attached', extension } : { extension }
}

function nameIn({ artifactDirectory, version }: VersionRef, path: string): string {
  return path.slice(`${artifactDirectory}/${version}/`.length)
}
