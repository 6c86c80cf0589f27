/** Finds the artifacts, constants and groups that the calls of a Gradle script name. */
import { type Dependency, formatGav } from '../maven/index.ts'
import { type Call, UNKNOWN } from './gradle-calls.ts'
import { accessorOf, artifactOf, artifactsOfPlugin, KOTLIN } from './gradle-catalog.ts'

/** The values that a script sees. */
export type Scope = {
  constant(name: string): string | undefined
  /** See `Catalog.accessors`. */
  readonly accessors: ReadonlyMap<string, string>
}

const PLACEHOLDER = /\$\{([^{}]*)\}|\$(\w+(?:\.[a-z]\w*)*)/g

/** A template that is one placeholder, and nothing else. */
const VARIABLE = /^\$\{[^{}]*\}$/

/** The name in a placeholder such as `property("name")`, `extra["name"]` or `name.get()`. */
const REFERENCE = /^[\w.]*[([]["']([\w.-]+)["'][)\]]|^([\w.-]+?)(?:\.get\(\))?$/

/** Limits for constants that refer to others, which may form a cycle or multiply. */
const EXPANSIONS_MAX = 4
const VALUE_LENGTH_MAX = 500

const NOTATION = /^([a-z][\w.-]*):([a-z][\w.${}-]*)(?::([^:@\n]*))?(?::([^:@\s]+))?(?:@([\w.]+))?$/i

/** The functions that declare dependencies. Elsewhere, `a:b` may be an image or a login. */
const CONFIGURATION = /(?:implementation|api|only|compile|runtime|classpath|processor|kapt|ksp)$/i
const PLATFORM = /^(?:platform|enforcedPlatform|mavenBom)$/

/** Names whose values stay off the list, unless they end like `imageLib` or `tokenDependency`. */
const SECRET = /password|secret|token|url|host|image/i
const LIBRARY = /(?:Lib|Library|Dep|Dependency|Bom|[._-](?:lib|LIB))s?$/

/** The tools of Gradle's built-in plugins, by the extension in which a script sets their version. */
const TOOLS: readonly (readonly [RegExp, string])[] = [
  [/jacoco.*toolVersion/i, 'org.jacoco:org.jacoco.agent'],
  [/checkstyle.*toolVersion/i, 'com.puppycrawl.tools:checkstyle'],
  [/pmd.*toolVersion/i, 'net.sourceforge.pmd:pmd-java'],
  [/codenarc.*toolVersion/i, 'org.codenarc:CodeNarc'],
  [/zincVersion/, 'org.scala-sbt:zinc_2.13'],
]

/** Returns the templates that a script assigns, also by `set("name", "x")` or in a catalog. */
export function constantsIn(calls: readonly Call[]): ReadonlyMap<string, string> {
  const constants = new Map<string, string>()
  for (const { name, isAssignment, isArgument, args } of calls) {
    const [first = '', second] = args.map(({ value }) => value)
    const isCoordinate = /^(?:group|name|module|version|classifier|ext)$/.test(name) && isArgument
    const isSetter = /^(?:set|setProperty|version)$/.test(name) && second !== undefined
    const [key, value] = isSetter ? [first, second] : [name, first]
    const isSingle = args.length === 1 && args[0]?.key === undefined
    const isSet = isSetter || (isSingle && (isAssignment || name === 'group'))
    // `val v = property("v")` and `version: v` define nothing.
    const isAlias = value === `\${${key}}` || value.endsWith(`.${key}}`) || value === UNKNOWN
    if (!key || !isSet || isAlias || isCoordinate) continue
    // Which of two computed values applies is only known when the script runs.
    const earlier = constants.get(key) ?? value
    const isOpen = earlier !== value && value.includes('$')
    if (!isOpen) constants.set(key, value)
    else if (earlier.includes('$')) constants.set(key, UNKNOWN)
  }
  return constants
}

/** Replaces the known constants in a template. The others remain, as `${name}`. */
function expand(template: string, scope: Scope, depth = 0): string {
  if (depth > EXPANSIONS_MAX || template.length > VALUE_LENGTH_MAX) return template
  const expanded = template.replace(PLACEHOLDER, (_, braced, bare = '') => {
    const [first = '', ...rest] = bare.split('.')
    const base = scope.constant(first)
    // In Kotlin, `$base.pay` ends before the dot.
    if (base !== undefined && !base.includes('$')) return [base, ...rest].join('.')
    const [, key, name = '?'] = REFERENCE.exec(braced ?? bare) ?? []
    const path: string = key ?? name
    // A number without quotes is a word, like a variable.
    if (/^\d+(?:\.\d+)*$/.test(name)) return name
    const value =
      scope.constant(path) ??
      scope.accessors.get(`versions.${accessorOf(path.replace(/^\w+\.versions\./, ''))}`) ??
      scope.constant(path.replace(/.*\./, ''))
    // The user knows the variable by its own name, not by the start of its expression.
    const isComputed =
      VARIABLE.test(value ?? '') && VARIABLE.test(expand(`${value}`, scope, depth + 1))
    return value === undefined || isComputed ? `\${${path}}` : value
  })
  return expanded === template ? template : expand(expanded, scope, depth + 1)
}

/** Returns the known values of properties like `tomcat.version`, which may override a BOM's. */
export function versionPropertiesIn(constants: ReadonlyMap<string, string>, scope: Scope) {
  return [...constants]
    .filter(([name]) => /^[a-z][\w.-]*[.-]version$/i.test(name))
    .map(([name, template]) => [name, expand(template, scope)] as const)
    .filter(([, value]) => /^[\w.+-]+$/.test(value))
}

/** Returns the groups that a script gives to projects. Those of tasks have no dot. */
export function groupsInScript(calls: readonly Call[], scope: Scope): readonly string[] {
  return calls.flatMap(({ name, isArgument, block, args }) => {
    if (!/^group(?:Id)?$/.test(name) || isArgument || args.length !== 1) return []
    // The start of `com.acme.${name}` is enough to know the organization.
    const group = expand(args[0]?.value ?? '', scope).replace(/\.\$.*/, '')
    const isOfProject = block === '' || block.endsWith('projects')
    return /^[\w.-]+$/.test(group) && (isOfProject || group.includes('.')) ? group : []
  })
}

export function artifactsInScript(calls: readonly Call[], scope: Scope): readonly Dependency[] {
  return calls.flatMap((call, at) => {
    const previous = calls[at - 1]
    const found = [
      ...(mayBeSecret(call, previous) ? [] : inNotations(call, scope)),
      ...inNamedArguments(call, scope),
      ...inSpecialCall(call, previous, calls[at + 1], scope),
    ]
    if (call.name === 'testFixtures') {
      return found.map((each) => ({ ...each, classifier: 'test-fixtures' }))
    }
    return PLATFORM.test(call.name) ? found.map((each) => ({ ...each, scope: 'import' })) : found
  })
}

function declares({ name, isAssignment }: Call): boolean {
  const isDeclaring = CONFIGURATION.test(name) || PLATFORM.test(name) || name === 'testFixtures'
  return isDeclaring && !isAssignment
}

/** Judges values by their receiver, its variable, and a key as in `set("password", …)`. */
function mayBeSecret(call: Call, previous: Call | undefined): boolean {
  if (declares(call) || call.name === 'library') return false
  const isAssigned = previous?.args[0]?.value === `\${${call.path}}`
  const keys = call.args.slice(0, -1).map(({ value }) => (value.includes(':') ? '' : value))
  const names = [call.path, isAssigned ? previous.path : '', ...keys]
  return names.some((name) => SECRET.test(name) && !LIBRARY.test(name))
}

function inNotations(call: Call, scope: Scope): readonly Dependency[] {
  const isDeclared = declares(call)
  return call.args.flatMap(({ key, value }) => {
    const variable = /^\$\{([\w.-]+)\}$/.exec(value)?.[1]
    // A named argument is an assignment of its own, and so is the value of a variable.
    if (key !== undefined || (variable !== undefined && !isDeclared)) return []
    const notation = (variable && libraryIn(variable, scope)) ?? expand(value, scope)
    const [, group = '', artifact, version = '', classifier = '', type = 'jar'] =
      NOTATION.exec(notation) ?? []
    const isEvident = /^\d+\.\d/.test(version) || (group.includes('.') && /^v?[\d$]/.test(version))
    if (artifact === undefined || !(isDeclared || isEvident)) return []
    return { ...artifactOf(`${group}:${artifact}`, version), classifier, type }
  })
}

/** Resolves `libs.web`, whatever the catalog is called, or the alias that `findLibrary` gets. */
function libraryIn(variable: string, { accessors }: Scope): string | undefined {
  return accessors.get(variable.replace(/^\w+\./, '')) ?? accessors.get(accessorOf(variable))
}

function inNamedArguments({ args }: Call, scope: Scope): readonly Dependency[] {
  const argument = (name: string) =>
    expand(args.find(({ key }) => key === name)?.value ?? '', scope)
  if (!argument('group') || !argument('name')) return []
  const artifact = artifactOf(`${argument('group')}:${argument('name')}`, argument('version'))
  return [{ ...artifact, classifier: argument('classifier'), type: argument('ext') || 'jar' }]
}

/** Reads plugins, Kotlin's modules, the libraries of a settings script, and the built-in tools. */
function inSpecialCall(
  call: Call,
  previous: Call | undefined,
  next: Call | undefined,
  scope: Scope,
): readonly Dependency[] {
  const { name, path, block, isArgument, isAssignment } = call
  const argument = ({ args }: Call, at: number) => expand(args[at]?.value ?? '', scope)
  // A `version` after the end of the block is the project's.
  const isChained = next?.isAssignment === false && next.block === block
  const hasVersion = isChained && /^version(?:Ref)?$/.test(next.name)
  const given = hasVersion ? argument(next, 0) : ''
  const version = next?.name === 'versionRef' ? expand(`\${${given}}`, scope) : given
  if (isAssignment && !path.endsWith('Version')) return []
  if (name === 'kotlin' && (isArgument || CONFIGURATION.test(previous?.name ?? ''))) {
    return [artifactOf(`${KOTLIN}:kotlin-${argument(call, 0)}`, argument(call, 1))]
  }
  if (name === 'kotlin') return artifactsOfPlugin(`${KOTLIN}.${argument(call, 0)}`, version)
  if (name === 'id') return artifactsOfPlugin(argument(call, 0), version)
  if (name === 'plugin' && call.args.length === 2)
    return artifactsOfPlugin(argument(call, 1), version)
  if (name === 'library' && call.args.length === 3) {
    return [artifactOf(`${argument(call, 1)}:${argument(call, 2)}`, version)]
  }
  const tool = TOOLS.find(([pattern]) => pattern.test(`${block} ${path}`))?.[1]
  return tool && call.args.length === 1 ? [artifactOf(tool, argument(call, 0))] : []
}

/** Returns the accessors of the libraries that a settings script adds to a catalog. */
export function accessorsInScript(calls: readonly Call[], scope: Scope) {
  return calls.flatMap((call, at) => {
    if (call.name !== 'library') return []
    const [library] = [
      ...inNotations(call, scope),
      ...inSpecialCall(call, undefined, calls[at + 1], scope),
    ]
    if (library === undefined) return []
    const notation = formatGav(library)
    return [[accessorOf(call.args[0]?.value ?? ''), notation] as const]
  })
}
