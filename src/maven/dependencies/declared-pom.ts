import { POM_BYTES_MAX } from '../../base/pom-limit.ts'
import { ok, type Result } from '../../base/result.ts'
import type { Gav } from '../model/coordinates.ts'
import { childrenOf, parseXml, textOf, type XmlElement, type XmlRefusal } from '../model/xml.ts'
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
  const limits = { bytesMax: POM_BYTES_MAX, elementsMax: ELEMENTS_MAX }
  const document = parseXml(bytes, { root: 'project', children: PARSED_ELEMENTS, ...limits })
  if (!document.ok) return document
  const project = document.value
  const parent = childAt(project, 'parent')
  const relocation = childAt(project, 'distributionManagement', 'relocation')
  // Parse the plugins separately, so that a malformed configuration does not invalidate the rest.
  const canBeParent = textOf(project, 'packaging') === 'pom'
  const build =
    needsPlugins || canBeParent
      ? parseXml(bytes, { root: 'project', children: ['build', 'reporting'], ...limits })
      : undefined
  return ok({
    coordinates: parseGavElement(project),
    parent: parent && parseGavElement(parent),
    packaging: textOf(project, 'packaging'),
    name: textOf(project, 'name'),
    description: textOf(project, 'description'),
    url: textOf(project, 'url'),
    scmUrl: textOf(childAt(project, 'scm'), 'url'),
    appendsToUrl: parseFlag(project, 'child.project.url.inherit.append.path'),
    appendsToScmUrl: parseFlag(childAt(project, 'scm'), 'child.scm.url.inherit.append.path'),
    licences: childrenOf(childAt(project, 'licenses'), 'license').map((licence) => ({
      name: textOf(licence, 'name'),
      url: textOf(licence, 'url'),
    })),
    relocation: relocation && parseGavElement(relocation),
    profiles: childrenOf(childAt(project, 'profiles'), 'profile').map((profile) => ({
      activation: parseActivation(childAt(profile, 'activation')),
      ...parseSections(profile),
    })),
    ...parseSections(project),
    plugins: build?.ok ? parsePlugins(build.value) : [],
    ...(build?.ok === false && { pluginError: build.error }),
  })
}

/** Limit on elements per POM: about as many as a BOM of `POM_BYTES_MAX` bytes has. */
const ELEMENTS_MAX = 60_000

const PARSED_ELEMENTS = [
  'parent',
  'groupId',
  'artifactId',
  'version',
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
  'modules',
  'subprojects',
]

function parseSections(element: XmlElement): Sections {
  const properties = childAt(element, 'properties')?.children ?? []
  return {
    properties: new Map(properties.map(({ name, text }) => [name, text.trim()])),
    dependencies: parseDependencies(element),
    managed: parseDependencies(childAt(element, 'dependencyManagement')),
    plugins: parsePlugins(element),
    modules: [
      ...childrenOf(childAt(element, 'modules'), 'module'),
      ...childrenOf(childAt(element, 'subprojects'), 'subproject'),
    ].map(({ text }) => text.trim()),
  }
}

/** The groupId of a plugin that declares none. */
export const PLUGIN_GROUP = 'org.apache.maven.plugins'

function parsePlugins(element: XmlElement): readonly Gav[] {
  const build = childAt(element, 'build')
  const sections = [build, childAt(build, 'pluginManagement'), childAt(element, 'reporting')]
  const plugins = sections.flatMap((section) => childrenOf(childAt(section, 'plugins'), 'plugin'))
  const extensions = childrenOf(childAt(build, 'extensions'), 'extension')
  return [...plugins, ...extensions].flatMap((each) => [
    { ...parseGavElement(each), groupId: textOf(each, 'groupId') ?? PLUGIN_GROUP },
    ...parseDependencies(each),
  ])
}

function parseFlag(element: XmlElement | undefined, attribute: string): boolean | undefined {
  const text = element?.attributes?.[attribute]
  return text === undefined ? undefined : text.trim().toLowerCase() === 'true'
}

function parseDependencies(element: XmlElement | undefined): readonly DeclaredDependency[] {
  return childrenOf(childAt(element, 'dependencies'), 'dependency').map((dependency) => ({
    ...parseGavElement(dependency),
    type: textOf(dependency, 'type') ?? 'jar',
    classifier: textOf(dependency, 'classifier') ?? '',
    scope: textOf(dependency, 'scope') ?? '',
    optional: textOf(dependency, 'optional') ?? '',
    systemPath: textOf(dependency, 'systemPath') ?? '',
    exclusions: childrenOf(childAt(dependency, 'exclusions'), 'exclusion').map(parseGavElement),
  }))
}

function parseActivation(element: XmlElement | undefined): Activation {
  const [os, property, file] = ['os', 'property', 'file'].map((name) => childAt(element, name))
  return {
    isDefault: textOf(element, 'activeByDefault')?.toLowerCase() === 'true',
    jdk: textOf(element, 'jdk'),
    os: os && {
      name: textOf(os, 'name'),
      family: textOf(os, 'family'),
      arch: textOf(os, 'arch'),
      version: textOf(os, 'version'),
    },
    property: property && {
      name: textOf(property, 'name') ?? '',
      value: textOf(property, 'value'),
    },
    file: file && { exists: textOf(file, 'exists'), missing: textOf(file, 'missing') },
  }
}

function parseGavElement(element: XmlElement): Gav {
  return {
    groupId: textOf(element, 'groupId') ?? '',
    artifactId: textOf(element, 'artifactId') ?? '',
    version: textOf(element, 'version') ?? '',
  }
}

function childAt(element: XmlElement | undefined, ...path: string[]): XmlElement | undefined {
  return path.reduce((found, name) => childrenOf(found, name)[0], element)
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
