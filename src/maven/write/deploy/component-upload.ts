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
import { synthesizePom } from '../../model/pom.ts'
import { invalid, type Refusal, refusal } from '../../model/refusal.ts'
import { parentOf } from '../../model/selector.ts'
import { type HostedRepository, isStage } from '../../repositories/repository.ts'
import { computeSums, readChecksum, readPieces } from '../../store/content.ts'
import type { ArtifactStore } from '../../store/store.ts'
import type { Admission } from '../admission.ts'
import { clientActor } from '../entry-points.ts'
import { checksumText } from './checksum-upload.ts'
import { type Deployer, type ReceivedFile, withFileName } from './deployer.ts'
import { RAW_FIELD, RAW_FILE, rawPathOf } from './raw-form.ts'
import { type Content, readBody } from './request-body.ts'
import type { UploadRequest } from './upload.ts'
import { readUploadedPom } from './uploaded-pom.ts'

export type ComponentParts = {
  readonly deployer: Deployer
  readonly admission: Admission
  readonly store: ArtifactStore
}

export type FormTarget = {
  readonly repository: HostedRepository
  /**
   * Present if the request names a stage. `route` chooses the repository at the end of the form,
   * because only then is it known whether the upload is a release. `confirm` runs after files were
   * stored in a stage, and can still fail the request.
   */
  readonly staging?: {
    route(layout: LayoutPath): Promise<Result<HostedRepository, Refusal>>
    confirm(): Promise<Refusal | undefined>
  }
}

/**
 * An upload in the form format of Nexus's Components API: the files of one version, or raw files. A
 * field may follow the file that it describes, so bodies are stored as they arrive, and get their
 * paths at the end of the form.
 */
export class ComponentUpload {
  readonly #parts: ComponentParts
  readonly #staging: FormTarget['staging']
  readonly #request: Pick<UploadRequest, 'repository' | 'actor'>
  readonly #fields = new Map<string, string>()
  readonly #files = new Map<string, Content>()
  /** Received bodies that were not passed to `Deployer.storeAll`, and so must be released here. */
  readonly #unstored = new Set<Content>()
  /** The prefix of the fields: `maven2` or `raw`. */
  #format: string | undefined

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

  /** Accepts a text field. Unknown fields are rejected instead of ignored. */
  field(name: string, value: string): Result<void, Refusal> {
    if (isFileField(name))
      return invalid(`${name} must be a file. With curl, put @ before the file name.`)
    if (!MAVEN_FIELD.test(name) && !RAW_FIELD.test(name))
      return invalid(`Unknown field '${name}'. ${FIELDS_HELP}`)
    // Web forms send an empty string for a field that was left blank.
    if (value === '') return ok(undefined)
    const earlier = this.#fields.get(name)
    if (earlier !== undefined && earlier !== value)
      return invalid(`${name} is given twice, as ${earlier} and ${value}.`)
    this.#fields.set(name, value)
    return this.#checkSameFormat(name)
  }

