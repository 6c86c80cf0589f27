/** Where a module may deploy. Profiles are not evaluated, so each value is a list. Pure. */
import { textOf, type XmlElement } from '../maven/index.ts'
import type { MavenCommand } from './maven-command.ts'
import { elementsAt, gavOf, type ProjectModule, textsAt } from './maven-project.ts'

/** A plugin that uploads by itself, whatever the deploy plugin is told. */
export type PublishingPlugin = { readonly name: string; readonly url: string | undefined }

/** The deploy plugin's properties, the stronger first. Version 2.7 knows only the second. */
export const RELEASE_REDIRECT = 'altReleaseDeploymentRepository'
export const ANY_REDIRECT = 'altDeploymentRepository'

/** The parameters with each plugin's URL. Without parameters it always has another server. */
const PUBLISHERS: ReadonlyMap<string, readonly string[]> = new Map([
  ['central-publishing-maven-plugin', []],
  ['jreleaser-maven-plugin', []],
  ['artifactory-maven-plugin', ['publisher/contextUrl']],
  ['nexus-staging-maven-plugin', ['nexusUrl']],
  ['nxrm3-maven-plugin', ['nexusUrl']],
  ['wagon-maven-plugin', ['url']],
  ['maven-deploy-plugin', ['url', RELEASE_REDIRECT, ANY_REDIRECT]],
])

/** Ends properties that refer to each other. */
const REPLACEMENTS_MAX = 200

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

  /** Returns the URLs to which the deploy plugin may send a release; undefined if unknown. */
  releaseUrls(): readonly string[] | undefined {
    const declared = this.#declaredUrls()
    if (declared.length === 0 && !this.#module.isComplete) return undefined
    const urls = declared.flatMap((text) => this.#expand(text)).map(withoutServerId)
    return urls.some((url) => url.includes('${')) ? undefined : urls
  }

  /** Whether a `-D` in a script could change the URL. */
  get hasVariableUrl(): boolean {
    return this.#declaredUrls().some((text) => /\$\{(?!env\.)/.test(text))
  }

  get mayBeSnapshot(): boolean {
    return this.#expand(`\${project.version}`).some((version) => /SNAPSHOT$|\$\{/.test(version))
  }

  get hasReleaseRedirect(): boolean {
    return this.#property(RELEASE_REDIRECT).length > 0
  }

  /** Returns the ids of the `<server>` entries with which plugins may upload. */
  serverIds(): readonly string[] {
    const plugins = [...this.#plugins('build'), ...this.#plugins('build/pluginManagement')]
    const ids = ['repositoryId', 'serverId', RELEASE_REDIRECT, ANY_REDIRECT].flatMap((name) => [
      ...this.#property(name),
      ...parameterOf(plugins, name),
    ])
    return [...this.#inherited('distributionManagement/repository/id'), ...ids]
      .flatMap((text) => this.#expand(text))
      .map((text) => text.replace(/::.*/, ''))
  }

  publishingPlugins(): readonly PublishingPlugin[] {
    const used = this.#plugins('build')
    const managed = this.#plugins('build/pluginManagement')
    return [...PUBLISHERS].flatMap(([name, parameters]): readonly PublishingPlugin[] => {
      const hasName = (plugin: XmlElement) => textOf(plugin, 'artifactId') === name
      if (name !== 'maven-deploy-plugin' && !used.some(hasName)) return []
      if (parameters.length === 0) return [{ name, url: undefined }]
      const plugins = [...used, ...managed].filter(hasName)
      return parameters
        .flatMap((parameter) => parameterOf(plugins, parameter))
        .flatMap((text) => this.#expand(text))
        .map((text) => ({ name, url: withoutServerId(text) }))
    })
  }

  #plugins(path: string): readonly XmlElement[] {
    const sections = this.#module.layers.flatMap(({ pom, profiles }) => [pom, ...profiles])
    return elementsAt(sections, `${path}/plugins/plugin`)
  }

  #declaredUrls(): readonly string[] {
    const urls: string[] = []
    for (const name of [RELEASE_REDIRECT, ANY_REDIRECT]) {
      urls.push(...this.#property(name))
      if (this.#properties.has(name)) return urls
    }
    return [...urls, ...this.#inherited('distributionManagement/repository/url')]
  }

  #property(name: string): readonly string[] {
    const defined = this.#properties.get(name)
    if (defined !== undefined) return [defined]
    if (name === 'project.version') {
      return this.#module.layers.slice(0, 1).map(({ pom }) => gavOf(pom).version)
    }
    const path = `properties/${name}`
    const values = [...textsAt(this.#settingsProfiles, path), ...this.#inherited(path)]
    if (values.length > 0 || !name.startsWith('project.')) return values
    return this.#inherited(name.split('.').slice(1).join('/'))
  }

  /** Collects the values of profiles, up to the nearest POM that has a value of its own. */
  #inherited(path: string): readonly string[] {
    const values: string[] = []
    for (const { pom, profiles } of this.#module.layers) {
      const own = elementsAt([pom], path).map(({ text }) => text.trim())
      values.push(...textsAt(profiles, path), ...own)
      if (own.length > 0) break
    }
    return values
  }

  /** Replaces properties by each of their values. An unknown property stays. */
  #expand(text: string): readonly string[] {
    const texts = [text]
    for (let at = 0, count = 0; at < texts.length && count < REPLACEMENTS_MAX; count++) {
      const current = texts[at] ?? ''
      const [reference = '', name] = /\$\{([^}]+)\}/.exec(current) ?? []
      const values = name === undefined ? [] : [...new Set(this.#property(name))]
      if (values.length === 0) at += 1
      else texts.splice(at, 1, ...values.map((value) => current.replace(reference, () => value)))
    }
    return texts
  }
}

function parameterOf(plugins: readonly XmlElement[], name: string): readonly string[] {
  const owners = [...plugins, ...elementsAt(plugins, 'executions/execution')]
  return textsAt(owners, `configuration/${name}`)
}

/** Takes the URL out of `id::url` or `id::layout::url`. */
function withoutServerId(text: string): string {
  return text.replace(/^(?:[^:/]*::){1,2}/, '')
}
