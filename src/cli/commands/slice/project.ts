import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join, relative } from 'node:path'
import { err, ok, type Result } from '../../../base/result.ts'
import { badUsage, type Failure, fileFailure, refused } from '../../../client/failure.ts'

/** A folder with the source of a slice, in any language. */
export type Project = {
  readonly folder: string
  readonly groupId: string
  readonly artifactId: string
}

/** One in TypeScript or JavaScript, as its `package.json` describes it. */
export type SliceProject = Project & {
  readonly version: string
  /** The module, relative to the folder. */
  readonly entry: string
  /** Further files for the jar, as patterns. */
  readonly files: readonly string[]
}

type Manifest = {
  readonly name?: string
  readonly version?: string
  readonly main?: string
  readonly files?: readonly string[]
  readonly aether?: { readonly group?: string }
}

/** The name of a slice, as a blueprint accepts it. */
export const SLICE_NAME = /^[a-z0-9](?:[a-z0-9-]{0,38}[a-z0-9])?$/

/** Names that the module has when the manifest has no `main`. */
const ENTRIES = ['src/slice.ts', 'src/index.ts', 'slice.ts', 'index.ts', 'index.mjs', 'index.js']

/**
 * The slice in a folder, or all those in the folders directly below, by name. `shown` is how the
 * user calls the folder.
 */
export function findSlices(
  folder: string,
  shown: string,
): Result<readonly SliceProject[], Failure> {
  const manifest = readManifest(folder)
  if (!manifest.ok) return manifest
  if (manifest.value?.aether !== undefined) return all([sliceIn(folder, manifest.value)])
  let below: string[]
  try {
    below = readdirSync(folder, { withFileTypes: true })
      .filter((entry) => entry.isDirectory() && !/^\.|^node_modules$/.test(entry.name))
      .map(({ name }) => join(folder, name))
      .sort()
  } catch (error) {
    return err(fileFailure(shown, error))
  }
  const found = below.flatMap((path) => {
    const own = readManifest(path)
    if (!own.ok) return own
    return own.value?.aether === undefined ? [] : sliceIn(path, own.value)
  })
  if (found.length > 0) return all(found)
  if (manifest.value !== undefined) return all([sliceIn(folder, manifest.value)])
  return err(badUsage(`there is no slice in ${shown}: it has no package.json`, hintFor(folder)))
}

function hintFor(folder: string): string {
  const has = (name: string) => existsSync(join(folder, name))
  if (has('pom.xml')) {
    return 'A Java slice needs a Slice-Class in its pom.xml, and is built with: mvn package'
  }
  return has('build.gradle.kts') || has('build.gradle')
    ? 'A Java slice needs a Slice-Class in its build script, and is built with: gradle jar'
    : 'Create one with: aether slice new my-slice'
}

function all<T>(results: readonly Result<T, Failure>[]): Result<readonly T[], Failure> {
  const failed = results.find((result) => !result.ok)
  return failed ?? ok(results.flatMap((result) => (result.ok ? [result.value] : [])))
}

/** Undefined when the folder has none. */
function readManifest(folder: string): Result<Manifest | undefined, Failure> {
  const path = join(folder, 'package.json')
  if (!existsSync(path)) return ok(undefined)
  try {
    return ok(JSON.parse(readFileSync(path, 'utf8').replace(/^\ufeff/, '')))
  } catch (error) {
    if (!(error instanceof SyntaxError)) return err(fileFailure(path, error))
    return err(refused(`${relative('', path)} is not valid JSON: ${error.message}`))
  }
}

function sliceIn(folder: string, manifest: Manifest): Result<SliceProject, Failure> {
  const { name = '', version = '', aether = {}, files = [] } = manifest
  const path = relative('', join(folder, 'package.json'))
  const refuse = (what: string, next: string) => err(refused(`${path} ${what}`, next))
  const [, scope, artifactId = ''] = /^(?:@([^/]+)\/)?(.*)$/s.exec(name) ?? []
  if (!SLICE_NAME.test(artifactId)) {
    const rule = 'Use at most 40 lowercase letters, digits and -.'
    return refuse(`has the name "${name}", which is not a valid slice name`, rule)
  }
  if (!/^[\w.+-]+$/.test(version)) return refuse('has no version', 'Add: "version": "1.0.0"')
  const groupId = aether.group ?? scope
  if (groupId === undefined || !/^[\w.-]+$/.test(groupId)) {
    return refuse("does not specify the slice's group", 'Add: "aether": { "group": "com.acme" }')
  }
  const entry = manifest.main ?? ENTRIES.find((it) => existsSync(join(folder, it)))
  if (entry === undefined) return refuse('has no main module', 'Add: "main": "src/slice.ts"')
  return ok({ folder, groupId, artifactId, version, entry: join(entry), files })
}