  async file(name: string, body: AsyncIterable<Uint8Array>): Promise<Result<void, Refusal>> {
    if (!isFileField(name)) return invalid(`Unknown file field '${name}'. ${FIELDS_HELP}`)
    const formatCheck = this.#checkSameFormat(name)
    if (!formatCheck.ok) return formatCheck
    if (this.#files.has(name))
      return invalid(
        `Two files use the field '${name}'. Use a separate field for each file (${this.#format}.asset1, ${this.#format}.asset2, ...).`,
      )
    const allowed = this.#checkVersion()
    if (!allowed.ok) return allowed
    const content = await this.#parts.deployer.receiveBody(body)
    if (!content.ok) return err(withFileName(name, content.error))
    this.#files.set(name, content.value)
    this.#unstored.add(content.value)
    return ok(undefined)
  }

  /**
   * Stores the files at the end of the form. No file is stored unless all files pass the admission
   * rules and match their checksums. Directories are stored one by one, so a later error, such as
   * an exceeded quota, leaves the earlier directories stored. Release files become immutable only
   * after that, so that a failed form can be repeated.
   */
  async store(): Promise<Result<{ readonly isUnchanged: boolean }, Refusal>> {
    const assets = this.#format === 'raw' ? this.#rawAssets() : await this.#mavenAssets()
    if (!assets.ok) return assets
    const directories = Map.groupBy(assets.value, ([path]) => parentOf(path))
    const checked: CheckedDirectory[] = []
    for (const directory of directories.values()) {
      const files = await this.#checkDirectory(new Map(directory))
      if (!files.ok) return files
      checked.push(files.value)
    }
    let isUnchanged = true
    for (const files of checked.flatMap((each) => groupByPartition(each.files))) {
      for (const { content } of files) this.#unstored.delete(content)
      const stored = await this.#parts.deployer.storeAll(files)
      if (!stored.ok) return stored
      isUnchanged &&= stored.value.every(({ outcome }) => outcome === 'unchanged')
    }
    for (const { request, content } of checked.flatMap(({ files }) => files)) {
      const sealed = await this.#parts.deployer.seal(request, content.sums.sha256)
      if (!sealed.ok) return sealed
    }
    const isStaged = checked.some(({ repository }) => isStage(repository))
    const rejected = isStaged ? await this.#staging?.confirm() : undefined
    return rejected ? err(rejected) : ok({ isUnchanged })
  }

  /**
   * Routes and checks the files of one directory. Only a raw form can have several directories,
   * which are routed and stored separately.
   */
  async #checkDirectory(assets: Assets): Promise<Result<CheckedDirectory, Refusal>> {
    const [firstPath = ''] = assets.keys()
    const routed = await this.#staging?.route(parseLayout(firstPath))
    if (routed?.ok === false) return routed
    const repository = routed?.value ?? this.#request.repository
    const destination = { ...this.#request, repository }
    const files = new Map<string, ReceivedFile>()
    for (const [path, { name, content, kind }] of assets) {
      const layout = parseLayout(path)
      const request = { ...destination, path, ...(kind && { kind }) }
      const accepted =
        layout.kind === 'checksum'
          ? await this.#applyChecksum(request, layout, content, files)
          : this.#parts.admission.check(destination, layout)
      if (!accepted.ok) return err(withFileName(name, accepted.error))
      if (layout.kind !== 'checksum') files.set(path, { request, content, name })
    }
    return ok({ repository, files: [...files.values()] })
  }

  /**
   * Verifies a checksum, and attaches it to its file in `files`. If the form does not have that
   * file, the checksum is handled as a separate upload.
   */
  async #applyChecksum(
    request: ReceivedFile['request'],
    { target, algorithm }: ChecksumPath,
    { source, sizeBytes }: Content,
    files: Map<string, ReceivedFile>,
  ): Promise<Result<unknown, Refusal>> {
    const { deployer, store } = this.#parts
    const body = readPieces(store.blobs, source)
    const file = files.get(target.path)
    if (file === undefined) {
      const upload = await deployer.begin({ ...request, sizeBytes })
      return upload.ok ? upload.value.receive(body) : upload
    }
    const bytes = await readBody(body, CHECKSUM_FILE_BYTES_MAX)
    if (!bytes.ok) return bytes
    const claimed = parseChecksumFile(checksumText(bytes.value), algorithm)
    if (!claimed.ok) return invalid(claimed.error.detail)
    const actual = await readChecksum(
      store.blobs,
      file.content.source,
      file.content.sums,
      algorithm,
    )
    if (!actual.ok) return actual
    if (actual.value !== claimed.value) {
      const detail = `The ${algorithm} of ${target.path} is ${actual.value}, not ${claimed.value}.`
      return err(refusal('mismatch', `${detail} Nothing was stored.`))
    }
    files.set(target.path, {
      ...file,
      checksums: { ...file.checksums, [algorithm]: claimed.value },
    })
    return actual
  }

  /** Releases the files that were not stored. Call it exactly once, even if the form failed. */
  async releaseUnstored(): Promise<void> {
    for (const content of this.#unstored) await this.#parts.store.release(content)
  }

  #checkSameFormat(name: string): Result<void, Refusal> {
    const [format] = name.split('.')
    this.#format ??= format
    if (format === this.#format) return ok(undefined)
    return invalid('A form cannot have both maven2 and raw fields. Send two forms.')
  }

  /**
   * Checks the version as soon as its fields are known, so that a file can be rejected before its
   * body is sent.
   */
  #checkVersion(): Result<void, Refusal> {
    const [groupId, artifactId, version] = PROJECT_KEYS.map((key) =>
      this.#fields.get(`maven2.${key}`),
    )
    if (!groupId || !artifactId || !version) return ok(undefined)
    const path = pathOf({ groupId, artifactId, version, extension: 'pom' })
    if (!path.ok) return path
    return this.#parts.admission.check(this.#request, parseLayout(path.value))
  }

  #rawAssets(): Result<Assets, Refusal> {
    const complete = this.#checkFiles()
    if (!complete.ok) return complete
    const assets = new Map<string, { name: string; content: Content }>()
    for (const [name, content] of this.#files) {
      const path = rawPathOf(this.#fields, name)
      if (!path.ok) return path
      const other = assets.get(path.value)?.name
      if (other !== undefined) return duplicatePath(other, name, path.value)
      assets.set(path.value, { name, content })
    }
    // Sorting by path length puts each file before its checksums.
    return ok(new Map([...assets].sort(([a], [b]) => a.length - b.length)))
  }

