/**
 * The table of what build tools request while they run, and no POM names. A wrong guess costs a
 * request, and a missing one another transfer.
 */
import { formatGa, type Gav } from '../../model/coordinates.ts'
import { type Dependency, dependencyOn } from '../dependency.ts'

/**
 * Patterns for `group:artifact`, and their replacements that are requested in the same version.
 * A third field is a classifier.
 */
type Table = readonly (readonly [RegExp, readonly string[]])[]

export const SUREFIRE = /^org\.apache\.maven\.plugins:maven-(?:surefire|failsafe)-plugin$/

export const QUARKUS_EXTENSION =
  /^.*:(?:camel-)?quarkus-(?!.*(?:deployment|spi|dev|bom|plugin)$).*$/

export const each = (prefix: string, endings: string) => endings.split(' ').map((it) => prefix + it)

const FIRST_USES: Table = [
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
  [/^(org\.scala-sbt):zinc_2\.1\d$/, each('$1:compiler-bridge_2.', '12:sources 13:sources')],
]

/** These apply only to a list's own entries, since many libraries depend on them without a tool. */
const FIRST_USES_OF_ENTRIES: Table = [
  [/^(org\.jacoco:org\.jacoco)\.agent$/, ['$1.ant']],
  [/^(net\.sourceforge\.pmd:pmd)-(?:java|ant)$/, each('$1-', 'java ant')],
  [
    /^org\.(?:apache|codehaus)\.groovy:groovy$/,
    each('$&-', 'ant astbuilder dateutil datetime groovydoc json nio templates xml'),
  ],
  [
    /^(org\.scala-lang:scala3)-(?:library|compiler)_3$/,
    each('$1-', 'library_3 compiler_3 sbt-bridge'),
  ],
  [
    /^(org\.scala-lang:scala)-(?:library|compiler)$/,
    ['$1-compiler', 'org.scala-lang:scala2-sbt-bridge'],
  ],
]

/** scala-maven-plugin resolves these like projects, and so requests their test dependencies. */
export const SCALA_TOOL = /^org\.scala-lang:scala3?-(?:compiler|library)(?:_3)?$/

export const firstUsesOf = (gav: Gav) => lookUp(FIRST_USES, gav)

export const firstUsesOfEntry = (gav: Gav) => lookUp(FIRST_USES_OF_ENTRIES, gav)

function lookUp(table: Table, gav: Gav): readonly Dependency[] {
  const name = formatGa(gav)
  const [pattern = '', replacements = []] = table.find(([it]) => it.test(name)) ?? []
  return replacements.map((replacement) => {
    const fields = name.replace(pattern, replacement).split(':')
    const [groupId = '', artifactId = '', classifier = ''] = fields
    return { ...dependencyOn({ groupId, artifactId, version: gav.version }), classifier }
  })
}
