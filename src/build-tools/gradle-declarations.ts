/** Finds the artifacts that Gradle's scripts and version catalogs name, without running them. */
import { type Dependency, dependencyOn } from '../maven/index.ts'

export type Constants = ReadonlyMap<string, string>

const STRING_OR_COMMENT = /("(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*')|\/\/.*|\/\*[\s\S]*?(?:\*\/|$)/g

/** `name = "x"`, `name: "x"`, `group "x"`, `set("name", "x")` or `name by extra("x")`. */
const ASSIGNMENT =
  /\b(\w+)(?:"?\]?\s*[=:]\s*|: String = |",\s*| by extra\(|(?<=\bgroup) )"([^"\n]*)"/g

/** A string with coordinates, and the function or variable that receives it. */
const NOTATION =
  /(?:\b(\w+)[\s(=:]*)?"([a-z][\w.-]*):([a-z][\w.${}-]*)(?::([^":@\n]*))?(?::([^":@\s]+))?(?:@([\w.]+))?"/gi

/** Two or more arguments such as `group: "g", name: "a"`, in any order. */
const ARGUMENT = /\b(group|name|module|version|classifier|ext)\s*[:=]\s*("[^"\n]*"|[\w.]+)/g
const NAMED_ARGUMENTS = new RegExp(`${ARGUMENT.source}(?:,\\s*${ARGUMENT.source})+`, 'g')

/** A library of a catalog in a settings script. */
const LIBRARY =
  /\blibrary\("[^"]*",\s*"([^"]+)",\s*"([^"]+)"\)(?:\s*\.version(Ref)?\("([^"]+)"\))?/g

const KOTLIN_MODULE = /\(kotlin\("([\w-]+)"(?:,\s*(?:version\s*=\s*)?("[^"]+"|[\w.]+))?/g

const PLACEHOLDER = /\$\{(?:\w+\.)?property\("([\w.]+)"\)\}|\$\{([\w.]+)\}|\$(\w+(?:\.[a-z]\w*)*)/g

/** A statement that sets a group. That of a dependency is an argument instead. */
const GROUP = /(?:^|[{;])(?<![(,]\s*)[ \t]*(?:\w+\.)?group(?:Id)?[ =]+("[^"\n]+"|[\w.]+\b)(?!,)/gm

const SECRET = /password|secret|token|url|host|image/i

const PLUGIN = /\b(id|kotlin)[ (]+"([\w.-]+)"\)?[ .]*version[ (]+("[^"]+"|[\w.]+)/g

/** The functions that declare dependencies. Elsewhere, `a:b` may be an image or a login. */
const CONFIGURATION = /(?:implementation|api|only|compile|runtime|classpath|processor|kapt|ksp)$/i
const PLATFORM = /^(?:platform|enforcedPlatform|mavenBom)$/

const KOTLIN = 'org.jetbrains.kotlin'

/** The BOMs that plugins apply in their own version. */
const IMPLIED_BOMS = new Map([
  ['org.springframework.boot', 'org.springframework.boot:spring-boot-dependencies'],
  [`${KOTLIN}.jvm`, `${KOTLIN}:kotlin-bom`],
])

/** Removes the comments of a Groovy or Kotlin script, and gives its strings double quotes. */
export function normalizeScript(script: string): string {
  return script.replace(STRING_OR_COMMENT, (_, text = ' ') => text.replaceAll("'", '"'))
}

export function constantsIn(script: string): readonly (readonly [string, string])[] {
  const assignments = script.replace(NAMED_ARGUMENTS, '').matchAll(ASSIGNMENT)
  return [...assignments].map(([, name = '', value = '']) => [name, value])
}

/** Replaces the known constants in a text. The others remain, as `${name}`. */
function expand(text: string, constants: Constants): string {
  return text.replace(PLACEHOLDER, (_, property, braced, bare = '') => {
    const path: string = property ?? braced ?? bare
    const [first = '', ...rest] = bare.split('.')
    // In Kotlin, `$base.pay` ends before the dot.
    if (constants.has(first)) return [constants.get(first), ...rest].join('.')
    return constants.get(path) ?? constants.get(path.replace(/.*\./, '')) ?? `\${${path}}`
  })
}

/** Evaluates a string literal or the name of a constant. */
function evaluate(expression: string, constants: Constants): string {
  return expand(
    expression.startsWith('"') ? expression.slice(1, -1) : `\${${expression}}`,
    constants,
  )
}

/** Returns the groups that a script gives to projects. Those of tasks have no dot. */
export function groupsInScript(script: string, constants: Constants): readonly string[] {
  return [...script.matchAll(GROUP)].flatMap(({ 0: statement, 1: value = '', index }) => {
    const group = evaluate(value, constants)
    const isOfProject =
      /^\w/.test(statement) || /projects\s*\{[^{]*$/.test(script.slice(0, index + 1))
    return /^[\w.-]+$/.test(group) && (isOfProject || group.includes('.')) ? group : []
  })
}

export function artifactsInScript(script: string, constants: Constants): readonly Dependency[] {
  const argument = (expression = '""') => evaluate(expression, constants)
  const expanded = expand(script, constants)
    .replace(/:"\s*\+\s*([\w.]+)/g, (_, version) => `:${argument(version)}"`)
    .replace(
      KOTLIN_MODULE,
      (_, name, version) => `("${KOTLIN}:kotlin-${name}:${argument(version)}"`,
    )
    .replace(
      LIBRARY,
      (_, group, name, isRef, version = '') =>
        `api("${group}:${name}:${isRef ? argument(version) : version}")`,
    )
  let previous = { receiver: '', end: 0 }
  const literals = [...expanded.matchAll(NOTATION)].flatMap((match) => {
    const [text, word = '', group = '', name, version = '', classifier = '', type = 'jar'] = match
    const isNextArgument = !word && expanded.slice(previous.end, match.index).trim() === ','
    const receiver = isNextArgument ? previous.receiver : word
    previous = { receiver, end: match.index + text.length }
    const isEvident = /^\d+\.\d/.test(version) || (group.includes('.') && /^v?[\d$]/.test(version))
    const isDeclared = CONFIGURATION.test(receiver) || PLATFORM.test(receiver)
    if (!isDeclared && (!isEvident || SECRET.test(receiver))) return []
    const scope = PLATFORM.test(receiver) ? 'import' : 'compile'
    return { ...artifactOf(`${group}:${name}`, version), classifier, type, scope }
  })
  const named = [...expanded.matchAll(NAMED_ARGUMENTS)].flatMap(([text]) => {
    const pairs = [...text.matchAll(ARGUMENT)].map(
      ([, key = '', value]) => [key, argument(value)] as const,
    )
    const { group, name, version = '', classifier = '', ext = 'jar' } = Object.fromEntries(pairs)
    return group && name
      ? { ...artifactOf(`${group}:${name}`, version), classifier, type: ext }
      : []
  })
  const plugins = [...expanded.matchAll(PLUGIN)].flatMap(([, call, id = '', version]) =>
    artifactsOfPlugin(call === 'id' ? id : `${KOTLIN}.${id}`, argument(version)),
  )
  return [...literals, ...named, ...plugins]
}

type Table = Readonly<Record<string, unknown>>

export function artifactsInCatalog({ versions, libraries, plugins }: Table): readonly Dependency[] {
  const versionOf = (declared: unknown): string => {
    const { ref } = tableOf(declared)
    const version = typeof ref === 'string' ? tableOf(versions)[ref] : declared
    const { prefer, strictly, require } = tableOf(version)
    return [version, prefer, strictly, require].find((each) => typeof each === 'string') ?? ''
  }
  const ofLibraries = Object.values(tableOf(libraries)).map((entry) => {
    if (typeof entry === 'string') return artifactOf(entry, entry.split(':')[2] ?? '')
    const { module, group = '', name = '', version } = tableOf(entry)
    return artifactOf(String(module ?? `${group}:${name}`), versionOf(version))
  })
  const ofPlugins = Object.values(tableOf(plugins)).flatMap((entry) => {
    const [id = '', version] =
      typeof entry === 'string'
        ? entry.split(':')
        : [tableOf(entry)['id'], tableOf(entry)['version']]
    return artifactsOfPlugin(String(id), versionOf(version))
  })
  return [...ofLibraries, ...ofPlugins]
}

function tableOf(value: unknown): Table {
  return typeof value === 'object' ? { ...value } : {}
}

function artifactsOfPlugin(id: string, version: string): readonly Dependency[] {
  // Such a plugin is part of Gradle or of the build.
  if (version === '' || version === 'unspecified') return []
  const names = [`${id}:${id}.gradle.plugin`, IMPLIED_BOMS.get(id) ?? []].flat()
  return names.map((name) => artifactOf(name, version))
}

function artifactOf(name: string, declared: string): Dependency {
  const [groupId = '', artifactId = ''] = name.split(':')
  // `1.0!!` is a strict version, and `[1,2)!!1.5` a strict range with its preferred version.
  return dependencyOn({
    groupId,
    artifactId,
    version: declared.split('!!').findLast(Boolean) ?? '',
  })
}
