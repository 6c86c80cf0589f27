import { utf8 } from '../../base/bytes.ts'
import type { Digest } from '../../base/ids.ts'
import { INFRA_REPOSITORY } from '../../base/names.ts'
import type { BlobStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import {
  type AdvisoryQuery,
  type ClassPathQuery,
  type ResolvedClassPath,
  SERVICE_GROUP,
} from '../../slice/index.ts'
import { readServiceJar } from '../../slice/jar.disk.ts'
import type { ServiceDescriptor } from '../../slice/service/index.ts'
import type { JarFiles } from '../agent/jars.disk.ts'
import { type PlatformRefusal, unavailable } from '../refusal.ts'
import type { Jar, ServiceVersion } from '../state/records.ts'

type Refusal = { readonly kind?: string; readonly detail: string }

/** The platform's interface to the Maven repository. */
export type Artifacts = {
  /** Opens an artifact's main jar, from `repository` or else from any hosted repository. */
  open(artifact: string, repository?: string): Promise<Result<Opened, Refusal>>
  /** Resolves a thin jar's runtime dependencies, from its POM or its embedded dependency list. */
  classPath(query: ClassPathQuery): Promise<Result<ResolvedClassPath, Refusal>>
  /** Returns warnings about security advisories for the jars. Empty if no advisories are loaded. */
  advisoryWarnings(query: AdvisoryQuery): Promise<readonly string[]>
  /** Lists the classifiers of the jars of an artifact's version. Empty if that fails. */
  classifiers(artifact: string): Promise<readonly string[]>
  /** Stores a jar with administrator permissions. */
  store(
    repository: string,
    artifact: string,
    bytes: AsyncIterable<Uint8Array>,
  ): Promise<Result<void, Refusal>>
  /** Lists the versions of each artifact in a group, ascending. */
  list(
    repository: string,
    groupId: string,
  ): Promise<Result<ReadonlyMap<string, readonly string[]>, Refusal>>
}

export type Opened = {
  readonly bytes: AsyncIterable<Uint8Array>
  readonly sha256: Digest
}

/** A service jar that ships with this distribution. */
export type Bundled = {
  readonly name: string
  readonly version: string
  readonly descriptor: ServiceDescriptor | undefined
  read(): AsyncIterable<Uint8Array>
}

/** The sources of service jars, and the rules for comparing their versions. */
export type ServiceSources = {
  readonly artifacts: Artifacts
  /** Lists the jars that ship with this program. They are read on demand. */
  readonly bundled: () => Promise<readonly Bundled[]>
  readonly satisfies: (version: string, range: string) => boolean
  /** Returns a negative number if `a` is older than `b`. Builds of one version compare equal. */
  readonly compare: (a: string, b: string) => number
}

/** Provides service jars, from the `infra` repository or bundled with this node. */
export class ServiceCatalog {
  readonly bundled: ServiceSources['bundled']
  readonly satisfies: ServiceSources['satisfies']
  readonly compare: ServiceSources['compare']
  readonly #artifacts: Artifacts
  readonly #blobs: BlobStore
  readonly #jars: JarFiles

  constructor(sources: ServiceSources, blobs: BlobStore, jars: JarFiles) {
    this.bundled = sources.bundled
    this.satisfies = sources.satisfies
    this.compare = sources.compare
    this.#artifacts = sources.artifacts
    this.#blobs = blobs
    this.#jars = jars
  }

  /** Returns the versions in the repository by service, ascending. */
  storedVersions(): ReturnType<Artifacts['list']> {
    return this.#artifacts.list(INFRA_REPOSITORY, SERVICE_GROUP)
  }

  /** Stores a bundled jar with a minimal POM, which the repository needs to list the version. */
  async store({ name, version, read }: Bundled): Promise<Result<void, PlatformRefusal>> {
    const jar = await this.#artifacts.store(INFRA_REPOSITORY, artifactOf(name, version), read())
    if (!jar.ok) return err(unavailable(jar.error.detail))
    const artifact = artifactOf(name, `pom:${version}`)
    const pom = await this.#artifacts.store(INFRA_REPOSITORY, artifact, pomOf(name, version))
    return pom.ok ? pom : err(unavailable(pom.error.detail))
  }

  /**
   * Takes a blob reference on a version's jar, and reads its descriptor. A bundled jar is first
   * stored in the repository.
   */
  async load(
    name: string,
    version: string,
    isDryRun = false,
  ): Promise<Result<ServiceVersion, PlatformRefusal>> {
    const bytes = await this.#open(name, version, isDryRun)
    if (!bytes.ok) return bytes
    const jar = await this.keep(name, version, bytes.value)
    if (!jar.ok) return jar
    const path = await this.#jars.path(jar.value.digest)
    const read = path.ok ? await readServiceJar(path.value) : path
    if (read.ok) return ok({ version, jar: jar.value, descriptor: read.value.descriptor })
    await this.release(jar.value)
    const detail = `${name} ${version} cannot run: ${read.error.detail}`
    return err({ kind: path.ok ? 'invalid' : 'unavailable', detail })
  }

  /**
   * Reads a version like `load`, but adds nothing to the repository and keeps no blob reference.
   */
  async inspect(name: string, version: string): Promise<Result<ServiceVersion, PlatformRefusal>> {
    const loaded = await this.load(name, version, true)
    if (loaded.ok) await this.release(loaded.value.jar)
    return loaded
  }

  /** Stores the bytes as a blob with a new reference, which is held until `release`. */
  async keep(
    name: string,
    version: string,
    bytes: AsyncIterable<Uint8Array>,
  ): Promise<Result<Jar, PlatformRefusal>> {
    const artifact = artifactOf(name, version)
    const blob = await this.#blobs.put(bytes)
    if (!blob.ok) return err(unavailable(`${artifact}: ${blob.error.kind}`))
    const { digest, reference, sizeBytes } = blob.value
    return ok({ artifact, digest, reference, sizeBytes })
  }

  async release({ digest, reference }: Jar): Promise<void> {
    await this.#blobs.release(digest, reference)
  }

  async #open(
    name: string,
    version: string,
    isDryRun: boolean,
  ): Promise<Result<AsyncIterable<Uint8Array>, PlatformRefusal>> {
    const stored = await this.#artifacts.open(artifactOf(name, version), INFRA_REPOSITORY)
    if (stored.ok) return ok(stored.value.bytes)
    const bundled = (await this.bundled()).filter((it) => it.name === name)
    const found = bundled.find((it) => it.version === version)
    if (found !== undefined) {
      // A failure is ignored: the jar is stored later, when the repository is available again.
      if (!isDryRun) await this.store(found)
      return ok(found.read())
    }
    if (stored.error.kind === 'unavailable') return err(unavailable(stored.error.detail))
    const listed = await this.storedVersions()
    const inRepository = listed.ok ? (listed.value.get(name) ?? []) : []
    const versions = new Set([...inRepository, ...bundled.map((it) => it.version)])
    const available = `there is no ${name} ${version}; available: ${[...versions].join(', ')}`
    return err({ kind: 'not-found', detail: versions.size > 0 ? available : stored.error.detail })
  }
}

function artifactOf(name: string, version: string): string {
  return `${SERVICE_GROUP}:${name}:${version}`
}

async function* pomOf(name: string, version: string): AsyncIterable<Uint8Array> {
  const elements = { modelVersion: '4.0.0', groupId: SERVICE_GROUP, artifactId: name, version }
  const inner = Object.entries(elements).map(([tag, text]) => `<${tag}>${text}</${tag}>`)
  yield utf8(`<project xmlns="http://maven.apache.org/POM/4.0.0">${inner.join('')}</project>\n`)
}
