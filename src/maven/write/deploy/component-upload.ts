import { utf8 } from '../../../base/bytes.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import type { Principal } from '../../../slice/index.ts'
import { checksumExtension } from '../../model/checksum.ts'
import {
  artifactPath,
  type Coordinates,
  type FileKind,
  parseCoordinates,
} from '../../model/coordinates.ts'
import { parseLayout } from '../../model/layout.ts'
import { POM_BYTES_MAX, type PomFacts, parsePom, synthesizePom } from '../../model/pom.ts'
import { invalid, type Refusal, refusal } from '../../model/refusal.ts'
import { checkDeploy } from '../../policy/access/writable.ts'
import { checkVersionPolicy, type HostedRepository } from '../../repositories/repository.ts'
import { bytesOf, sumsOf } from '../../store/content.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Deployer } from './deployer.ts'
import type { Content } from './request-body.ts'
import type { Stored, UploadRequest } from './upload.ts'

export type ComponentParts = { readonly deployer: Deployer; readonly store: ArtifactStore }

/**
 * The files of one version in one form, as Sonatype Nexus takes them (its Components API). A field
 * may follow the file that it describes, so files are stored as they arrive and get their paths
 * when the form has ended.
 */
export class ComponentUpload {
  readonly #parts: ComponentParts
  readonly #request: Pick<UploadRequest, 'repository' | 'publisher' | 'from'>
  readonly #principal: Principal
  readonly #fields = new Map<string, string>()
  readonly #files = new Map<string, Content>()
  /** Not stored yet. */
  readonly #waiting = new Set<Content>()

  constructor(
    parts: ComponentParts,
    repository: HostedRepository,
    principal: Principal,
    from?: string,
  ) {
    this.#parts = parts
    this.#principal = principal
    this.#request = { repository, publisher: principal.name, from }
  }

  /** Every field is applied or refused, never ignored. */
  field(name: string, value: string): Result<void, Refusal> {
    if (FILE.test(name)) return invalid(`${name} must be a file; curl wants an @ for that.`)
    if (!FIELD.test(name)) return invalid(`There is no field '${name}'. ${FIELDS}`)
    // Web forms send empty texts for fields that were left out.
    if (value === '') return ok(undefined)
    const other = this.#fields.get(name) ?? value
    if (other !== value) return invalid(`${name} is ${other}, and then ${value}.`)
    this.#fields.set(name, value)
    return ok(undefined)
  }

  async file(name: string, body: AsyncIterable<Uint8Array>): Promise<Result<void, Refusal>> {
    if (!FILE.test(name)) return invalid(`There is no file '${name}'. ${FIELDS}`)
    if (this.#files.has(name)) return invalid(`There are two files '${name}'. Number them.`)
    const allowed = this.#checkVersion()
    if (!allowed.ok) return allowed
    const content = await this.#parts.deployer.receiveBody(body)
    if (!content.ok) return err(about(name, content.error))
    this.#files.set(name, content.value)
    this.#waiting.add(content.value)
    return ok(undefined)
  }

  /**
   * Stores the files when the form has ended: none unless all are allowed, and the POM last, since
   * it makes the version visible. Files of a SNAPSHOT become one build. If this fails on the way,
   * sending the same form again stores the rest.
   */
  async store(): Promise<Result<void, Refusal>> {
    const assets = await this.#assets()
    if (!assets.ok) return assets
    const uploads: PendingFile[] = []
    for (const [path, { name, content, kind }] of assets.value) {
      const denied = checkDeploy(this.#principal, this.#request.repository, path)
      if (denied !== undefined) return err(denied)
      const request = { ...this.#request, path, kind }
      const upload = await this.#parts.deployer.beginTaken(request, content)
      if (!upload.ok) return err(about(name, upload.error))
      const isFile = parseLayout(path).kind === 'artifact'
      uploads.push({ name, content, isFile, store: upload.value })
    }
    let build: string | undefined
    for (const { name, content, isFile, store } of uploads) {
      this.#waiting.delete(content)
      const stored = await store(build)
      if (!stored.ok) return err(about(name, stored.error))
      const layout = parseLayout(stored.value.path)
      // A checksum alone may be that of an earlier build.
      if (isFile && layout.kind === 'artifact') build = layout.fileVersion
    }
    return ok(undefined)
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
    const { repository } = this.#request
    const denied = checkDeploy(this.#principal, repository, path.value)
    return denied ? err(denied) : checkVersionPolicy(repository, parseLayout(path.value))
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
      if (other !== undefined) return invalid(`${other} and ${name} are both ${path.value}.`)
      assets.set(path.value, { name, content, kind })
    }
    return ok(assets)
  }

  #describe(): Result<readonly Asset[], Refusal> {
    if (this.#files.size === 0) return invalid('The form has no file: add maven2.asset1.')
    for (const field of this.#fields.keys()) {
      const [, name] = OF_FILE.exec(field) ?? []
      if (name !== undefined && !this.#files.has(name)) {
        return invalid(`The form has ${field}, and no file ${name}.`)
      }
    }
    const files: Asset[] = []
    for (const [name, content] of this.#files) {
      const extension = this.#fields.get(`${name}.extension`)
      const classifier = this.#fields.get(`${name}.classifier`)
      if (extension === undefined) return invalid(`${name}.extension is missing, such as jar.`)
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
        return invalid(`maven2.${key} is ${given}, and the POM says ${read}.`)
      }
      const value = given ?? read
      if (value === undefined) {
        return invalid(`maven2.${key} is missing, and there is no POM that tells it.`)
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

/**
 * A file or a checksum with the function that stores it; a file of a SNAPSHOT goes into the given
 * build.
 */
type PendingFile = Omit<Asset, 'kind'> & {
  readonly isFile: boolean
  readonly store: (build?: string) => Promise<Result<Stored, Refusal>>
}

const PROJECT = ['groupId', 'artifactId', 'version'] as const

const FILE = /^maven2\.asset\d*$/
const OF_FILE = /^(maven2\.asset\d*)\.(?:extension|classifier)$/
const FIELD =
  /^maven2\.(?:groupId|artifactId|version|generate-pom|packaging|asset\d*\.(?:extension|classifier))$/

const FIELDS =
  'There are maven2.groupId, .artifactId, .version, .generate-pom and .packaging, and for each file maven2.asset1, ' +
  'maven2.asset1.extension and maven2.asset1.classifier.'

function isPom({ kind: { extension, classifier } }: Asset): boolean {
  return extension === 'pom' && classifier === undefined
}

/**
 * The POM comes last. A checksum comes after its file; before it, it would be compared with the
 * previous build of a SNAPSHOT.
 */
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
  return invalid(`"${extension}" is not an extension. Write it like jar or tar.gz.`)
}

function about(name: string, { kind, detail }: Refusal): Refusal {
  return refusal(kind, `${name}: ${detail}`)
}
