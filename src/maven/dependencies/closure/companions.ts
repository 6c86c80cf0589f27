/** Predicts *companions*: the files that a tool requests while it runs, which no POM names. */
import { parseProperties } from '../../../base/properties.ts'
import {
  type Coordinates,
  endingOf,
  type FileKind,
  formatGa,
  type Gav,
} from '../../model/coordinates.ts'
import { decodeXml } from '../../model/xml.ts'
import { PLUGIN_GROUP } from '../declared-pom.ts'
import { type Dependency, dependencyOn } from '../dependency.ts'
import { isValidGav } from '../pom-source.ts'
import { declarationsOf, readLayers } from '../project/declarations.ts'
import { each, firstUsesOf, QUARKUS_EXTENSION, SUREFIRE } from './first-uses.ts'
import type { GraphParts } from './gradle-graph.ts'

/** What was recorded for the site so far. */
export type SiteContents = {
  readonly boms: readonly Gav[]
  readonly libraries: readonly Gav[]
  readonly attachments?: readonly (Gav & FileKind)[] | undefined
}

/** The libraries by which Surefire chooses its provider. */
const TEST_FRAMEWORK = /^(?:junit:junit|org\.testng:testng|org\.junit\.platform:.*)$/

/** Surefire has this version in its code. */
const TESTNG_ENGINE = {
  groupId: 'org.junit.support',
  artifactId: 'testng-engine',
  version: '1.1.0',
}

/** Limit on the versions of an artifact from which companions are guessed, the newest first. */
const VERSIONS_MAX = 4

/** The classifiers of native files in the spelling of os-maven-plugin, JavaCPP, JavaFX and LWJGL. */
const PLATFORMS = [
  ['linux-x86_64', 'linux-aarch_64', 'windows-x86_64', 'osx-x86_64', 'osx-aarch_64'],
  ['linux-x86_64', 'linux-arm64', 'windows-x86_64', 'macosx-x86_64', 'macosx-arm64'],
  ['linux', 'linux-aarch64', 'win', 'mac', 'mac-aarch64'],
  each('natives-', 'linux linux-arm64 windows macos macos-arm64'),
]

const PROTOC = /^protoc(?:$|-gen-)/

/** Reports whether a tool requests this entry of a BOM, although nothing depends on it. */
export function isRequestedWithBom({ artifactId }: Gav): boolean {
  return /-quarkus-platform-(?:properties|descriptor)$/.test(artifactId)
}

/** Returns the conditional dependencies of a Quarkus extension, which Quarkus always inspects. */
export async function conditionalDependenciesOf(
  node: Dependency,
  { files, descriptors }: GraphParts,
): Promise<readonly Gav[]> {
  const isExtension = (gav: Gav) => QUARKUS_EXTENSION.test(formatGa(gav))
  if (!isExtension(node)) return []
  const { dependencies } = await descriptors.of(node)
  const [declared] = declarationsOf(await readLayers(node, files, 1))
  const plugin = declared?.plugins.find(
    ({ artifact }) => artifact.artifactId === 'quarkus-extension-maven-plugin',
  )
  return [
    ...dependencies.filter((it) => it.isOptional && isExtension(it)),
    ...(plugin?.configured ?? []),
  ]
}

/** Returns the engines through which Surefire runs JUnit 4 and TestNG, from its version 3.6 on. */
export async function enginesOf(node: Gav, { files }: GraphParts): Promise<readonly Gav[]> {
  if (formatGa(node) !== 'org.apache.maven.surefire:surefire-junit-platform') return []
  const common = { ...node, artifactId: 'maven-surefire-common' }
  const properties = await files.readInJar(common, /^surefire\.junit\.version\.properties$/)
  const version = parseProperties(properties).get('junit.version')?.trim()
  if (version === undefined) return []
  return [
    { groupId: 'org.junit.vintage', artifactId: 'junit-vintage-engine', version },
    { groupId: 'org.junit.jupiter', artifactId: 'junit-jupiter-engine', version },
    TESTNG_ENGINE,
  ]
}

/** Returns the names of the plugins that the lifecycles of a build extension run. */
export async function pluginsBoundBy(plugin: Gav, { files }: GraphParts): Promise<string[]> {
  if (plugin.groupId === PLUGIN_GROUP || !isValidGav(plugin)) return []
  const components = await files.readInJar(plugin, /^META-INF\/plexus\/components\.xml$/)
  return decodeXml(components).match(/(?<=[>,\s])[\w.-]+:[\w.-]+(?=:)/g) ?? []
}

export class Companions {
  readonly #byName: ReadonlyMap<string, readonly Gav[]>
  readonly #byRelease: ReadonlyMap<string, readonly Gav[]>
  readonly #attachments: ReadonlyMap<string, readonly FileKind[]>
  readonly #testPlugins: readonly Gav[]

  /** `libraries` are those in use, the newest versions first. */
  constructor(libraries: readonly Gav[], attachments: SiteContents['attachments'] = []) {
    const all = [...libraries, ...attachments]
    this.#byName = Map.groupBy(all, formatGa)
    this.#byRelease = Map.groupBy(all, releaseOf)
    this.#attachments = Map.groupBy(attachments, formatGa)
    const testPlugins = libraries.filter((library) => SUREFIRE.test(formatGa(library)))
    this.#testPlugins = testPlugins.slice(0, VERSIONS_MAX)
  }

  /** Returns the artifacts that the first use of this one needs. */
  atFirstUse(gav: Gav): readonly Dependency[] {
    const tools = TEST_FRAMEWORK.test(formatGa(gav)) ? [gav, ...this.#testPlugins] : [gav]
    return tools.flatMap(firstUsesOf)
  }

  /** Returns the artifacts that share the groupId and version of the other versions in use. */
  fromHistory(gav: Gav): readonly Dependency[] {
    const { groupId, version } = gav
    const others = this.#byName.get(formatGa(gav))?.filter((it) => it.version !== version) ?? []
    const siblings = others
      .slice(0, VERSIONS_MAX)
      .flatMap((other) => this.#byRelease.get(releaseOf(other)) ?? [])
    // The plugins of a groupId share a version only by chance.
    return [...new Set(siblings.map(({ artifactId }) => artifactId))]
      .filter((artifactId) => !/^maven-.*-plugin$|-maven-plugin$/.test(artifactId))
      .map((artifactId) => dependencyOn({ groupId, artifactId, version }))
  }

  /** Returns the further files of the version to try: the site's kinds, for all platforms. */
  attachmentsOf(file: Coordinates): readonly Coordinates[] {
    const { groupId, artifactId, version } = file
    const used = this.#attachments.get(formatGa(file)) ?? []
    const executables = PROTOC.test(artifactId)
      ? [{ classifier: 'osx-x86_64', extension: 'exe' }]
      : []
    const kinds = [file, ...used, ...executables]
    const files = kinds.flatMap(({ classifier = '', extension }) => {
      const siblings = PLATFORMS.filter((names) => names.includes(classifier)).flat()
      return [classifier, ...siblings].map((name) => {
        return { groupId, artifactId, version, extension, ...(name && { classifier: name }) }
      })
    })
    return files.filter((other) => endingOf(other) !== endingOf(file))
  }
}

function releaseOf({ groupId, version }: Gav): string {
  return `${groupId}:${version}`
}
