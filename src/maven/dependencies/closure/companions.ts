/**
 * Predicts *companions*: the files that a tool requests while it runs, which no POM names. A wrong
 * guess costs a request, and a missing one another transfer.
 */
import { type Coordinates, endingOf, type FileKind, type Gav } from '../../model/coordinates.ts'
import type { Dependency } from '../dependency.ts'
import { declarationsOf, readLayers } from '../project/declarations.ts'
import { artifactName } from './dependency-graph.ts'
import type { GraphParts } from './gradle-graph.ts'

/** What was recorded for the site so far. Servers before 0.10.0 report no attachments. */
export type SiteContents = {
  readonly boms: readonly Gav[]
  readonly libraries: readonly Gav[]
  readonly attachments?: readonly (Gav & FileKind)[] | undefined
}

const SUREFIRE = /^org\.apache\.maven\.plugins:maven-(?:surefire|failsafe)-plugin$/

/** The libraries by which Surefire chooses its provider. */
const TEST_FRAMEWORK = /^(?:junit:junit|org\.testng:testng|org\.junit\.platform:.*)$/

const QUARKUS_EXTENSION = /^.*:(?:camel-)?quarkus-(?!.*(?:deployment|spi|dev|bom|plugin)$).*$/

const each = (prefix: string, endings: string) => endings.split(' ').map((it) => prefix + it)

/** Patterns for `group:artifact`, and their replacements that are requested in the same version. */
const FIRST_USES: readonly (readonly [RegExp, readonly string[]])[] = [
  [
    SUREFIRE,
    each('org.apache.maven.surefire:surefire-', 'junit-platform junit3 junit4 junit47 testng'),
  ],
  [/^(org\.junit\.platform:junit-platform)-(?:commons|engine)$/, ['$1-launcher']],
  [
    /^(org\.junit\.jupiter:junit-jupiter)-api$/,
    ['$1-engine', 'org.junit.vintage:junit-vintage-engine'],
  ],
  [
    /^(org\.jetbrains\.kotlin:kotlin-)gradle-plugin$/,
    [
      ...each('$1', 'stdlib build-tools-impl build-tools-compat annotation-processing-gradle'),
      ...each('$1', 'compiler-embeddable scripting-compiler-embeddable'),
    ],
  ],
  [
    /^org\.jetbrains\.kotlin:kotlin-(?:allopen|noarg|serialization|lombok|sam-with-receiver)$/,
    ['$&-compiler-plugin-embeddable'],
  ],
  [QUARKUS_EXTENSION, ['$&-deployment']],
]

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
  const isExtension = (gav: Gav) => QUARKUS_EXTENSION.test(artifactName(gav))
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

export class Companions {
  readonly #byName: ReadonlyMap<string, readonly Gav[]>
  readonly #byRelease: ReadonlyMap<string, readonly Gav[]>
  readonly #attachments: ReadonlyMap<string, readonly FileKind[]>
  readonly #testPlugins: readonly Gav[]

  constructor({ libraries, attachments = [] }: SiteContents) {
    const all = [...libraries, ...attachments]
    this.#byName = Map.groupBy(all, artifactName)
    this.#byRelease = Map.groupBy(all, releaseOf)
    this.#attachments = Map.groupBy(attachments, artifactName)
    this.#testPlugins = libraries.filter((library) => SUREFIRE.test(artifactName(library)))
  }

  /** Returns the artifacts that the first use of this one needs. */
  atFirstUse(gav: Gav): readonly Gav[] {
    const tools = TEST_FRAMEWORK.test(artifactName(gav)) ? [gav, ...this.#testPlugins] : [gav]
    return tools.flatMap((tool) => {
      const name = artifactName(tool)
      const [pattern = '', replacements = []] = FIRST_USES.find(([it]) => it.test(name)) ?? []
      return replacements.map((replacement) => {
        const [groupId = '', artifactId = ''] = name.replace(pattern, replacement).split(':')
        return { groupId, artifactId, version: tool.version }
      })
    })
  }

  /** Returns the artifacts that share the groupId and version of the site's other versions. */
  fromHistory(gav: Gav): readonly Gav[] {
    const { groupId, version } = gav
    const others = this.#byName.get(artifactName(gav))?.filter((it) => it.version !== version) ?? []
    const siblings = others.flatMap((other) => this.#byRelease.get(releaseOf(other)) ?? [])
    // The plugins of a groupId share a version only by chance.
    return [...new Set(siblings.map(({ artifactId }) => artifactId))]
      .filter((artifactId) => !/^maven-.*-plugin$|-maven-plugin$/.test(artifactId))
      .map((artifactId) => ({ groupId, artifactId, version }))
  }

  /** Returns the further files of the version to try: the site's kinds, for all platforms. */
  attachmentsOf(file: Coordinates): readonly Coordinates[] {
    const { groupId, artifactId, version } = file
    const used = this.#attachments.get(artifactName(file)) ?? []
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
