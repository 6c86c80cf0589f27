/**
 * Determines where a module may deploy, without I/O. Profile activation is not evaluated, so each
 * result is a list of possible values.
 */
import { elementsAt, gavOf, textOf, type XmlElement } from '../maven/index.ts'
import type { MavenCommand } from './maven-command.ts'
import { type ProjectModule, textsAt } from './maven-project.ts'

/** A plugin that uploads artifacts itself, regardless of the deploy plugin's configuration. */
export type PublishingPlugin = { readonly name: string; readonly url: string | undefined }

/** The deploy plugin's redirect properties, by precedence. Version 2.7 supports only the second. */
export const RELEASE_REDIRECT = 'altReleaseDeploymentRepository'
export const ANY_REDIRECT = 'altDeploymentRepository'

/**
 * The parameters that hold each publishing plugin's URL. A plugin without such parameters always
 * uploads to another server.
 */
const URL_PARAMETERS_BY_PLUGIN: ReadonlyMap<string, readonly string[]> = new Map([
  ['central-publishing-maven-plugin', []],
  ['jreleaser-maven-plugin', []],
  ['artifactory-maven-plugin', ['publisher/contextUrl']],
  ['nexus-staging-maven-plugin', ['nexusUrl']],
  ['nxrm3-maven-plugin', ['nexusUrl']],
  ['wagon-maven-plugin', ['url']],
  ['maven-deploy-plugin', ['url', RELEASE_REDIRECT, ANY_REDIRECT]],
])

/** Limit on the steps that expand a text, since properties can refer to each other in a cycle. */
const EXPANSION_STEPS_MAX = 200

export class DeployTargets {
  readonly #module: ProjectModule
  readonly #properties: MavenCommand['properties']
  readonly #settingsProfiles: readonly XmlElement[]

  constructor(
    module: ProjectModule,
    properties: MavenCommand['properties'],
    settingsProfiles: readonly XmlElement[],
  ) {
    this.#module = module
    this.#properties = properties
    this.#settingsProfiles = settingsProfiles
  }

  /**
   * Returns the URLs to which the deploy plugin may send a release, or undefined if they are
   * unknown.
   */
  releaseUrls(): readonly string[] | undefined {
    const declared = this.#declaredUrls()
    if (declared.length === 0 && !this.#module.isComplete) return undefined
    const urls = declared.flatMap((text) => this.#expand(text)).map(withoutServerId)
    return urls.some((url) => url.includes('${')) ? undefined : urls
  }

  /**
   * Whether a declared URL refers to a property other than an environment variable, so that a `-D`
   * option in a script could change it.
   */
  get hasVariableUrl(): boolean {
    return this.#declaredUrls().some((text) => /\$\{(?!env\.)/.test(text))
  }

  /** Whether a possible version is a snapshot or contains an unknown property. */
  get mayBeSnapshot(): boolean {
    return this.#expand(`\${project.version}`).some((version) => /SNAPSHOT$|\$\{/.test(version))
  }

  get hasReleaseRedirect(): boolean {
    return this.#propertyValues(RELEASE_REDIRECT).length > 0
  }

  /** Returns the ids of the `<server>` entries that plugins may use for uploads. */
  serverIds(): readonly string[] {
    const plugins = [...this.#plugins('build'), ...this.#plugins('build/pluginManagement')]
    const ids = ['repositoryId', 'serverId', RELEASE_REDIRECT, ANY_REDIRECT].flatMap((name) => [
      ...this.#propertyValues(name),
      ...parameterValues(plugins, name),
    ])
    return [...this.#inheritedValues('distributionManagement/repository/id'), ...ids]
      .flatMap((text) => this.#expand(text))
      .map((text) => text.replace(/::.*/, ''))
  }

  publishingPlugins(): readonly PublishingPlugin[] {
    const used = this.#plugins('build')
    const managed = this.#plugins('build/pluginManagement')
    return [...URL_PARAMETERS_BY_PLUGIN].flatMap(
      ([name, parameters]): readonly PublishingPlugin[] => {
        const hasName = (plugin: XmlElement) => textOf(plugin, 'artifactId') === name
        // The deploy plugin runs even if no POM declares it.
        const isUsed = name === 'maven-deploy-plugin' || used.some(hasName)
        if (!isUsed) return []
        if (parameters.length === 0) return [{ name, url: undefined }]
        const plugins = [...used, ...managed].filter(hasName)
        return parameters
          .flatMap((parameter) => parameterValues(plugins, parameter))
          .flatMap((text) => this.#expand(text))
          .map((text) => ({ name, url: withoutServerId(text) }))
      },
    )
  }

  #plugins(path: string): readonly XmlElement[] {
    const sections = this.#module.layers.flatMap(({ pom, profiles }) => [pom, ...profiles])
    return elementsAt(sections, `${path}/plugins/plugin`)
  }

  /**
   * Returns the possible release URLs by precedence, without expanding properties. A redirect from
   * the command line always applies, so it ends the list.
   */
  #declaredUrls(): readonly string[] {
    const urls: string[] = []
    for (const name of [RELEASE_REDIRECT, ANY_REDIRECT]) {
      urls.push(...this.#propertyValues(name))
      if (this.#properties.has(name)) return urls
    }
    return [...urls, ...this.#inheritedValues('distributionManagement/repository/url')]
  }

  /**
   * Returns the possible values of a property. `project.a.b` falls back to the POM element `a/b`.
   */
  #propertyValues(name: string): readonly string[] {
    const defined = this.#properties.get(name)
    if (defined !== undefined) return [defined]
    if (name === 'project.version') {
      return this.#module.layers.slice(0, 1).map(({ pom }) => gavOf(pom).version)
    }
    const path = `properties/${name}`
    const values = [...textsAt(this.#settingsProfiles, path), ...this.#inheritedValues(path)]
    if (values.length > 0 || !name.startsWith('project.')) return values
    return this.#inheritedValues(name.split('.').slice(1).join('/'))
  }

  /**
   * Collects the values at `path` from POMs and their profiles, up to the nearest POM that sets the
   * value outside a profile.
   */
  #inheritedValues(path: string): readonly string[] {
    const values: string[] = []
    for (const { pom, profiles } of this.#module.layers) {
      const pomValues = elementsAt([pom], path).map(({ text }) => text.trim())
      values.push(...textsAt(profiles, path), ...pomValues)
      if (pomValues.length > 0) break
    }
    return values
  }

  /**
   * Returns one text for each combination of the possible values of its properties. A text is not
   * expanded beyond its first unknown property.
   */
  #expand(text: string): readonly string[] {
    const texts = [text]
    let index = 0
    for (let count = 0; index < texts.length && count < EXPANSION_STEPS_MAX; count++) {
      const current = texts[index] ?? ''
      const [reference = '', name] = /\$\{([^}]+)\}/.exec(current) ?? []
      const values = name === undefined ? [] : [...new Set(this.#propertyValues(name))]
      if (values.length === 0) {
        index += 1
        continue
      }
      const expanded = values.map((value) => current.replace(reference, () => value))
      texts.splice(index, 1, ...expanded)
    }
    return texts
  }
}

function parameterValues(plugins: readonly XmlElement[], name: string): readonly string[] {
  const owners = [...plugins, ...elementsAt(plugins, 'executions/execution')]
  return textsAt(owners, `configuration/${name}`)
}

/** Extracts the URL from `id::url` or `id::layout::url`. */
function withoutServerId(text: string): string {
  return text.replace(/^(?:[^:/]*::){1,2}/, '')
}
