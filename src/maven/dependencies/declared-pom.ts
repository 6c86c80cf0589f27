import { ok, type Result } from '../../base/result.ts'
import type { Gav } from '../model/coordinates.ts'
import {
  GAV_ELEMENTS,
  gavIn,
  licencesOf,
  MODULE_ELEMENTS,
  modulesOf,
  parentOf,
  propertiesOf,
  readPom,
  relocationOf,
} from '../model/pom.ts'
import { childOf, itemsOf, textOf, type XmlElement, type XmlRefusal } from '../model/xml.ts'
import type { Dependency } from './dependency.ts'
import type { Withheld } from './pom-source.ts'
import type { Activation } from './profile-activation.ts'

/** A POM as written, before inheritance and property interpolation. */
export type DeclaredPom = Sections & {
  /** Coordinates that are inherited from the parent are empty strings. */
  readonly coordinates: Gav
  readonly parent: Gav | undefined
  readonly packaging: string | undefined
  readonly name: string | undefined
  readonly description: string | undefined
  readonly url: string | undefined
  readonly scmUrl: string | undefined
  /** The required Maven version, which plugins such as JaCoCo's use for their dependencies. */
  readonly mavenVersion?: string | undefined
  /**
   * True if child POMs append their artifactId to the inherited URL. Undefined inherits the
   * setting.
   */
  readonly appendsToUrl: boolean | undefined
  readonly appendsToScmUrl: boolean | undefined
  /** The descriptive fields whose values come from a parent. `withParent` sets it. */
  readonly inherited?: readonly ('description' | 'url' | 'scmUrl' | 'licenses')[]
  readonly licences: readonly Licence[]
  /** The relocation target. Coordinates that do not change are empty strings. */
  readonly relocation: Gav | undefined
  readonly profiles: readonly Profile[]
  /** Set if the plugins are missing because they could not be parsed. */
  readonly pluginError?: XmlRefusal
}

/** The sections that both a project and a profile can have. */
export type Sections = {
  readonly properties: ReadonlyMap<string, string>
  readonly dependencies: readonly DeclaredDependency[]
  readonly managed: readonly DeclaredDependency[]
  /** Plugins (including managed and reporting plugins), their dependencies, and build extensions. */
  readonly plugins: readonly Gav[]
  /** Module directories, relative to the POM's directory. */
  readonly modules: readonly string[]
}

/** A dependency as written. `optional` is a string because it may be a property reference. */
export type DeclaredDependency = Omit<Dependency, 'isOptional'> & { readonly optional: string }

export type Profile = Sections & { readonly activation: Activation }

export type Licence = { readonly name: string | undefined; readonly url: string | undefined }

/**
 * Reports whether a POM is missing or has no parent, dependencies or profiles, like the POM that is
 * generated for a jar deployed without one.
 */
export function isEmptyPom(found: Uint8Array | Withheld | undefined): boolean {
  if (found === undefined) return true
  if ('reason' in found) return false
  const pom = parseDeclaredPom(found)
  if (!pom.ok) return false
  const { parent, dependencies, profiles } = pom.value
  return parent === undefined && dependencies.length + profiles.length === 0
}

/** Without `needsPlugins`, only a POM that can be a parent gets its plugins outside profiles. */
export function parseDeclaredPom(
  bytes: Uint8Array,
  needsPlugins = false,
): Result<DeclaredPom, XmlRefusal> {
  const document = readPom(bytes, PARSED_ELEMENTS)
  if (!document.ok) return document
  const project = document.value
  const relocation = relocationOf(project)
  // Parse the plugins separately, so that a malformed configuration does not invalidate the rest.
  const canBeParent = textOf(project, 'packaging') === 'pom'
  const build = needsPlugins || canBeParent ? readPom(bytes, ['build', 'reporting']) : undefined
  return ok({
    coordinates: gavIn(project),
    parent: parentOf(project),
    packaging: textOf(project, 'packaging'),
    name: textOf(project, 'name'),
    description: textOf(project, 'description'),
    url: textOf(project, 'url'),
    scmUrl: textOf(childOf(project, 'scm'), 'url'),
    mavenVersion: textOf(childOf(project, 'prerequisites'), 'maven'),
    appendsToUrl: parseFlag(project, 'child.project.url.inherit.append.path'),
    appendsToScmUrl: parseFlag(childOf(project, 'scm'), 'child.scm.url.inherit.append.path'),
    licences: licencesOf(project),
    relocation: relocation && gavIn(relocation),
    profiles: itemsOf(project, 'profiles', 'profile').map((profile) => ({
      activation: parseActivation(childOf(profile, 'activation')),
      ...parseSections(profile),
    })),
    ...parseSections(project),
    plugins: build?.ok ? parsePlugins(build.value) : [],
    ...(build?.ok === false && { pluginError: build.error }),
  })
}

