/** Builds the wanted list for projects from their build files. */
import { existsSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { dirname, join, resolve } from 'node:path'
import { POM_BYTES_MAX } from '../base/pom-limit.ts'
import { err, ok, type Result } from '../base/result.ts'
import { isGradleBuild, readGradleBuild } from '../build-tools/gradle-project.ts'
import { readMavenCommand, resolvePomFile } from '../build-tools/maven-command.ts'
import { defaultsOfInstallation } from '../build-tools/maven-defaults.ts'
import { findDirectoryWith, findLauncher } from '../build-tools/maven-launcher.ts'
import { parseDefinitions } from '../build-tools/maven-options.ts'
import { MavenProject } from '../build-tools/maven-project.ts'
import type { Environment } from '../client/caller.ts'
import { type Failure, refused } from '../client/failure.ts'
import type { SitePoms } from '../client/site-poms.ts'
import {
  artifactIn,
  childrenOf,
  declarationsOf,
  formatGa,
  gavOf,
  organisationOf,
  type ProjectContext,
  ProjectNeeds,
  parseLayout,
  parseXml,
} from '../maven/index.ts'
import { mavenWrapperFiles } from './wrappers.ts'

export type Lines = {
  readonly wanted: readonly string[]
  readonly heldBack?: readonly string[] | undefined
  /** The names that could not be listed for lack of exact coordinates. */
  readonly unresolved?: readonly string[]
  readonly context?: ProjectContext<string> | undefined
}

export class ProjectList {
  readonly #site: SitePoms
  readonly #environment: Environment
  readonly #warn: (text: string) => void
  readonly #needs: ProjectNeeds
  /** The modules and local parents, as `group:artifact`. */
  readonly #ownNames = new Set<string>()

  constructor(site: SitePoms, environment: Environment, warn: (text: string) => void) {
    this.#site = site
    this.#environment = environment
    this.#warn = warn
    this.#needs = new ProjectNeeds(site)
  }

  /** Adds the builds in a directory, or the build that a POM or Gradle script belongs to. */
  async add(given: string): Promise<Result<void, Failure>> {
    const path = resolve(this.#environment.cwd, given)
    const pomFile = resolvePomFile(path)
    const isScript = pomFile === path && /\.gradle(?:\.kts)?$/.test(path) && existsSync(path)
    const isMaven = !isScript && existsSync(pomFile)
    if (isScript || isGradleBuild(path)) {
      const build = await readGradleBuild(isScript ? dirname(path) : path)
      if (!build.ok) return build
      if (!build.value.hasGroup) {
        this.#warn(
          `No group was found in ${given}, so the list may have names of your organization.`,
        )
      }
      for (const name of build.value.modules) this.#ownNames.add(name)
      await this.#needs.addGradleBuild(build.value.artifacts, build.value.versionProperties)
    } else if (!isMaven) {
      const next =
        'Name the directory with its pom.xml or build.gradle. For other tools, run the build, and then: aether mirror wanted'
      return err(refused(`${given} is not a Maven or Gradle project`, next))
    }
    return isMaven ? this.#addMaven(pomFile) : ok(undefined)
  }

  /** Merges what the projects lack with what builds have requested. */
  async mergeWith(requested: Lines): Promise<Result<Lines, Failure>> {
    const groupIds = [...this.#ownNames].map((name) => name.replace(/:.*/, '').toLowerCase())
    const groups = [...new Set(groupIds.map(organisationOf))]
    const lacking = await this.#site.check([...this.#needs.lines, ...requested.wanted], groups)
    const unresolved = await this.#needs.unresolved()
    const inexact = await this.#site.check(unresolved.map(withoutProperties), groups)
    const among = (lines: readonly string[]) =>
      unresolved.filter((name) => lines.includes(withoutProperties(name)))
    const { under, uses } = await this.#needs.context((names) => this.#site.bundled(names))
    if (this.#site.failure !== undefined) return err(this.#site.failure)
    const foreign = (lines: readonly string[]) =>
      [...new Set(lines)].filter((line) => !this.#ownNames.has(line.split(':', 2).join(':'))).sort()
    const heldBack = new Set([
      ...lacking.heldBack,
      ...among(inexact.heldBack),
      ...(requested.heldBack ?? []),
    ])
    const context = { under, uses: uses.filter((name) => !lacking.wanted.includes(name)) }
    return ok({
      context,
      wanted: foreign([...lacking.wanted, ...requested.wanted]).filter((it) => !heldBack.has(it)),
      heldBack: foreign([...heldBack]),
      unresolved: foreign(among(inexact.wanted)),
    })
  }

  async #addMaven(pomFile: string): Promise<Result<void, Failure>> {
    const { env, cwd } = this.#environment
    const command = await readMavenCommand({ words: ['mvn', '-f', pomFile], env }, cwd)
    if (!command.ok) return command
    // A command that is not Maven itself may activate the modules of any profile.
    const project = new MavenProject({ ...command.value, isMaven: false }, async (path) => {
      const layout = parseLayout(path)
      return layout.kind === 'artifact' ? this.#site.pom(layout.coordinates) : undefined
    })
    const properties = parseDefinitions(command.value.flags)
    const modules = []
    for (const { file, layers } of await project.modules([pomFile])) {
      const variants = declarationsOf(layers, properties)
      const [main] = variants
      if (layers.length === 0 || main === undefined) {
        return err(refused(`${file} is not a valid POM`, 'To see why, run: mvn validate'))
      }
      const localPoms = layers.filter((layer) => layer.file).map(({ pom }) => gavOf(pom))
      for (const gav of [main.gav, ...localPoms]) this.#ownNames.add(formatGa(gav))
      modules.push({
        variants,
        hasAllParents: childrenOf(layers.at(-1)?.pom, 'parent').length === 0,
      })
    }
    if (modules.length === 0) return err(refused(`${pomFile} cannot be read`))
    for (const file of project.missingFiles) {
      this.#warn(`The module ${file} cannot be read, so the list lacks what it needs.`)
    }
    const root = findDirectoryWith('.mvn', dirname(pomFile)) ?? dirname(pomFile)
    const launchers = [command.value.launcher, await findLauncher(join(root, 'mvnw'), env, cwd)]
    const homes = launchers.flatMap(({ home }) => home ?? [])
    const mavens = await Promise.all(homes.map(defaultsOfInstallation))
    if (mavens.every(({ size }) => size === 0)) {
      this.#warn('Maven was not found, so its default plugins are unknown. Put mvn on the PATH.')
    }
    this.#needs.addArtifacts([...(await mavenWrapperFiles(root)), ...(await coreExtensions(root))])
    await this.#needs.addModules(modules, mavens)
    return ok(undefined)
  }
}

async function coreExtensions(root: string) {
  const bytes = await readFile(join(root, '.mvn', 'extensions.xml')).catch(() => undefined)
  const parsed = bytes && parseXml(bytes, { root: 'extensions', bytesMax: POM_BYTES_MAX })
  return parsed?.ok ? childrenOf(parsed.value, 'extension').map((each) => artifactIn(each)) : []
}

/** Makes a name with unknown properties valid, so that the server can apply its rules. */
function withoutProperties(name: string): string {
  return name.replace(/\$\{[^}]*\}/g, '_')
}
