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
import {
  artifactsInCatalog,
  artifactsInScript,
  constantsIn,
  groupsInScript,
  normalizeScript,
} from './gradle-declarations.ts'
import { findDirectoryWith } from './maven-launcher.ts'

type GradleBuild = {
  readonly artifacts: readonly Dependency[]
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
  const scripts = new Map<string, string>()
  const shared = new Map<string, string>()
  const groups = new Set<string>()
  for (const file of files) {
    const bytes = await readFile(file).catch((cause: Error) => cause)
    if (bytes instanceof Error) return err(fileFailure(file, bytes))
    if (file.endsWith('.toml')) {
      const catalog = TomlFile.read(bytes)
      if (!catalog.ok)
        return err(refused(`${file}, line ${catalog.error.line}: ${catalog.error.detail}`))
      artifacts.push(...artifactsInCatalog(catalog.value.table))
    } else if (file.endsWith('.properties')) {
      for (const [name, value] of parseProperties(bytes)) {
        shared.set(name, value.trim())
        if (/^(?:project|maven)?[._]?group_?(?:id)?$/i.test(name)) groups.add(value.trim())
      }
    } else {
      const script = normalizeScript(decodeUserText(bytes))
      scripts.set(file, script)
      for (const catalog of catalogsOf(file, script)) files.add(catalog)
      for (const [name, value] of constantsIn(script)) shared.set(name, value)
    }
  }
  const names = new Set([...files].map((file) => basename(dirname(file))))
  let hasGroup = groups.size > 0
  for (const [file, script] of scripts) {
    const constants = new Map([...shared, ...constantsIn(script)])
    artifacts.push(...artifactsInScript(script, constants))
    for (const group of groupsInScript(script, constants)) {
      groups.add(group)
      hasGroup ||= !BUILD_LOGIC.test(relative(root, file)) || !basename(file).startsWith('build.')
    }
    for (const [, name = ''] of script.matchAll(/\.name\s*=\s*"([\w.-]+)"/g)) names.add(name)
  }
  const modules = [...groups].flatMap((group) => [...names].map((name) => `${group}:${name}`))
  return ok({ artifacts, modules, hasGroup })
}

/** Returns the version catalogs that a settings script imports from files. */
function catalogsOf(file: string, script: string): readonly string[] {
  return [...script.matchAll(/\bfrom[ (]+files\("([^"]+\.toml)"/g)]
    .map(([, path = '']) => resolve(file, '..', path))
    .filter((path) => existsSync(path))
}
