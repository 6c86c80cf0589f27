/**
 * Reads what a POM and its parents declare for a build. An effective POM has only what the users of
 * a library need, and so omits the configuration of plugins and most profiles.
 */

import { formatGa, type Gav } from '../../model/coordinates.ts'
import { propertiesOf, readPom } from '../../model/pom.ts'
import { childOf, childrenOf, elementsAt, textOf, type XmlElement } from '../../model/xml.ts'
import { Budget, OverBudget } from '../budget.ts'
import { PLUGIN_GROUP } from '../declared-pom.ts'
import { type Dependency, dependencyOn, managementKey } from '../dependency.ts'
import { mergeByKey, REFERENCE_BYTES } from '../inheritance.ts'
import { Interpolation } from '../interpolation.ts'
import { isValidGav, type PomSource } from '../pom-source.ts'
import { sharedResults } from '../shared-results.ts'

/** A module's POM, or one of its parents. Only the project's own POMs have a `file`. */
export type Layer = { readonly pom: XmlElement; readonly file?: string | undefined }

/** A plugin or extension. Here and below, a version is empty if it is not declared. */
type Plugin = {
  readonly artifact: Dependency
  /** False if only a parent from a repository manages it. */
  readonly isUsed: boolean
  readonly dependencies: readonly Dependency[]
  /** The artifacts that its configuration names, such as annotation processors. */
  readonly configured: readonly Dependency[]
}

export type Declarations = {
  readonly gav: Gav
  readonly packaging: string
  readonly parents: readonly Dependency[]
  readonly dependencies: readonly Dependency[]
  /** Includes the imports of BOMs. */
  readonly managed: readonly Dependency[]
  /** The part of `managed` that the project's own POMs declare. */
  readonly pinned: readonly Dependency[]
  readonly plugins: readonly Plugin[]
}

/** What os-maven-plugin defines on Linux. The closure adds the files of other systems. */
export const DETECTED_PROPERTIES: ReadonlyMap<string, string> = new Map([
  ['os.detected.classifier', 'linux-x86_64'],
  ['os.detected.name', 'linux'],
  ['os.detected.arch', 'x86_64'],
])

/** Limit on the parent chain, since parents can inherit from each other in a cycle. */
const PARENTS_MAX = 20

/** A profile's condition on the absence of a property, or on one that the system defines. */
const NEEDS_NO_FLAG = /^(?:!|(?:java|os|user|env)\.)/

/** Holds Eclipse's settings, and exists in no repository. */
const PSEUDO_PLUGIN = 'org.eclipse.m2e:lifecycle-mapping'

/** Configuration that names artifacts only to select or forbid them, or that may have secrets. */
const NOT_REQUESTED = /clude|clusion|banned|ignore|filter|relocation|password|secret|token/i

/** `group:artifact:version[:type[:classifier]]`, or the same with the version last. */
const NOTATIONS = [
  /^(?<groupId>[a-z][\w-]*\.[\w.-]+):(?<artifactId>[a-z][\w.-]*):(?<version>[\d$][^:]*)(?::(?<type>[^:]+))?(?::(?<classifier>[^:]+))?$/i,
  /^(?<groupId>[a-z][\w-]*\.[\w.-]+):(?<artifactId>[a-z][\w.-]*):(?<type>[^:]+)(?::(?<classifier>[^:]+))?:(?<version>[\d$][^:]*)$/i,
]

/** Reads a POM of a repository and its parents, as far as they are available. */
export async function readLayers(
  first: Gav,
  source: PomSource,
  layersMax = PARENTS_MAX,
): Promise<readonly Layer[]> {
  const layers: Layer[] = []
  for (let gav = first; isValidGav(gav) && layers.length < layersMax;) {
    const bytes = await source.pom(gav)
    if (!(bytes instanceof Uint8Array)) break
    const pom = sharedResults.parsed('xml', bytes, () => readPom(bytes))
    if (!pom.ok) break
    layers.push({ pom: pom.value })
    gav = artifactIn(childOf(pom.value, 'parent'))
  }
  return layers
}

