import { readFile } from 'node:fs/promises'
import { dirname, resolve } from 'node:path'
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
  formatCoordinates,
  formatGav,
  type Gav,
  isValidGav,
  ofType,
  parseArtifactList,
  type Wanted,
} from '../../../maven/index.ts'
import { localProjects } from '../../../mirror/local-projects.ts'
import { Progress } from '../../output/progress.ts'
import type { Outcome, Session } from '../../session/session.ts'
import { nextOf, recording } from './record.ts'

/** Enough to hide the delay of a remote server; more would look like an attack to it. */
const FETCHES_MAX = 8

/**
 * `aether mirror fetch site-a gradle.lockfile`: lets the server fetch what the file names, with the
 * POMs, parents and signatures that builds want beside it, and notes it for the site.
 */
export async function fetchList(site: string, path: string, session: Session): Outcome {
  const { environment } = session
  const file = resolve(environment.cwd, path)
  const bytes = await readFile(file).catch((cause: Error) => cause)
  if (bytes instanceof Error) return err(fileFailure(path, bytes))
  const notice = (line: string) => void environment.stderr.write(`aether: ${plain(line)}\n`)
  // Maven writes its list beside the POM, or into `target`.
  const projects = await localProjects([environment.cwd, dirname(file), dirname(dirname(file))])
  const wanted = parseArtifactList(decodeUserText(bytes), { projects, notice })
  if (!wanted.ok) return err(refused(`${path}, ${plain(wanted.error.detail)}`, KINDS))
  if (wanted.value.length === 0) return err(refused(`${path} lists no artifacts`, KINDS))
  const noted = await recording(site, session, async (token) => {
    const server = new Server(session.server.url, token, notice)
    const closure = new Closure(server, session)
    const fetched = await closure.fetch(wanted.value)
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
      `Recorded ${showCount(artifacts, 'artifact')} (${showCount(files, 'file')}, including related files). ${nextOf(site)}`,
    ]
    return ok({ data: { site, artifacts, files, leftOut }, text: lines.map(plain).join('\n') })
  })
  return noted.ok ? ok(noted.value.result) : noted
}

const KINDS =
  'Provide an SBOM (CycloneDX or SPDX), a gradle.lockfile, the output of mvn dependency:list or gradle dependencies, or lines like org.acme:lib:1.0.'

type Fetched = {
  readonly files: number
  readonly missing: readonly string[]
  /** Optional artifacts that no repository has. */
  readonly leftOut: readonly string[]
}

/** An artifact moves once or twice; relocations that lead back end here. */
const RELOCATIONS_MAX = 10

const MODULE_MARKER = 'do_not_remove: published-with-gradle-metadata'

/** The listed artifacts and what their POMs need. */
class Closure {
  readonly #server: Server
  readonly #repository: string
  readonly #progress: Progress
  readonly #poms: EffectivePoms
  /** The versions about which Gradle finds more in a `.module` file. */
  readonly #withModule = new Set<string>()
  readonly #turns = new Semaphore(FETCHES_MAX, Number.POSITIVE_INFINITY)
  readonly #missing: string[] = []
  readonly #leftOut: string[] = []
  #files = 0
  #sizeBytes = 0
  #failure: Failure | undefined

  constructor(server: Server, session: Session) {
    this.#server = server
    this.#repository = session.repository ?? 'public'
    this.#progress = new Progress(session, '', undefined)
    this.#poms = new EffectivePoms({ pom: (gav) => this.#turns.take(() => this.#pom(gav)) })
  }

