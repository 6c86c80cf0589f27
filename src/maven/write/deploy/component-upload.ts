import { utf8 } from '../../../base/bytes.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { Principal } from '../../../slice/index.ts'
import {
  CHECKSUM_FILE_BYTES_MAX,
  checksumExtension,
  parseChecksumFile,
} from '../../model/checksum.ts'
import {
  artifactPath,
  type Coordinates,
  type FileKind,
  parseCoordinates,
} from '../../model/coordinates.ts'
import { type ChecksumPath, type LayoutPath, parseLayout } from '../../model/layout.ts'
import { POM_BYTES_MAX, type PomFacts, parsePom, synthesizePom } from '../../model/pom.ts'
import { invalid, type Refusal, refusal } from '../../model/refusal.ts'
import { type HostedRepository, isStage } from '../../repositories/repository.ts'
import { bytesOf, checksumOf, pieces, sumsOf } from '../../store/content.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Admission } from '../admission.ts'
import { clientActor } from '../entry-points.ts'
import { checksumText } from './checksum-upload.ts'
import { about, type Deployer, type ReceivedFile } from './deployer.ts'
import { type Content, readBody } from './request-body.ts'
import type { UploadRequest } from './upload.ts'

export type ComponentParts = {
  readonly deployer: Deployer
  readonly admission: Admission
  readonly store: ArtifactStore
}

export type FormTarget = {
  readonly repository: HostedRepository
  /** For a request that names a stage. Only the form's end tells whether it is a release. */
  readonly staging?: {
    route(layout: LayoutPath): Promise<Result<HostedRepository, Refusal>>
    confirm(): Promise<Refusal | undefined>
  }
}

/**
 * The files of one version in one form, as Sonatype Nexus takes them (its Components API). A field
 * may follow the file that it describes, so files are stored as they arrive and get their paths
 * when the form has ended.
 */
export class ComponentUpload {
  readonly #parts: ComponentParts
  readonly #staging: FormTarget['staging']
  #request: Pick<UploadRequest, 'repository' | 'actor'>
  readonly #fields = new Map<string, string>()
  readonly #files = new Map<string, Content>()
  /** Not stored yet. */
  readonly #waiting = new Set<Content>()

  constructor(
    parts: ComponentParts,
    { repository, staging }: FormTarget,
    principal: Principal,
    from?: string,
  ) {
    this.#parts = parts
    this.#staging = staging
    this.#request = { repository, actor: clientActor('deploy', principal, from) }
  }

  /** Every field is applied or refused, never ignored. */
  field(name: string, value: string): Result<void, Refusal> {
    if (FILE.test(name))
      return invalid(`${name} must be a file. With curl, put @ before the file name.`)
    if (!FIELD.test(name)) return invalid(`Unknown field '${name}'. ${FIELDS}`)
    // Web forms send empty texts for fields that were left out.
    if (value === '') return ok(undefined)
    const other = this.#fields.get(name) ?? value
    if (other !== value) return invalid(`${name} is given twice, as ${other} and ${value}.`)
    this.#fields.set(name, value)
    return ok(undefined)
  }

