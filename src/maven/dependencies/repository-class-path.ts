import { POM_BYTES_MAX } from '../../base/pom-limit.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { Semaphore } from '../../base/semaphore.ts'
import type { ClassPathQuery, ResolvedClassPath, Target } from '../../slice/index.ts'
import {
  artifactPath,
  type Coordinates,
  formatCoordinates,
  formatGa,
  formatGav,
  type Gav,
  parseCoordinates,
} from '../model/coordinates.ts'
import { METADATA_FILE, parseLayout } from '../model/layout.ts'
import { parseMetadataHint } from '../model/metadata/metadata-hint.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { withoutHiddenBlock } from '../policy/access/hidden-blocks.ts'
import type { Reader } from '../read/reader.ts'
import { isBuildPomOf } from '../read/stored-versions.ts'
import { membersOf, type Repositories, type Repository } from '../repositories/repository.ts'
import { readContent, readPieces } from '../store/content.ts'
import type { FoundFile } from '../store/found-file.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import { describeNeededBy, resolveClassPath } from './class-path.ts'
import { isEmptyPom } from './declared-pom.ts'
import { GradleMetadata } from './gradle-metadata.ts'
import { type JarSource, listedClassPath } from './listed-class-path.ts'
import type { Withheld } from './pom-source.ts'
import { systemPropertiesOf } from './profile-activation.ts'

export type RepositoryParts = {
  readonly repositories: Repositories
  readonly reader: Reader
  readonly store: ArtifactStore
  readonly tree: Tree
}

/**
 * Limit on concurrent reads: enough to hide upstream latency, but few enough to leave capacity for
 * builds.
 */
const READS_MAX = 8

/**
 * Resolves the class path of a jar in a hosted repository. An error's `detail` is for use in a
 * longer message.
 */
export async function classPathOf(
  query: ClassPathQuery,
  parts: RepositoryParts,
): Promise<Result<ResolvedClassPath, Refusal>> {
  const project = parseCoordinates(query.artifact)
  if (!project.ok) return err(refusal('invalid', project.error.detail))
  const source = new RepositorySource(project.value, query, parts)
  const system = systemPropertiesOf(query.java, query.platform, query.arch)
  const gradle = new GradleMetadata(source)
  try {
    const resolved = await (query.list === undefined
      ? resolveClassPath(project.value, gradle, system, await source.isBuiltByMaven4())
      : listedClassPath(project.value, query.list, source))
    if (!resolved.ok) {
      const { detail, missing } = resolved.error
      return err(refusal('invalid', missing ? `${detail}. ${source.hint()}` : detail))
    }
    const jars = resolved.value.jars.map(({ file, neededBy }) => ({
      artifact: formatCoordinates(file),
      open: () => source.open(file, describeNeededBy(neededBy)),
    }))
    const files = resolved.value.jars.map(({ file }) => file)
    const gradleWarnings = gradle.warningsOf(project.value, files, query.embeddedPom !== undefined)
    return ok({ jars, warnings: [...resolved.value.warnings, ...gradleWarnings] })
  } catch (cause) {
    if (cause instanceof SourceFailure) return err(refusal('unavailable', cause.message))
    throw cause
  }
}

/** Thrown if a repository or upstream is unavailable, so the class path cannot be determined. */
class SourceFailure extends Error {}

/**
 * Reads dependencies from the members of `public` and from the other hosted repositories, as far as
 * the caller may read them. The project's own POM is looked up in all hosted repositories.
 */
class RepositorySource implements JarSource {
  readonly #project: Gav
  readonly #query: ClassPathQuery
  readonly #parts: RepositoryParts
  readonly #readSlots = new Semaphore(READS_MAX, Number.POSITIVE_INFINITY)

  constructor(project: Gav, query: ClassPathQuery, parts: RepositoryParts) {
    this.#project = project
    this.#query = query
    this.#parts = parts
  }