  async fetch(wanted: readonly Wanted[]): Promise<Result<Fetched, Failure>> {
    const seen = new Set<string>()
    const fresh = (gavs: readonly Gav[]) =>
      gavs.filter((gav) => !seen.has(formatGav(gav)) && seen.add(formatGav(gav)))
    let poms = fresh(await this.#each(wanted, (each) => this.#artifact(each)))
    while (poms.length > 0) {
      poms = fresh(await this.#each(poms, (gav) => this.#needsOf(gav)))
    }
    this.#progress.end()
    if (this.#failure !== undefined) return err(this.#failure)
    return ok({ files: this.#files, missing: this.#missing.sort(), leftOut: this.#leftOut.sort() })
  }

  /** Several at a time; gives all their results, and stops after a failure. */
  async #each<T>(items: readonly T[], work: (item: T) => Promise<readonly Gav[]>): Promise<Gav[]> {
    const left = [...items]
    const found: Gav[] = []
    const worker = async () => {
      for (let item = left.shift(); item !== undefined; item = left.shift()) {
        found.push(...(await work(item)))
        if (this.#failure !== undefined) return
      }
    }
    await Promise.all(Array.from({ length: FETCHES_MAX }, worker))
    return found
  }

  /** The file itself, or its relocation; returns the POMs to examine. */
  async #artifact(wanted: Wanted, moves = 0): Promise<readonly Gav[]> {
    const pom = await this.#poms.of(wanted)
    const own = pom === undefined ? [] : [wanted]
    const moved = pom?.relocation && isValidGav(pom.relocation) && { ...wanted, ...pom.relocation }
    if (moved && formatGav(moved) !== formatGav(wanted) && moves < RELOCATIONS_MAX) {
      return [...own, ...(await this.#artifact(moved, moves + 1))]
    }
    const extensions = extensionsOf(wanted, pom?.packaging ?? 'jar')
    for (const extension of extensions) {
      if (extension === 'pom' && wanted.classifier === undefined) {
        if (pom !== undefined) return own
        continue
      }
      const path = artifactPath({ ...wanted, extension })
      if (!(await this.#has(path))) continue
      await this.#has(`${path}.asc`)
      return own
    }
    const name = formatCoordinates({ ...wanted, extension: extensions[0] ?? 'jar' })
    const list = wanted.isOptional ? this.#leftOut : this.#missing
    list.push(name)
    return own
  }

  /** Fetches the files that accompany a POM; returns its parent and the POMs that it imports. */
  async #needsOf(gav: Gav): Promise<readonly Gav[]> {
    const pom = await this.#poms.of(gav)
    if (pom === undefined) return []
    const path = artifactPath({ ...gav, extension: 'pom' })
    await this.#has(`${path}.asc`)
    if (this.#withModule.has(formatGav(gav))) await this.#has(path.replace(/\.pom$/, '.module'))
    return [...(pom.parent === undefined ? [] : [pom.parent]), ...pom.imports].filter(isValidGav)
  }

  async #pom(gav: Gav): Promise<Uint8Array | undefined> {
    const path = artifactPath({ ...gav, extension: 'pom' })
    const read = await this.#server.read(this.#server.urlOf(this.#repository, path))
    if (!read.ok) this.#failure ??= read.error
    if (!read.ok || read.value === undefined) return undefined
    this.#count(read.value.length)
    if (Buffer.from(read.value).includes(MODULE_MARKER)) this.#withModule.add(formatGav(gav))
    return read.value
  }

  /** The server fetches the file to answer this; its bytes stay there. */
  async #has(path: string): Promise<boolean> {
    const known = await this.#server.stat(this.#server.urlOf(this.#repository, path))
    if (!known.ok) this.#failure ??= known.error
    if (!known.ok || known.value === undefined) return false
    this.#count(known.value.sizeBytes)
    return true
  }

  #count(sizeBytes: number): void {
    this.#files++
    this.#sizeBytes += sizeBytes
    this.#progress.show(this.#sizeBytes, `${this.#files} files`)
  }
}

/** The extensions that the file may have. A plugin's own packaging is one, or stands for a jar. */
function extensionsOf(wanted: Wanted, packaging: string): readonly string[] {
  if (wanted.extension === undefined && wanted.classifier !== undefined) return ['jar']
  const { extension = 'jar' } = ofType(wanted, wanted.extension ?? packaging)
  if (!/^[\w.-]+$/.test(extension)) return ['jar']
  const mayBeJar = extension === packaging && !/^(?:jar|pom)$/.test(extension)
  return mayBeJar ? [extension, 'jar'] : [extension]
}