  async file(name: string, body: AsyncIterable<Uint8Array>): Promise<Result<void, Refusal>> {
    if (!FILE.test(name)) return invalid(`Unknown file field '${name}'. ${FIELDS}`)
    if (this.#files.has(name))
      return invalid(
        `Two files use the field '${name}'. Use a separate field for each file (maven2.asset1, maven2.asset2, ...).`,
      )
    const allowed = this.#checkVersion()
    if (!allowed.ok) return allowed
    const content = await this.#parts.deployer.receiveBody(body)
    if (!content.ok) return err(about(name, content.error))
    this.#files.set(name, content.value)
    this.#waiting.add(content.value)
    return ok(undefined)
  }

  /**
   * Stores the files when the form has ended: none unless all are allowed, and their checksums
   * match.
   */
  async store(): Promise<Result<void, Refusal>> {
    const assets = await this.#assets()
    if (!assets.ok) return assets
    const [firstPath = ''] = assets.value.keys()
    const routed = await this.#staging?.route(parseLayout(firstPath))
    if (routed?.ok === false) return routed
    if (routed) this.#request = { ...this.#request, repository: routed.value }
    const files = new Map<string, ReceivedFile>()
    for (const [path, { name, content, kind }] of assets.value) {
      const layout = parseLayout(path)
      if (layout.kind !== 'checksum') {
        files.set(path, { request: { ...this.#request, path, kind }, content, name })
        continue
      }
      const taken = await this.#takeChecksum(layout, content, files)
      if (!taken.ok) return err(about(name, taken.error))
    }
    for (const { content } of files.values()) this.#waiting.delete(content)
    const stored = await this.#parts.deployer.storeAll([...files.values()])
    if (!stored.ok) return stored
    const rejected = isStage(this.#request.repository) && (await this.#staging?.confirm())
    return rejected ? err(rejected) : ok(undefined)
  }

  /** Adds a checksum to its file among `files`. That of a stored file is an upload of its own. */
  async #takeChecksum(
    { path, target, algorithm }: ChecksumPath,
    { source, sizeBytes }: Content,
    files: Map<string, ReceivedFile>,
  ): Promise<Result<unknown, Refusal>> {
    const { deployer, store } = this.#parts
    const body = pieces(store.blobs, source)
    const file = files.get(target.path)
    if (file === undefined) {
      const upload = await deployer.begin({ ...this.#request, path, sizeBytes })
      return upload.ok ? upload.value.receive(body) : upload
    }
    const bytes = await readBody(body, CHECKSUM_FILE_BYTES_MAX)
    if (!bytes.ok) return bytes
    const given = parseChecksumFile(checksumText(bytes.value), algorithm)
    if (!given.ok) return invalid(given.error.detail)
    const actual = await checksumOf(store.blobs, file.content.source, file.content.sums, algorithm)
    if (!actual.ok) return actual
    if (actual.value !== given.value) {
      const detail = `The ${algorithm} of ${target.path} is ${actual.value}, not ${given.value}.`
      return err(refusal('mismatch', `${detail} Nothing was stored.`))
    }
    files.set(target.path, { ...file, checksums: { ...file.checksums, [algorithm]: given.value } })
    return actual
  }

  /** Releases the files that were not stored. Call it once, however the form has ended. */
  async end(): Promise<void> {
    for (const content of this.#waiting) await this.#parts.store.release(content)
  }

  /** If the version is known before a file, the file can be refused before it is sent. */
  #checkVersion(): Result<void, Refusal> {
    const [groupId, artifactId, version] = PROJECT.map((key) => this.#fields.get(`maven2.${key}`))
    if (!groupId || !artifactId || !version) return ok(undefined)
    const path = pathOf({ groupId, artifactId, version, extension: 'pom' })
    if (!path.ok) return path
    return this.#parts.admission.check(this.#request, parseLayout(path.value))
  }

  /** The files by their paths, in the order in which they are stored. */
  async #assets(): Promise<Result<ReadonlyMap<string, Asset>, Refusal>> {
    const described = this.#describe()
    if (!described.ok) return described
    const pom = described.value.find(isPom)
    const project = await this.#project(pom?.content)
    if (!project.ok) return project
    const generated = pom === undefined ? this.#generatedPom(project.value) : undefined
    const files = generated === undefined ? described.value : [...described.value, generated]
    const assets = new Map<string, Asset>()
    for (const { name, content, kind } of files.toSorted(compareTurns)) {
      const path = pathOf({ ...project.value, ...kind })
      if (!path.ok) return err(about(name, path.error))
      const other = assets.get(path.value)?.name
      if (other !== undefined)
        return invalid(`${other} and ${name} have the same path, ${path.value}.`)
      assets.set(path.value, { name, content, kind })
    }
    return ok(assets)
  }

  #describe(): Result<readonly Asset[], Refusal> {
    if (this.#files.size === 0) return invalid('The form has no file: add maven2.asset1.')
    for (const field of this.#fields.keys()) {
      const [, name] = OF_FILE.exec(field) ?? []
      if (name !== undefined && !this.#files.has(name)) {
        return invalid(
          `The form field ${field} describes the file ${name}, but no file was uploaded as ${name}.`,
        )
      }
    }
    const files: Asset[] = []
    for (const [name, content] of this.#files) {
      const extension = this.#fields.get(`${name}.extension`)
      const classifier = this.#fields.get(`${name}.classifier`)
      if (extension === undefined)
        return invalid(`${name}.extension is missing (for example, jar).`)
      files.push({ name, content, kind: { extension, classifier } })
    }
    return ok(files)
  }

  /** The coordinates from the fields, and from the POM where a field is missing. */
  async #project(pom: Content | undefined): Promise<Result<Project, Refusal>> {
    const facts = pom === undefined ? undefined : await this.#read(pom)
    const project = { groupId: '', artifactId: '', version: '' }
    for (const key of PROJECT) {
      const given = this.#fields.get(`maven2.${key}`)
      const read = facts?.[key]
      if (given !== undefined && read !== undefined && given !== read) {
        return invalid(`maven2.${key} is ${given}, but the POM says ${read}.`)
      }
      const value = given ?? read
      if (value === undefined) {
        return invalid(`maven2.${key} is missing. Set it, or upload a POM that contains it.`)
      }
      project[key] = value
    }
    return ok(project)
  }

  /** Undefined when it cannot be read. It is stored even so, like every upload of such a POM. */
  async #read({ sizeBytes, source }: Content): Promise<PomFacts | undefined> {
    if (sizeBytes > POM_BYTES_MAX) return undefined
    const bytes = await bytesOf(this.#parts.store.blobs, source)
    const pom = bytes.ok ? parsePom(bytes.value) : bytes
    return pom.ok ? pom.value : undefined
  }

  #generatedPom(project: Project): Asset | undefined {
    const name = 'maven2.generate-pom'
    if (!/^(?:true|on)$/i.test(this.#fields.get(name) ?? '')) return undefined
    const bytes = utf8(synthesizePom(project, this.#fields.get('maven2.packaging') ?? 'jar'))
    const source = { kind: 'inline', bytes } as const
    const content = { sizeBytes: bytes.length, sums: sumsOf(bytes), source }
    return { name, content, kind: { extension: 'pom' } }
  }
}

type Project = Pick<Coordinates, 'groupId' | 'artifactId' | 'version'>

type Asset = { readonly name: string; readonly content: Content; readonly kind: FileKind }

const PROJECT = ['groupId', 'artifactId', 'version'] as const

const FILE = /^maven2\.asset\d*$/
const OF_FILE = /^(maven2\.asset\d*)\.(?:extension|classifier)$/
const FIELD =
  /^maven2\.(?:groupId|artifactId|version|generate-pom|packaging|asset\d*\.(?:extension|classifier))$/

const FIELDS =
  'Valid fields are maven2.groupId, .artifactId, .version, .generate-pom and .packaging, and for each file maven2.asset1, ' +
  'maven2.asset1.extension and maven2.asset1.classifier.'

function isPom({ kind: { extension, classifier } }: Asset): boolean {
  return extension === 'pom' && classifier === undefined
}

/** The POM comes last, since it makes the version visible. A checksum comes after its file. */
function compareTurns(a: Asset, b: Asset): number {
  return turnOf(a.kind) - turnOf(b.kind)
}

function turnOf({ extension, classifier }: FileKind): number {
  const sum = checksumExtension(extension)
  const isOfPom = classifier === undefined && (sum?.target ?? extension) === 'pom'
  return (isOfPom ? 2 : 0) + (sum === undefined ? 0 : 1)
}

/**
 * With all five parts none can be taken for another. Scripts often cut the extension from a file's
 * name at the wrong dot.
 */
function pathOf(coordinates: Project & FileKind): Result<string, Refusal> {
  const { groupId, artifactId, extension, classifier = '', version } = coordinates
  const parsed = parseCoordinates([groupId, artifactId, extension, classifier, version].join(':'))
  if (!parsed.ok) return invalid(parsed.error.detail)
  const path = artifactPath(parsed.value)
  const layout = parseLayout(path)
  const { kind } = layout.kind === 'checksum' ? layout.target : layout
  if (kind === 'artifact' && !extension.startsWith('.')) return ok(path)
  return invalid(`"${extension}" is not a valid extension. Examples: jar, tar.gz.`)
}
