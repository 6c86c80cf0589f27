/** Finds the few POMs of a site that may manage the versions of its projects. */
import type { Pace } from '../../base/pace.ts'
import { POM_BYTES_MAX } from '../../base/pom-limit.ts'
import { ok, type Result } from '../../base/result.ts'
import type { AdminCall } from '../../slice/index.ts'
import { hasBomName } from '../dependencies/closure/boms.ts'
import { type DeclaredPom, parseDeclaredPom } from '../dependencies/declared-pom.ts'
import { formatGa, formatGav, type Gav } from '../model/coordinates.ts'
import type { Refusal } from '../model/refusal.ts'
import { compareVersions } from '../model/version.ts'
import type { Reader } from '../read/reader.ts'
import type { Repositories } from '../repositories/repository.ts'
import { readContent } from '../store/content.ts'
import type { ArtifactStore } from '../store/store.ts'
import { filesAmong, gavOf, type SiteFile } from './site-contents.ts'
import { PERMANENT_ERRORS } from './site-inventory.ts'

export type SiteBomsParts = {
  readonly repositories: Repositories
  readonly reader: Reader
  readonly store: ArtifactStore
  readonly pace: Pace
}

export type Task = Pick<AdminCall, 'progress' | 'signal'>

type SitePom = Gav &
  Pick<DeclaredPom, 'packaging' | 'parent'> & {
    readonly isHosted: boolean
    /** The number of versions that it manages or imports itself. */
    readonly rules: number
  }

/** Limit on hosted BOMs. A company has a few, and the parent of each multi-module library. */
const HOSTED_MAX = 20

/** Limits on guessed BOMs, each of which may bring another version of every library. */
const GUESSES_MAX = 10
const VERSIONS_MAX = 2

/**
 * Returns the newest hosted BOMs. Unless the projects name their own, it also guesses the others:
 * the largest ones in their newest versions, except for the parents of third-party libraries.
 */
export async function bomsAmong(
  parts: SiteBomsParts,
  names: readonly string[],
  isForProjects: boolean,
  { progress, signal }: Task,
): Promise<Result<readonly Gav[], Refusal>> {
  const files = isForProjects ? newestWithoutJar(names) : filesAmong(names, 'pom')
  const poms = new Map<string, SitePom>()
  for (const [done, file] of files.entries()) {
    signal.throwIfAborted()
    progress({ message: "Reading the site's POMs", done, total: files.length })
    await parts.pace.pause()
    const pom = await readPom(parts, file, isForProjects)
    if (!pom.ok && !PERMANENT_ERRORS.has(pom.error.kind)) return pom
    if (pom.ok && pom.value) poms.set(formatGav(pom.value), pom.value)
  }
  const all = [...poms.values()]
  const librariesAndParents = new Set(all.filter(({ packaging }) => packaging !== 'pom'))
  for (const { parent } of librariesAndParents) {
    const found = parent && poms.get(formatGav(parent))
    if (found) librariesAndParents.add(found)
  }
  const managers = all.filter(({ packaging }) => packaging === 'pom')
  const hosted = managers.filter(({ isHosted }) => isHosted)
  const guesses = managers.filter(
    (pom) => !pom.isHosted && (hasBomName(pom) || !librariesAndParents.has(pom)),
  )
  return ok([
    ...largest(newest(hosted, 1), HOSTED_MAX),
    ...largest(newest(guesses, VERSIONS_MAX), GUESSES_MAX),
  ])
}

function newestWithoutJar(names: readonly string[]): readonly SiteFile[] {
  const recorded = new Set(names)
  const withoutJar = names.filter((name) => !recorded.has(name.replace(/\.pom$/, '.jar')))
  const files = filesAmong(withoutJar, 'pom').map((file) => ({ ...file, ...gavOf(file) }))
  return newest(files, 1)
}

function newest<T extends Gav>(all: readonly T[], versionsMax: number): readonly T[] {
  return [...Map.groupBy(all, formatGa).values()].flatMap((versions) =>
    versions.sort((a, b) => compareVersions(b.version, a.version)).slice(0, versionsMax),
  )
}

function largest(poms: readonly SitePom[], countMax: number): readonly Gav[] {
  return poms
    .toSorted((a, b) => b.rules - a.rules)
    .slice(0, countMax)
    .map(({ groupId, artifactId, version }) => ({ groupId, artifactId, version }))
}

async function readPom(
  { repositories, reader, store }: SiteBomsParts,
  file: SiteFile,
  isHostedOnly: boolean,
): Promise<Result<SitePom | undefined, Refusal>> {
  const repository = repositories.find(file.repository)
  if (!repository.ok) return repository
  const found = await reader.file(repository.value, file.layout)
  if (!found.ok) return found
  const { sizeBytes, origin } = found.value.stored.record
  const isHosted = origin === undefined
  if (sizeBytes > POM_BYTES_MAX || (isHostedOnly && !isHosted)) return ok(undefined)
  const source = await reader.source(found.value)
  if (!source.ok) return source
  const bytes = await readContent(store.blobs, source.value)
  if (!bytes.ok) return bytes
  const pom = parseDeclaredPom(bytes.value)
  if (!pom.ok) return ok(undefined)
  const { packaging, parent, managed } = pom.value
  return ok({ ...gavOf(file), packaging, parent, isHosted, rules: managed.length })
}
