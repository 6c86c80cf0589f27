/** Reads the scripts and version catalogs of a Gradle build, without starting Gradle. */
import { existsSync, globSync } from 'node:fs'
import { readFile } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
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
  normalizeScript,
} from './gradle-declarations.ts'

type GradleBuild = {
  readonly artifacts: readonly Dependency[]
  /** Every `group:artifact` that may be one of its projects. */
  readonly modules: readonly string[]
}

const FILES = '**/{*.gradle,*.gradle.kts,*.versions.toml,gradle.properties}'

/** Directories with outputs, or with the sample builds of tests. */
const IGNORED = new Set(['build', 'target', 'node_modules', 'resources'])

/** A project's group. Those of tasks have no dot, and those of dependencies are arguments. */
const GROUP = /(?<![(,]\s*)(?:^|[{;])[ \t]*(?:\w+\.)?group(?:Id)?[ =]+"([\w-]+\.[\w.-]+)"(?!,)/gm

export function isGradleBuild(directory: string): boolean {
  const names = ['build.gradle', 'build.gradle.kts', 'settings.gradle', 'settings.gradle.kts']
  return names.some((name) => existsSync(join(directory, name)))
}

export async function readGradleBuild(root: string): Promise<Result<GradleBuild, Failure>> {
  const entries = globSync(FILES, {
    cwd: root,
    withFileTypes: true,
    exclude: ({ parentPath, name }) => IGNORED.has(name) && !isGradleBuild(join(parentPath, name)),
  })
  const files = entries.filter((it) => !it.isDirectory()).map((it) => join(it.parentPath, it.name))
  const artifacts: Dependency[] = []
  const scripts: string[] = []
  const shared = new Map<string, string>()
  const groups = new Set<string>()
  // The root's files come last, so that their constants win.
  for (const file of files.toSorted((a, b) => dirname(b).length - dirname(a).length)) {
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
      scripts.push(script)
      for (const [name, value] of constantsIn(script)) shared.set(name, value)
    }
  }
  const names = new Set(files.map((file) => basename(dirname(file))))
  for (const script of scripts) {
    artifacts.push(...artifactsInScript(script, new Map([...shared, ...constantsIn(script)])))
    for (const [, group = ''] of script.matchAll(GROUP)) groups.add(group)
    for (const [, name = ''] of script.matchAll(/\.name\s*=\s*"([\w.-]+)"/g)) names.add(name)
  }
  const modules = [...groups].flatMap((group) => [...names].map((name) => `${group}:${name}`))
  return ok({ artifacts, modules })
}