  async pom(gav: Gav): Promise<Uint8Array | Withheld | undefined> {
    if (formatGav(gav) !== formatGav(this.#project)) {
      return this.#readSlots.run(() => this.#read(gav, this.#repositoryFor(gav)))
    }
    const deployed = await this.#read(gav, this.#parts.repositories.allHosted())
    if (!isEmptyPom(deployed)) return deployed
    return this.#query.embeddedPom ?? deployed
  }

  async isBuiltByMaven4(): Promise<boolean> {
    const { groupId, artifactId, version } = this.#project
    const file = { groupId, artifactId, version, extension: 'pom' }
    const hosted = this.#parts.repositories.allHosted()
    const buildPom = await this.#find({ ...file, classifier: 'build' }, hosted)
    if (!buildPom.ok && buildPom.error.kind === 'unavailable') {
      throw new SourceFailure(`its POM cannot be read: ${clauseOf(buildPom.error)}`)
    }
    if (!buildPom.ok) return false
    const pom = await this.#find(file, hosted)
    return !pom.ok || isBuildPomOf(pom.value, buildPom.value)
  }

  async versions(groupId: string, artifactId: string): Promise<readonly string[]> {
    const layout = parseLayout(`${groupId.replaceAll('.', '/')}/${artifactId}/${METADATA_FILE}`)
    if (layout.kind !== 'metadata') return []
    const repository = this.#repositoryFor({ groupId, artifactId })
    const read = await this.#parts.reader.metadata(repository, layout)
    if (!read.ok && (read.error.kind === 'not-found' || isWithheld(read.error))) return []
    const metadata = read.ok ? parseMetadataHint(read.value.bytes) : read
    if (metadata.ok) return metadata.value.versions ?? []
    const name = formatGa({ groupId, artifactId })
    throw new SourceFailure(`the versions of ${name} cannot be read: ${clauseOf(metadata.error)}`)
  }

  async has(file: Coordinates): Promise<boolean> {
    const found = await this.#readSlots.run(() => this.#find(file, this.#repositoryFor(file)))
    const isMissing = found?.ok === false && found.error.kind === 'not-found'
    return !isMissing
  }

  /**
   * Opens a jar for download. `neededBy` is a suffix for error messages that says what needs the
   * jar.
   */
  async open(file: Coordinates, neededBy: string) {
    const { reader, store } = this.#parts
    const name = formatCoordinates(file)
    const refuse = (cause: Refusal) => {
      const detail =
        cause.kind === 'not-found'
          ? `no repository has ${name}${neededBy}. ${this.hint()}`
          : `${name}${neededBy} cannot be downloaded: ${clauseOf(cause)}`
      return err(refusal(cause.kind, detail))
    }
    const found = await this.#find(file, this.#repositoryFor(file), { isDownload: true })
    if (!found.ok) return refuse(found.error)
    const source = await reader.source(found.value)
    if (!source.ok) return refuse(source.error)
    return ok({
      sha256: found.value.stored.record.sums.sha256,
      bytes: readPieces(store.blobs, source.value),
    })
  }

  /** Returns the advice to show when no repository has a file. */
  hint(): string {
    if (!this.#query.caller.may('read')) {
      return 'Only artifacts that this token can read were searched'
    }
    const hasUpstream = this.#parts.repositories.proxies().length > 0
    return hasUpstream
      ? "Deploy it, or ask 'aether why' why no upstream supplies it"
      : 'Deploy it, or add an upstream: aether repo add central'
  }

  async #read(gav: Gav, repository: Repository): Promise<Uint8Array | Withheld | undefined> {
    const { reader, store } = this.#parts
    const found = await this.#find({ ...gav, extension: 'pom' }, repository)
    if (found.ok && found.value.stored.record.sizeBytes > POM_BYTES_MAX) {
      return { reason: `its POM has more than ${POM_BYTES_MAX} bytes` }
    }
    const source = found.ok ? await reader.source(found.value) : found
    const bytes = source.ok ? await readContent(store.blobs, source.value) : source
    if (bytes.ok) return bytes.value
    if (bytes.error.kind === 'not-found') return undefined
    if (isWithheld(bytes.error)) return { reason: clauseOf(bytes.error) }
    throw new SourceFailure(`the POM of ${formatGav(gav)} cannot be read: ${clauseOf(bytes.error)}`)
  }

  async #find(
    file: Coordinates,
    repository: Repository,
    { isDownload = false } = {},
  ): Promise<Result<FoundFile, Refusal>> {
    const layout = parseLayout(artifactPath(file))
    if (layout.kind !== 'artifact') {
      return err(refusal('not-found', 'The coordinates do not identify a file.'))
    }
    const { caller } = this.#query
    const use = { principal: caller, isDownload }
    const found = await this.#parts.reader.file(repository, { ...layout, coordinates: file }, use)
    if (found.ok) return found
    const isHidden = found.error.namesOtherRepository && !caller.may('read')
    if (isHidden) return err(refusal('not-found', 'No repository has it.'))
    const request = { name: repository.name, layout }
    return err(await withoutHiddenBlock(this.#parts, caller, request, found.error))
  }

  #repositoryFor({ groupId, artifactId }: Target): Repository {
    const { repositories } = this.#parts
    const publicGroup = repositories.find('public')
    const members = new Set([
      ...(publicGroup.ok ? membersOf(publicGroup.value) : []),
      ...repositories.hosted(),
    ])
    const readable = [...members].filter(({ name }) =>
      this.#query.caller.may('read', { repository: name, groupId, artifactId }),
    )
    return { type: 'group', name: 'public', members: readable }
  }
}

function isWithheld({ kind }: Refusal): boolean {
  return kind === 'blocked' || kind === 'withheld'
}

function clauseOf({ detail }: { readonly detail: string }): string {
  return detail.replace(/\.$/, '')
}