  async #mavenAssets(): Promise<Result<Assets, Refusal>> {
    const described = this.#describedAssets()
    if (!described.ok) return described
    const pom = described.value.find(isPom)
    const project = await this.#projectCoordinates(pom?.content)
    if (!project.ok) return project
    const generated = pom === undefined ? this.#generatedPom(project.value) : undefined
    const files = generated === undefined ? described.value : [...described.value, generated]
    const assets = new Map<string, Asset>()
    for (const { name, content, kind } of files.toSorted(compareStoreOrder)) {
      const path = pathOf({ ...project.value, ...kind })
      if (!path.ok) return err(withFileName(name, path.error))
      const other = assets.get(path.value)?.name
      if (other !== undefined) return duplicatePath(other, name, path.value)
      assets.set(path.value, { name, content, kind })
    }
    return ok(assets)
  }

  #checkFiles(): Result<void, Refusal> {
    if (this.#files.size === 0) {
      return invalid(`The form has no file: add ${this.#format ?? 'maven2'}.asset1.`)
    }
    for (const field of this.#fields.keys()) {
      const [, name] = FILE_ATTRIBUTE.exec(field) ?? []
      if (name !== undefined && !this.#files.has(name)) {
        return invalid(
          `The form field ${field} describes the file ${name}, but no file was uploaded as ${name}.`,
        )
      }
    }
    return ok(undefined)
  }

  #describedAssets(): Result<readonly Asset[], Refusal> {
    const complete = this.#checkFiles()
    if (!complete.ok) return complete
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

  /** Returns the coordinates from the form fields. Missing fields are taken from the POM. */
  async #projectCoordinates(pom: Content | undefined): Promise<Result<Project, Refusal>> {
    const facts = pom && (await readUploadedPom(this.#parts.store.blobs, pom))
    if (facts?.ok === false) return facts
    const project = { groupId: '', artifactId: '', version: '' }
    for (const key of PROJECT_KEYS) {
      const formValue = this.#fields.get(`maven2.${key}`)
      const pomValue = facts?.value?.[key]
      if (formValue !== undefined && pomValue !== undefined && formValue !== pomValue) {
        return invalid(`maven2.${key} is ${formValue}, but the POM says ${pomValue}.`)
      }
      const value = formValue ?? pomValue
      if (value === undefined) {
        return invalid(`maven2.${key} is missing. Set it, or upload a POM that contains it.`)
      }
      project[key] = value
    }
    return ok(project)
  }

  #generatedPom(project: Project): Asset | undefined {
    const name = 'maven2.generate-pom'
    if (!/^(?:true|on)$/i.test(this.#fields.get(name) ?? '')) return undefined
    const bytes = utf8(synthesizePom(project, this.#fields.get('maven2.packaging') ?? 'jar'))
    const source = { kind: 'inline', bytes } as const
    const content = { sizeBytes: bytes.length, sums: computeSums(bytes), source }
    return { name, content, kind: { extension: 'pom' } }
  }
}

type Project = Pick<Coordinates, 'groupId' | 'artifactId' | 'version'>

type Asset = { readonly name: string; readonly content: Content; readonly kind: FileKind }

/** The files by their paths, in the order in which they are stored. */
type Assets = ReadonlyMap<string, Omit<Asset, 'kind'> & { readonly kind?: FileKind }>

type CheckedDirectory = {
  readonly repository: HostedRepository
  readonly files: readonly ReceivedFile[]
}

const PROJECT_KEYS = ['groupId', 'artifactId', 'version'] as const

const MAVEN_FILE = /^maven2\.asset\d*$/
const FILE_ATTRIBUTE = /^(\w+\.asset\d*)\./
const MAVEN_FIELD =
  /^maven2\.(?:groupId|artifactId|version|generate-pom|packaging|asset\d*\.(?:extension|classifier))$/

const FIELDS_HELP =
  'Valid fields are maven2.groupId, .artifactId, .version, .generate-pom and .packaging, and for each file maven2.asset1, ' +
  'maven2.asset1.extension and maven2.asset1.classifier. ' +
  'For raw files they are raw.directory, raw.asset1 and raw.asset1.filename.'

function isFileField(name: string): boolean {
  return MAVEN_FILE.test(name) || RAW_FILE.test(name)
}

/**
 * Splits the files of one directory into those that can be written together. Files with Maven names
 * have another partition key than the other files in their directory.
 */
function groupByPartition(files: readonly ReceivedFile[]): ReceivedFile[][] {
  const groups = Map.groupBy(files, ({ request }) => parseLayout(request.path).artifactDirectory)
  return [...groups.values()]
}

function duplicatePath(first: string, second: string, path: string): Result<never, Refusal> {
  return invalid(`${first} and ${second} have the same path, ${path}.`)
}

function isPom({ kind: { extension, classifier } }: Asset): boolean {
  return extension === 'pom' && classifier === undefined
}

/**
 * Orders the files for storing. The POM comes last, because it makes the version visible. A
 * checksum comes after its file.
 */
function compareStoreOrder(a: Asset, b: Asset): number {
  return storeOrderOf(a.kind) - storeOrderOf(b.kind)
}

const STORE_ORDER = { file: 0, checksum: 1, pom: 2, pomChecksum: 3 }

function storeOrderOf({ extension, classifier }: FileKind): number {
  const isPomExtension = (candidate: string) => classifier === undefined && candidate === 'pom'
  const checksum = checksumExtension(extension)
  if (checksum === undefined) return isPomExtension(extension) ? STORE_ORDER.pom : STORE_ORDER.file
  return isPomExtension(checksum.target) ? STORE_ORDER.pomChecksum : STORE_ORDER.checksum
}

/**
 * Validates the coordinates, and returns their path. All five parts are passed to the parser, so
 * that it cannot confuse them. The extension is checked because scripts often split a file name at
 * the wrong dot.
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
