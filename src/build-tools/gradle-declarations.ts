/** Finds the artifacts that Gradle's scripts and version catalogs name, without running them. */
import { type Dependency, dependencyOn } from '../maven/index.ts'

export type Constants = ReadonlyMap<string, string>

const STRING_OR_COMMENT = /("(?:\\.|[^"\\\n])*"|'(?:\\.|[^'\\\n])*')|\/\/.*|\/\*[\s\S]*?(?:\*\/|$)/g

/** `name = "x"`, `name: "x"`, `group "x"`, `set("name", "x")` or `name by extra("x")`. */
const ASSIGNMENT =
  /\b(\w+)(?:"?\]?\s*[=:]\s*|: String = |",\s*| by extra\(|(?<=\bgroup) )"([^"\n]*)"/g

/** A string with coordinates, and the function that receives it. */
const NOTATION =
  /(?:\b(\w+)[\s(]*)?"([a-z][\w.-]*):([a-z][\w.-]*)(?::([^":@\n]+))?(?::([^":@\s]+))?(?:@([\w.]+))?"/gi

const NAMED_ARGUMENTS =
  /\bgroup\s*[:=]\s*"(.+?)",\s*name\s*[:=]\s*"(.+?)"(?:,\s*version\s*[:=]\s*("[^"]+"|[\w.]+))?(?:,\s*classifier\s*[:=]\s*"(.+?)")?/g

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

export function artifactsInScript(script: string, constants: Constants): readonly Dependency[] {
  const constant = (path: string) =>
    constants.get(path) ?? constants.get(path.replace(/.*\./, '')) ?? `\${${path}}`
  const argument = (text = '""') => (text.startsWith('"') ? text.slice(1, -1) : constant(text))
  const expanded = script
    .replace(
      /\$\{(?:\w+\.)?property\("([\w.]+)"\)\}|\$\{([\w.]+)\}|\$(\w+(?:\.[a-z]\w*)*)/g,
      (_, a, b, c) => constant(a ?? b ?? c),
    )
    .replace(/\(kotlin\("([\w-]+)"\)/g, `("${KOTLIN}:kotlin-$1"`)
  const literals = [...expanded.matchAll(NOTATION)].flatMap((match) => {
    const [, call = '', group = '', name, version = '', classifier = '', type = 'jar'] = match
    const isEvident = (group.includes('.') || group === name) && /^v?\d/.test(version)
    if (!isEvident && !CONFIGURATION.test(call) && !PLATFORM.test(call)) return []
    const scope = PLATFORM.test(call) ? 'import' : 'compile'
    return { ...artifactOf(`${group}:${name}`, version), classifier, type, scope }
  })
  const named = [...expanded.matchAll(NAMED_ARGUMENTS)].map(
    ([, group, name, version, classifier = '']) => {
      return { ...artifactOf(`${group}:${name}`, argument(version)), classifier }
    },
  )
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