const PARSED_ELEMENTS = [
  ...GAV_ELEMENTS,
  ...MODULE_ELEMENTS,
  'packaging',
  'name',
  'description',
  'url',
  'scm',
  'licenses',
  'properties',
  'dependencies',
  'dependencyManagement',
  'distributionManagement',
  'profiles',
  'prerequisites',
]

function parseSections(element: XmlElement): Sections {
  return {
    properties: propertiesOf([element]),
    dependencies: parseDependencies(element),
    managed: parseDependencies(childOf(element, 'dependencyManagement')),
    plugins: parsePlugins(element),
    modules: modulesOf(element),
  }
}

/** The groupId of a plugin that declares none. */
export const PLUGIN_GROUP = 'org.apache.maven.plugins'

function parsePlugins(element: XmlElement): readonly Gav[] {
  const build = childOf(element, 'build')
  const sections = [build, childOf(build, 'pluginManagement'), childOf(element, 'reporting')]
  const plugins = sections.flatMap((section) => itemsOf(section, 'plugins', 'plugin'))
  const extensions = itemsOf(build, 'extensions', 'extension')
  return [...plugins, ...extensions].flatMap((each) => [
    { ...gavIn(each), groupId: textOf(each, 'groupId') ?? PLUGIN_GROUP },
    ...parseDependencies(each),
  ])
}

function parseFlag(element: XmlElement | undefined, attribute: string): boolean | undefined {
  const text = element?.attributes?.[attribute]
  return text === undefined ? undefined : text.trim().toLowerCase() === 'true'
}

function parseDependencies(element: XmlElement | undefined): readonly DeclaredDependency[] {
  return itemsOf(element, 'dependencies', 'dependency').map((dependency) => ({
    ...gavIn(dependency),
    type: textOf(dependency, 'type') ?? 'jar',
    classifier: textOf(dependency, 'classifier') ?? '',
    scope: textOf(dependency, 'scope') ?? '',
    optional: textOf(dependency, 'optional') ?? '',
    systemPath: textOf(dependency, 'systemPath') ?? '',
    exclusions: itemsOf(dependency, 'exclusions', 'exclusion').map(gavIn),
  }))
}

function parseActivation(element: XmlElement | undefined): Activation {
  const [os, property, file] = ['os', 'property', 'file'].map((name) => childOf(element, name))
  // An empty element is a condition too: `<jdk/>` matches every version.
  const conditionOf = (parent: XmlElement | undefined, name: string) =>
    childOf(parent, name)?.text.trim()
  return {
    isDefault: textOf(element, 'activeByDefault')?.toLowerCase() === 'true',
    jdk: conditionOf(element, 'jdk'),
    os: os && {
      name: conditionOf(os, 'name'),
      family: conditionOf(os, 'family'),
      arch: conditionOf(os, 'arch'),
      version: conditionOf(os, 'version'),
    },
    property: property && {
      name: textOf(property, 'name') ?? '',
      value: textOf(property, 'value'),
    },
    file: file && { exists: textOf(file, 'exists'), missing: textOf(file, 'missing') },
  }
}

/** Placeholder for a POM that cannot be read. */
export const EMPTY_POM: DeclaredPom = {
  coordinates: { groupId: '', artifactId: '', version: '' },
  parent: undefined,
  packaging: undefined,
  name: undefined,
  description: undefined,
  url: undefined,
  scmUrl: undefined,
  appendsToUrl: undefined,
  appendsToScmUrl: undefined,
  licences: [],
  relocation: undefined,
  profiles: [],
  properties: new Map(),
  dependencies: [],
  managed: [],
  plugins: [],
  modules: [],
}