/**
 * Returns the declarations with the default profiles, followed by those with each other profile of
 * the project, and each that a parent may activate by itself. Returns none for an oversized POM.
 */
export function declarationsOf(
  layers: readonly Layer[],
  userProperties: ReadonlyMap<string, string> = new Map(),
): readonly Declarations[] {
  const profilesOf = (pom: XmlElement) => elementsAt([pom], 'profiles/profile')
  const optional = layers.flatMap(({ pom, file }) =>
    profilesOf(pom).filter((profile) => file !== undefined || mayActivateItself(profile)),
  )
  const budget = new Budget()
  try {
    return [undefined, ...optional].map((chosen) => {
      const sections = layers.flatMap(({ pom, file }) => {
        const profiles = profilesOf(pom)
        const active = [...profiles.filter((it) => it === chosen), ...profiles.filter(isDefault)]
        return [...active, pom].map((section) => ({ pom: section, file }))
      })
      return declare(layers[0]?.pom, sections, userProperties, budget)
    })
  } catch (cause) {
    if (cause instanceof OverBudget) return []
    throw cause
  }
}

function isDefault(profile: XmlElement): boolean {
  return textOf(childOf(profile, 'activation'), 'activeByDefault') === 'true'
}

function mayActivateItself(profile: XmlElement): boolean {
  const conditions = childrenOf(profile, 'activation').flatMap(({ children }) => children)
  const holdsWithoutFlags = ({ name, children }: XmlElement) =>
    name !== 'property' || children.some(({ text }) => NEEDS_NO_FLAG.test(text.trim()))
  const relevant = conditions.filter(({ name }) => name !== 'activeByDefault')
  return relevant.length > 0 && relevant.every(holdsWithoutFlags)
}

type Expand = (text: string) => string

/** Merges POMs and profiles, of which the earlier ones take precedence. */
function declare(
  project: XmlElement | undefined,
  sections: readonly Layer[],
  userProperties: ReadonlyMap<string, string>,
  budget: Budget,
): Declarations {
  const all = sections.map(({ pom }) => pom)
  const own = sections.filter(({ file }) => file !== undefined).map(({ pom }) => pom)
  const properties = propertiesOf(all)
  for (const [name, value] of userProperties) properties.set(name, value)
  const coordinates = artifactIn(project)
  // Maven 4 infers the coordinates that a module omits.
  const ancestors = [...childrenOf(project, 'parent'), ...all.filter((it) => it !== project)]
  const parent = ancestors.map((it) => artifactIn(it)).find(({ version }) => version !== '')
  const mavenVersion = textOf(childOf(project, 'prerequisites'), 'maven')
  const interpolation = new Interpolation(
    { coordinates, parent, properties, mavenVersion },
    DETECTED_PROPERTIES,
    budget,
  )
  const expand = (text: string) => interpolation.text(text)
  const [builds, ownBuilds] = [elementsAt(all, 'build'), elementsAt(own, 'build')]
  const ownership = builds.map((build) => ownBuilds.includes(build))
  const plugins = interpolation.shared(`plugins ${ownership}`, builds, () =>
    pluginsIn(builds, ownBuilds, expand),
  )
  return {
    gav: interpolation.gav({
      groupId: coordinates.groupId || (parent?.groupId ?? ''),
      artifactId: coordinates.artifactId,
      version: coordinates.version || (parent?.version ?? ''),
    }),
    packaging: expand(textOf(project, 'packaging') ?? 'jar'),
    parents: artifactsAt(all, 'parent', expand),
    dependencies: artifactsAt(all, 'dependencies/dependency', expand),
    managed: managedIn(all, interpolation),
    pinned: managedIn(own, interpolation),
    plugins,
  }
}

/** Returns the same list for all modules and profiles whose management is the same. */
function managedIn(sections: readonly XmlElement[], interpolation: Interpolation) {
  const expand = (text: string) => interpolation.text(text)
  const parts = elementsAt(sections, 'dependencyManagement/dependencies')
  const lists = parts
    .filter(({ children }) => children.length > 0)
    .map((part) =>
      interpolation.shared('managed', [part], () => artifactsAt([part], 'dependency', expand)),
    )
  const merge = () => mergeByKey([], lists.flat())
  return sharedResults.of(['merged', ...lists], merge, (it) => REFERENCE_BYTES * it.length)
}

