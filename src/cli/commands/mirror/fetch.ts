import { createReadStream } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { showBytes } from '../../../base/quantity.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { Semaphore } from '../../../base/semaphore.ts'
import { showCount } from '../../../base/text.ts'
import { decodeUserText } from '../../../base/user-text.ts'
import { type Failure, fileFailure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { Server } from '../../../client/server.ts'
import {
  artifactPath,
  EffectivePoms,
  extensionsOf,
  formatCoordinates,
  formatGav,
  type Gav,
  isValidGav,
  parseArtifactList,
  type Wanted,
} from '../../../maven/index.ts'
import { readLocalProjects } from '../../../mirror/local-projects.ts'
import { FETCHES_MAX } from '../../../mirror/recorded-files.ts'
import { Progress } from '../../output/progress.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { recordClosure } from './closure.ts'
import { exportHint, withRecording } from './recording.ts'

/** Size limit of a list, which is parsed in memory. The SBOM of a large product has 10 MB. */
const LIST_BYTES_MAX = 128 * 1_024 * 1_024

/**
 * Implements `aether mirror fetch`. Makes the server fetch the artifacts listed in a file, along
 * with their POMs, parent POMs and signatures, and records them for the site.
 */
export async function fetchList(
  site: string,
  path: string,
  flags: { readonly closure?: boolean },
  session: Session,
): CommandOutcome {
  const { environment } = session
  const file = resolve(environment.cwd, path)
  const bytes = await buffer(createReadStream(file, { end: LIST_BYTES_MAX })).catch(
    (cause: Error) => cause,
  )
  if (bytes instanceof Error) return err(fileFailure(path, bytes))
  if (bytes.length > LIST_BYTES_MAX) {
    const message = `${path} is larger than ${showBytes(LIST_BYTES_MAX)}, the limit for a list`
    return err(refused(message, 'Split the list, and fetch each part.'))
  }
  const notice = (line: string) => void environment.stderr.write(`aether: ${plain(line)}\n`)
  // Look for the project's own POM. Maven writes its dependency list next to the POM, or into
  // `target` below it.
  const projects = await readLocalProjects([environment.cwd, dirname(file), dirname(dirname(file))])
  const wanted = parseArtifactList(decodeUserText(bytes), { projects, notice, isForTransfer: true })
  if (!wanted.ok) return err(refused(`${path}, ${plain(wanted.error.detail)}`, FORMATS_HINT))
  if (flags.closure) return recordClosure(site, wanted.value, session)
  const managed = wanted.value.find(({ version }) => version === '')
  if (managed !== undefined) {
    const message = `${path}: ${managed.groupId}:${managed.artifactId} has no version`
    return err(
      refused(message, "Add one, or pass --closure to take it from the list's parents and BOMs."),
    )
  }
  if (wanted.value.length === 0) return err(refused(`${path} lists no artifacts`, FORMATS_HINT))
  const recorded = await withRecording(site, session, async (token) => {
    const server = new Server(session.server.url, token, notice)
    const fetcher = new ArtifactFetcher(server, session)
    const fetched = await fetcher.fetch(wanted.value)
    if (!fetched.ok) return fetched
    const { files, missing, leftOut } = fetched.value
    if (missing.length > 0) {
      const message = `${missing.length} of ${wanted.value.length} artifacts do not exist in any repository of ${server.url}`
      const lines = missing.map((name) => `  ${plain(name)}`)
      return err({
        ...refused(message, `The other ${files} files were added to the export list for ${site}.`),
        lines,
      })
    }
    const artifacts = wanted.value.length - leftOut.length
    const lines = [
      ...(leftOut.length === 0 ? [] : [`Skipped (part of the project): ${leftOut.join(', ')}`]),
      `Recorded ${showCount(artifacts, 'artifact')} (${showCount(files, 'file')}, including related files). ${exportHint(site)}`,
    ]
    return ok({ data: { site, artifacts, files, leftOut }, text: lines.map(plain).join('\n') })
  })
  return recorded.ok ? ok(recorded.value.result) : recorded
}

const FORMATS_HINT =
  'Provide an SBOM (CycloneDX or SPDX), a gradle.lockfile, the output of mvn dependency:list or gradle dependencies, or lines like org.acme:lib:1.0.'

type FetchSummary = {
  readonly files: number
  readonly missing: readonly string[]
  /** Optional artifacts that no repository has. */
  readonly leftOut: readonly string[]
}

/** Maximum relocations to follow, which stops cycles. Real artifacts move once or twice. */
const RELOCATIONS_MAX = 10

const MODULE_MARKER = 'do_not_remove: published-with-gradle-metadata'

/** Fetches artifacts, and transitively the parent and imported POMs that they need. */
class ArtifactFetcher {
  readonly #server: Server
  readonly #repository: string
  readonly #progress: Progress
  readonly #poms: EffectivePoms
  /** Versions whose POM says that they also have Gradle metadata in a `.module` file. */
  readonly #versionsWithModuleFile = new Set<string>()
  readonly #semaphore = new Semaphore(FETCHES_MAX, Number.POSITIVE_INFINITY)
  readonly #missing: string[] = []
  readonly #leftOut: string[] = []
  #files = 0
  #sizeBytes = 0
  #failure: Failure | undefined

  constructor(server: Server, session: Session) {
    this.#server = server
    this.#repository = session.repository ?? 'public'
    this.#progress = new Progress(session, '', undefined)
    this.#poms = new EffectivePoms({ pom: (gav) => this.#semaphore.run(() => this.#readPom(gav)) })
  }

  async fetch(wanted: readonly Wanted[]): Promise<Result<FetchSummary, Failure>> {
    const seen = new Set<string>()
    const takeUnseen = (gavs: readonly Gav[]) =>
      gavs.filter((gav) => {
        const key = formatGav(gav)
        if (seen.has(key)) return false
        seen.add(key)
        return true
      })
    let poms = takeUnseen(
      await this.#flatMapConcurrently(wanted, (each) => this.#fetchArtifact(each)),
    )
    while (poms.length > 0) {
      poms = takeUnseen(await this.#flatMapConcurrently(poms, (gav) => this.#fetchPomExtras(gav)))
    }
    this.#progress.end()
    if (this.#failure !== undefined) return err(this.#failure)
    return ok({ files: this.#files, missing: this.#missing.sort(), leftOut: this.#leftOut.sort() })
  }

  /**
   * Runs `work` on the items concurrently, and concatenates the results. Stops early after a
   * failure.
   */
  async #flatMapConcurrently<T>(
    items: readonly T[],
    work: (item: T) => Promise<readonly Gav[]>,
  ): Promise<Gav[]> {
    const queue = [...items]
    const found: Gav[] = []
    const worker = async () => {
      for (let item = queue.shift(); item !== undefined; item = queue.shift()) {
        found.push(...(await work(item)))
        if (this.#failure !== undefined) return
      }
    }
    await Promise.all(Array.from({ length: FETCHES_MAX }, worker))
    return found
  }

  /** Fetches an artifact's file, following relocations. Returns the POMs to examine next. */
  async #fetchArtifact(wanted: Wanted, relocations = 0): Promise<readonly Gav[]> {
    const pom = await this.#poms.of(wanted)
    const ownPoms = pom === undefined ? [] : [wanted]
    if (pom?.relocation && isValidGav(pom.relocation)) {
      const relocated = { ...wanted, ...pom.relocation }
      if (formatGav(relocated) !== formatGav(wanted) && relocations < RELOCATIONS_MAX) {
        return [...ownPoms, ...(await this.#fetchArtifact(relocated, relocations + 1))]
      }
    }
    const extensions = extensionsOf(wanted, pom?.packaging ?? 'jar')
    for (const extension of extensions) {
      if (extension === 'pom' && wanted.classifier === undefined) {
        if (pom !== undefined) return ownPoms
        continue
      }
      const path = artifactPath({ ...wanted, extension })
      if (!(await this.#prefetch(path))) continue
      await this.#prefetch(`${path}.asc`)
      return ownPoms
    }
    const name = formatCoordinates({ ...wanted, extension: extensions[0] ?? 'jar' })
    const list = wanted.isOptional ? this.#leftOut : this.#missing
    list.push(name)
    return ownPoms
  }

  /** Fetches the files that accompany a POM. Returns its parent and the POMs that it imports. */
  async #fetchPomExtras(gav: Gav): Promise<readonly Gav[]> {
    const pom = await this.#poms.of(gav)
    if (pom === undefined) return []
    const path = artifactPath({ ...gav, extension: 'pom' })
    await this.#prefetch(`${path}.asc`)
    if (this.#versionsWithModuleFile.has(formatGav(gav))) {
      await this.#prefetch(path.replace(/\.pom$/, '.module'))
    }
    const parents = pom.parent === undefined ? [] : [pom.parent]
    return [...parents, ...pom.imports].filter(isValidGav)
  }

  async #readPom(gav: Gav): Promise<Uint8Array | undefined> {
    const path = artifactPath({ ...gav, extension: 'pom' })
    const read = await this.#server.read(this.#server.urlOf(this.#repository, path))
    if (!read.ok) {
      this.#failure ??= read.error
      return undefined
    }
    if (read.value === undefined) return undefined
    this.#countFile(read.value.length)
    if (Buffer.from(read.value).includes(MODULE_MARKER)) {
      this.#versionsWithModuleFile.add(formatGav(gav))
    }
    return read.value
  }

  /**
   * Makes the server fetch a file, without downloading it here. Reports whether the file exists.
   */
  async #prefetch(path: string): Promise<boolean> {
    const stat = await this.#server.stat(this.#server.urlOf(this.#repository, path))
    if (!stat.ok) {
      this.#failure ??= stat.error
      return false
    }
    if (stat.value === undefined) return false
    this.#countFile(stat.value.sizeBytes)
    return true
  }

  #countFile(sizeBytes: number): void {
    this.#files++
    this.#sizeBytes += sizeBytes
    this.#progress.show(this.#sizeBytes, `${this.#files} files`)
  }
}
