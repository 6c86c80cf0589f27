/** Reads the POMs of a project's modules and their parents, without starting Maven. */
import { existsSync } from 'node:fs'
import { readdir, readFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import {
  artifactPath,
  childOf,
  childrenOf,
  elementsAt,
  GAV_ELEMENTS,
  gavOf,
  isSameOrganisation,
  isValidGav,
  MODULE_ELEMENTS,
  modulesOf,
  propertiesOf,
  textOf,
  tryReadPom,
  type XmlElement,
} from '../maven/index.ts'
import { type MavenCommand, resolvePomFile } from './maven-command.ts'
import { optionValues, PROFILES } from './maven-options.ts'

/** A POM and its profiles that may be active. */
export type PomLayer = LoadedPom & { readonly profiles: readonly XmlElement[] }

export type ProjectModule = {
  readonly file: string
  /** The module's POM, followed by its parent POMs. */
  readonly layers: readonly PomLayer[]
  /** False if the module's POM, or a parent POM of the same organization, could not be read. */
  readonly isComplete: boolean
}

/** Fetches a file by its path in a repository. */
export type FetchPom = (path: string) => Promise<Uint8Array | undefined>

type Build = Pick<
  MavenCommand,
  'isMaven' | 'flags' | 'properties' | 'userSettings' | 'globalSettings'
>

type LoadedPom = { readonly pom: XmlElement; readonly file?: string }

/** Limit on modules read, well above the size of the largest builds. */
const MODULES_MAX = 5_000

/** Limit on the parent chain, since parents can inherit from each other in a cycle. */
const PARENTS_MAX = 20

const PARSED_ELEMENTS = [
  ...GAV_ELEMENTS,
  ...MODULE_ELEMENTS,
  'modelVersion',
  'prerequisites',
  'properties',
  'profiles',
  'build',
  'packaging',
  'dependencies',
  'dependencyManagement',
  'distributionManagement',
  'repositories',
  'pluginRepositories',
]

export function textsAt(parents: readonly XmlElement[], path: string): readonly string[] {
  const texts = elementsAt(parents, path).map(({ text }) => text.trim())
  return texts.filter((text) => text !== '')
}

export class MavenProject {
  /** The POMs that `modules` has not found. */
  readonly missingFiles: string[] = []
  readonly #command: Build
  readonly #fetch: FetchPom
  readonly #settings: readonly XmlElement[]
  readonly #parents = new Map<string, XmlElement | undefined>()

  constructor(command: Build, fetch: FetchPom) {
    this.#command = command
    this.#fetch = fetch
    this.#settings = [command.userSettings.root, command.globalSettings.root]
  }

  /** Returns the profiles in settings.xml that may be active. */
  get settingsProfiles(): readonly XmlElement[] {
    return this.#settings.flatMap((settings) => this.#profilesOf(settings))
  }

  /** Reads the given POMs and, recursively, the POMs of their modules. */
  async modules(pomFiles: readonly string[]): Promise<readonly ProjectModule[]> {
    const modules: ProjectModule[] = []
    const files = new Set(pomFiles)
    // Iterating over a Set also visits the entries that are added during the loop.
    for (const file of files) {
      const module = await this.#read(file)
      if (module === undefined) {
        this.missingFiles.push(file)
        continue
      }
      modules.push(module)
      const sections = module.layers.slice(0, 1).flatMap(({ pom, profiles }) => [pom, ...profiles])
      const names = [
        ...sections.flatMap(modulesOf),
        ...(await discoverSubprojects(file, module.layers[0]?.pom)),
      ]
      const properties = propertiesOf(sections)
      for (const name of names.slice(0, MODULES_MAX - files.size)) {
        const path = name.replace(/\$\{([^}]+)\}/g, (whole, key) => properties.get(key) || whole)
        files.add(resolvePomFile(resolve(file, '..', path.replaceAll('\\', '/'))))
      }
    }
    return modules
  }

  async #read(file: string): Promise<ProjectModule | undefined> {
    const bytes = await tryReadFile(file)
    if (bytes === undefined) return undefined
    const modulePom = tryReadPom(bytes, PARSED_ELEMENTS)
    const layers: PomLayer[] = []
    let current: LoadedPom | undefined = modulePom && { pom: modulePom, file }
    while (current !== undefined && layers.length < PARENTS_MAX) {
      layers.push({ ...current, profiles: this.#profilesOf(current.pom) })
      const parent = childOf(current.pom, 'parent')
      if (parent === undefined) return { file, layers, isComplete: true }
      const isThirdParty = !isSameOrganisation(gavOf(parent).groupId, gavOf(current.pom).groupId)
      current =
        (await this.#readLocalParent(parent, current.file)) ??
        (await this.#readRepositoryParent(parent))
      if (current === undefined && isThirdParty) return { file, layers, isComplete: true }
    }
    return { file, layers, isComplete: false }
  }

  async #readLocalParent(parent: XmlElement, childFile?: string): Promise<LoadedPom | undefined> {
    const relativePath = childOf(parent, 'relativePath')?.text.trim() ?? '..'
    if (childFile === undefined || relativePath === '') return undefined
    const file = resolvePomFile(resolve(childFile, '..', relativePath))
    const pom = await this.#loadCached(file, () => tryReadFile(file))
    if (pom === undefined) return undefined
    const found = gavOf(pom)
    const wanted = gavOf(parent)
    // Maven 4 infers the parent coordinates that a child omits.
    const isMatch = (['groupId', 'artifactId', 'version'] as const).every(
      (key) => wanted[key] === '' || wanted[key] === found[key],
    )
    return isMatch ? { pom, file } : undefined
  }

  async #readRepositoryParent(parent: XmlElement): Promise<LoadedPom | undefined> {
    const gav = gavOf(parent)
    if (!isValidGav(gav)) return undefined
    const { properties } = this.#command
    const localRepository =
      properties.get('maven.repo.local') ??
      textsAt(this.#settings, 'localRepository')[0] ??
      join(properties.get('user.home') ?? '', '.m2', 'repository')
    const path = artifactPath({ ...gav, extension: 'pom' })
    const load = async () => (await tryReadFile(join(localRepository, path))) ?? this.#fetch(path)
    const pom = await this.#loadCached(path, load)
    return pom && { pom }
  }

  async #loadCached(key: string, load: () => Promise<Uint8Array | undefined>) {
    if (!this.#parents.has(key)) this.#parents.set(key, tryReadPom(await load(), PARSED_ELEMENTS))
    return this.#parents.get(key)
  }

  /**
   * Returns all profiles that may be active. Scripts and the release plugin can activate any
   * profile.
   */
  #profilesOf(owner: XmlElement): readonly XmlElement[] {
    const { isMaven, flags } = this.#command
    const all = elementsAt([owner], 'profiles/profile')
    const isReleaseGoal = (flag: string) => /release.*:(?:perform|stage)$/.test(flag)
    if (!isMaven || flags.some(isReleaseGoal)) return all
    const activatedIds = [
      ...optionValues(flags, PROFILES).flatMap((list) => list.split(/[\s,+?]+/)),
      ...textsAt(this.#settings, 'activeProfiles/activeProfile'),
    ]
    return all.filter(
      (profile) =>
        activatedIds.includes(textOf(profile, 'id') ?? 'default') ||
        childrenOf(profile, 'activation').length > 0,
    )
  }
}

/** Applies Maven 4's rule: an aggregator without a list has every child folder with a POM. */
async function discoverSubprojects(file: string, pom?: XmlElement): Promise<readonly string[]> {
  const hasList = MODULE_ELEMENTS.some((name) => childOf(pom, name))
  const namespaceVersion = /POM\/([\d.]+)$/.exec(pom?.attributes?.['xmlns'] ?? '')?.[1]
  const modelVersion = textOf(pom, 'modelVersion') ?? namespaceVersion ?? '4.0.0'
  if (hasList || modelVersion === '4.0.0' || textOf(pom, 'packaging') !== 'pom') return []
  const names = await readdir(dirname(file)).catch(() => [])
  return names.filter((name) => existsSync(join(dirname(file), name, 'pom.xml'))).sort()
}

function tryReadFile(file: string): Promise<Uint8Array | undefined> {
  return readFile(file).catch(() => undefined)
}
