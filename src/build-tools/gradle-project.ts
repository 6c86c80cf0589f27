/** Reads the scripts and version catalogs of a Gradle build, without starting Gradle. */
import { existsSync, globSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { basename, dirname, join, relative, resolve } from 'node:path'
import { parseProperties } from '../base/properties.ts'
import { err, ok, type Result } from '../base/result.ts'
import { TomlFile } from '../base/toml.ts'
import { decodeUserText } from '../base/user-text.ts'
import { type Failure, fileFailure, refused } from '../client/failure.ts'
import type { Dependency } from '../maven/index.ts'
import { type Call, callsIn } from './gradle-calls.ts'
import { readCatalog } from './gradle-catalog.ts'
import {
  accessorsInScript,
  artifactsInScript,
  constantsIn,
  groupsInScript,
  type Scope,
  versionPropertiesIn,
} from './gradle-declarations.ts'
import { findDirectoryWith } from './maven-launcher.ts'

type GradleBuild = {
  readonly artifacts: readonly Dependency[]
  /** Names and values that are safe in XML. */
  readonly versionProperties: ReadonlyMap<string, string>
  /** Every `group:artifact` that may be one of its projects. */
  readonly modules: readonly string[]
  /** Whether a group was found, other than that of the build logic. */
  readonly hasGroup: boolean
}

const FILES = [
  '**/{*.gradle,*.gradle.kts,*.versions.toml,gradle.properties}',
  '{buildSrc,build-logic}/**/main/**/*.{kt,groovy}',
]

/** Directories with outputs, or with the sample builds of tests. */
const IGNORED = new Set(['build', 'target', 'node_modules', 'resources'])

const SETTINGS = ['settings.gradle', 'settings.gradle.kts']

/** The files that give a module its values, of which the earlier ones win. */
const MODULE_FILES = ['build.gradle', 'build.gradle.kts', 'gradle.properties']

const GROUP_PROPERTY = /^(?:project|maven)?[._]?group_?(?:id)?$/i

const BUILD_LOGIC = /^(?:buildSrc|build-logic)\b/

export function isGradleBuild(directory: string): boolean {
  const names = ['build.gradle', 'build.gradle.kts', ...SETTINGS]
  return names.some((name) => existsSync(join(directory, name)))
}

/** Lists the files of a build. The root's come last, so that their constants win. */
function filesOf(root: string): readonly string[] {
  const entries = globSync(FILES, {
    cwd: root,
    withFileTypes: true,
    exclude: ({ parentPath, name }) => IGNORED.has(name) && !isGradleBuild(join(parentPath, name)),
  })
  const files = entries.filter((it) => !it.isDirectory()).map((it) => join(it.parentPath, it.name))
  return files.toSorted((a, b) => dirname(b).length - dirname(a).length)
}

/** Reads the whole build that a directory belongs to. */
export async function readGradleBuild(directory: string): Promise<Result<GradleBuild, Failure>> {
  const roots = SETTINGS.flatMap((name) => findDirectoryWith(name, directory) ?? [])
  const root = roots.sort().at(-1) ?? directory
  const files = new Set(filesOf(root))
  const artifacts: Dependency[] = []
  const scripts = new Map<string, readonly Call[]>()
  const values = new Values()
  const groups = new Set<string>()
  for (const file of files) {
    const bytes = await readFile(file).catch((cause: Error) => cause)
    if (bytes instanceof Error) return err(fileFailure(file, bytes))
    if (file.endsWith('.toml')) {
      const toml = TomlFile.read(bytes)
      if (!toml.ok) return err(refused(`${file}, line ${toml.error.line}: ${toml.error.detail}`))
      const catalog = readCatalog(toml.value.table)
      artifacts.push(...catalog.artifacts)
      values.addAccessors(catalog.accessors)
    } else if (file.endsWith('.properties')) {
      const properties = [...parseProperties(bytes)].map(([key, it]) => [key, it.trim()] as const)
      values.add(file, new Map(properties))
      for (const [name, value] of properties) if (GROUP_PROPERTY.test(name)) groups.add(value)
    } else {
      const calls = callsIn(decodeUserText(bytes), /\.kts?$/.test(file) ? 'kotlin' : 'groovy')
      scripts.set(file, calls)
      for (const catalog of catalogsOf(file, calls)) files.add(catalog)
      values.add(file, constantsIn(calls))
    }
  }
  for (const [file, calls] of scripts) {
    values.addAccessors(accessorsInScript(calls, values.scopeOf(file)))
  }
  const names = new Set([...files].map((file) => basename(dirname(file))))
  const withProperties = [...files].filter((file) => file.endsWith('.properties')).map(dirname)
  let hasGroup = groups.size > 0
  for (const [file, calls] of scripts) {
    const scope = values.scopeOf(file)
    artifacts.push(...artifactsInScript(calls, scope))
    for (const module of configuresModules(file, calls) ? withProperties : []) {
      artifacts.push(...artifactsInScript(calls, values.scopeOf(file, module)))
    }
    for (const group of groupsInScript(calls, scope)) {
      groups.add(group)
      hasGroup ||= !BUILD_LOGIC.test(relative(root, file)) || !basename(file).startsWith('build.')
    }
    for (const { name, isArgument, isAssignment, args } of calls) {
      if (name === 'name' && isAssignment && !isArgument && args[0]) names.add(args[0].value)
    }
  }
  const modules = [...groups].flatMap((group) => [...names].map((name) => `${group}:${name}`))
  const distinct = new Map(artifacts.map((artifact) => [JSON.stringify(artifact), artifact]))
  const versionProperties = values.versionProperties()
  return ok({ artifacts: [...distinct.values()], versionProperties, modules, hasGroup })
}

/** Reports whether a script may run for other modules, and so with their properties. */
function configuresModules(file: string, calls: readonly Call[]): boolean {
  const isShared = !/^(?:build|settings)\.gradle/.test(basename(file))
  return (
    isShared || calls.some(({ outermost }) => /^(?:sub|all)projects|^configure/.test(outermost))
  )
}

/** Returns the version catalogs that a settings script imports from files. */
function catalogsOf(file: string, calls: readonly Call[]): readonly string[] {
  return calls
    .filter(({ name }, at) => name === 'files' && calls[at - 1]?.name === 'from')
    .map(({ args }) => resolve(file, '..', args[0]?.value ?? ''))
    .filter((path) => path.endsWith('.toml') && existsSync(path))
}

type Constants = ReadonlyMap<string, string>

/** The properties, constants and catalogs of a build. */
class Values {
  readonly #byFile = new Map<string, Constants>()
  readonly #anywhere = new Map<string, string>()
  readonly #accessors = new Map<string, string>()

  add(file: string, constants: Constants): void {
    this.#byFile.set(file, constants)
    for (const [name, value] of constants) this.#anywhere.set(name, value)
  }

  addAccessors(accessors: Iterable<readonly [string, string]>): void {
    for (const [name, value] of accessors) this.#accessors.set(name, value)
  }

  versionProperties(): Constants {
    return new Map(
      [...this.#byFile].flatMap(([file, own]) => versionPropertiesIn(own, this.scopeOf(file))),
    )
  }

  /** A script sees its own values, then its module's, then those above, and then any other. */
  scopeOf(file: string, module = dirname(file)): Scope {
    const files = module === dirname(file) ? [file] : []
    for (let at = module; ; at = dirname(at)) {
      files.push(...MODULE_FILES.map((name) => join(at, name)))
      if (at === dirname(at)) break
    }
    const layers = [...[...files, file].flatMap((it) => this.#byFile.get(it) ?? []), this.#anywhere]
    return {
      accessors: this.#accessors,
      constant: (name) => layers.find((layer) => layer.has(name))?.get(name),
    }
  }
}