/** Reads the plugins of `<build>` elements, of which `own` are the project's. */
function pluginsIn(all: readonly XmlElement[], own: readonly XmlElement[], expand: Expand) {
  const management = 'pluginManagement/plugins/plugin'
  const used = new Set([
    ...elementsAt(all, 'plugins/plugin'),
    ...elementsAt(all, 'extensions/extension'),
    ...elementsAt(own, management),
  ])
  const artifactOf = (element: XmlElement | undefined) => {
    const artifact = artifactIn(element, expand)
    return { ...artifact, groupId: artifact.groupId || PLUGIN_GROUP }
  }
  const declared = new Set([...used, ...elementsAt(all, management)])
  const byName = Map.groupBy(declared, (element) => formatGa(artifactOf(element)))
  byName.delete(PSEUDO_PLUGIN)
  return [...byName.values()].map((elements): Plugin => {
    const configurable = [...elements, ...elementsAt(elements, 'executions/execution')]
    return {
      artifact: artifactOf(elements.find((it) => textOf(it, 'version')) ?? elements[0]),
      isUsed: elements.some((element) => used.has(element)),
      dependencies: artifactsAt(elements, 'dependencies/dependency', expand),
      configured: elementsAt(configurable, 'configuration').flatMap((it) => namedIn(it, expand)),
    }
  })
}

function namedIn(element: XmlElement, expand: Expand): readonly Dependency[] {
  const { name, text, children } = element
  if (NOT_REQUESTED.test(name)) return []
  const artifact = artifactIn(element, expand)
  // Coordinates directly in a configuration name what the plugin creates, as for `install-file`.
  if (artifact.groupId && artifact.artifactId && name !== 'configuration') {
    // Animal Sniffer's parameter has no element for its type.
    return [name === 'signature' ? { ...artifact, type: name } : artifact]
  }
  const inText = expand(text)
    .split(/[\s,]+/)
    .flatMap((word) => {
      const found = NOTATIONS.map((notation) => notation.exec(word)?.groups).find(Boolean)
      const { groupId, artifactId = '', version = '', type = 'jar', classifier = '' } = found ?? {}
      return groupId ? { ...dependencyOn({ groupId, artifactId, version }), type, classifier } : []
    })
  return [...inText, ...children.flatMap((child) => namedIn(child, expand))]
}

function artifactsAt(sections: readonly XmlElement[], path: string, expand: Expand) {
  return mergeByKey(
    [],
    elementsAt(sections, path).map((element) => artifactIn(element, expand)),
  )
}

/** Reads an element that has coordinates, such as a `<dependency>` or an `<extension>`. */
export function artifactIn(element: XmlElement | undefined, expand: Expand = String): Dependency {
  const field = (name: string) => expand(textOf(element, name) ?? '')
  const exclusions = elementsAt(childrenOf(element, 'exclusions'), 'exclusion')
  return {
    groupId: field('groupId'),
    artifactId: field('artifactId'),
    version: field('version'),
    type: field('type') || 'jar',
    classifier: field('classifier'),
    scope: field('scope'),
    isOptional: field('optional') === 'true' || undefined,
    systemPath: field('systemPath'),
    exclusions: exclusions.map((exclusion) => artifactIn(exclusion, expand)),
  }
}

/** Fills in what a declaration leaves to dependency management. */
export function withManagedVersion(own: Dependency, managed: readonly Dependency[]): Dependency {
  const key = managementKey(own)
  const rule = managed.find((it) => it.artifactId === own.artifactId && managementKey(it) === key)
  return {
    ...own,
    version: own.version || (rule?.version ?? ''),
    scope: own.scope || rule?.scope || 'compile',
    exclusions: own.exclusions.length > 0 ? own.exclusions : (rule?.exclusions ?? []),
  }
}
