/** One side of a comparison, and its implementation for a stored version. */
import type { Contents } from '../../api-types/contents.ts'
import type { ArchiveLocation } from '../../api-types/sources.ts'
import type { ZipEntry } from '../../base/zip-directory.ts'
import { type EffectivePom, EffectivePoms } from '../dependencies/effective-poms.ts'
import { readDescriptor } from '../dependencies/stored-poms.ts'
import { formatGa, formatGav, type Gav } from '../model/coordinates.ts'
import { fileOfKind, summaryOf, type VersionFile } from '../read/stored-versions.ts'
import { areProxies, notFoundRefusal } from '../search/details/artifact-details.ts'
import type { FoundFile } from '../store/found-file.ts'
import { orThrow, ReadFailure } from '../store/read-failure.ts'
import { type JarClasses, readClasses } from './classes/jar-classes.ts'
import type { Pause } from './classes/steps.ts'
import { openSources } from './sources/source-files.ts'
import { fail, type VisibleFiles } from './visible-files.ts'

export type SourceFiles = {
  readonly entries: ReadonlyMap<string, Pick<ZipEntry, 'sizeBytes' | 'crc32'>>
  readonly location?: ArchiveLocation
}

/** One part of a comparison, with what it has not checked. */
export type Part<T> = { readonly value: T; readonly notes: readonly string[] }

/** A method rejects with `ReadFailure` if its part cannot be read. */
export type Side = {
  readonly label: string
  /** A local jar may not reveal its version. */
  readonly version: string | undefined
  readonly origin: 'hosted' | 'proxied' | 'local'
  classes(): Promise<JarClasses>
  pom(): Promise<EffectivePom | undefined>
  contents(): Promise<Contents>
  sources(): Promise<SourceFiles>
}

type FindFile = (extension: string) => Promise<FoundFile | VersionFile | undefined>

/**
 * Whether a version is used before or after an upgrade. An old version may be blocked, so that people
 * can see how to leave it. That reveals its declarations and dependencies, but never its sources.
 */
export type Role = 'old' | 'new'

export async function openStoredSide(
  files: VisibleFiles,
  gav: Gav,
  pause: Pause,
  role: Role = 'new',
): Promise<Side> {
  const find: FindFile = async (extension) => {
    const stored = role === 'old' ? fileOfKind(await files.stored(gav), extension) : undefined
    const isBlocked =
      stored && files.parts.policy.blockOnFile(stored.layout, stored.stored.record.sums)
    return isBlocked ? stored : files.find({ ...gav, extension })
  }
  const { version } = gav
  const { repositories } = summaryOf(await files.stored(gav))
  const exists = repositories.length > 0 || (await files.find({ ...gav, extension: 'pom' }))
  if (!exists) throw new ReadFailure(notFoundRefusal(formatGav(gav)))
  const isProxied = areProxies(files.scope, repositories)
  return {
    label: version,
    version,
    origin: isProxied ? 'proxied' : 'hosted',
    classes: () => readStoredClasses(files, gav, find, pause),
    async pom() {
      const file = await find('pom')
      const bytes = file && orThrow(await readDescriptor(files.parts.store, file))
      return bytes && effectivePoms(files, isProxied).of(gav, bytes)
    },
    async contents() {
      const request = { artifact: formatGa(gav), version, ownOnly: isProxied }
      return orThrow(await files.parts.contents.ofCheckedVersion(files.scope, request))
    },
    sources: () => openSources(files, gav),
  }
}

async function readStoredClasses(
  files: VisibleFiles,
  gav: Gav,
  find: FindFile,
  pause: Pause,
): Promise<JarClasses> {
  const extension = fileOfKind(await files.stored(gav), 'war') ? 'war' : 'jar'
  const file = await find(extension)
  if (file === undefined) fail('not-found', `${formatGav(gav)} has no jar.`)
  const read = await readClasses(await files.open(file), pause)
  return read.ok ? read.value : fail('invalid', `${formatGav(gav)} ${read.error}.`)
}

/**
 * Returns a builder of effective POMs. Set `mayFetch` only for an upstream's POM, since a request
 * for the parent of a company's own POM could reveal an internal name.
 */
export function effectivePoms(files: VisibleFiles, mayFetch: boolean): EffectivePoms {
  const all = files.everywhere()
  return new EffectivePoms({
    async pom(gav) {
      const stored = fileOfKind(await all.stored(gav), 'pom')
      const file = stored ?? (mayFetch ? await all.find({ ...gav, extension: 'pom' }) : undefined)
      return file && orThrow(await readDescriptor(files.parts.store, file))
    },
  })
}
