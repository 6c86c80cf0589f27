import { existsSync, readdirSync, readFileSync } from 'node:fs'
import { join, normalize, relative } from 'node:path'
import { err, ok, type Result } from '../../../base/result.ts'
import { decodeUserText } from '../../../base/user-text.ts'
import { badUsage, type Failure, fileFailure, refused } from '../../../client/failure.ts'
import { SLICE_NAME } from '../../../platform/blueprint/index.ts'

/** A folder that contains a slice's source, in any language. */
export type Project = {
  readonly folder: string
  readonly groupId: string
  readonly artifactId: string
}

/** A TypeScript or JavaScript project, as described by its `package.json`. */
export type SliceProject = Project & {
  readonly version: string
  /** The entry module, relative to the folder. */
  readonly entry: string
  /** Glob patterns of extra files to include in the jar. */
  readonly files: readonly string[]
}

type Manifest = {
  readonly name?: string
  readonly version?: string
  readonly main?: string
  readonly files?: readonly string[]
  readonly aether?: { readonly group?: string }
}

/** Entry modules to try if `package.json` has no `main`. */
const DEFAULT_ENTRIES = [
  'src/slice.ts',
  'src/index.ts',
  'slice.ts',
  'index.ts',
  'index.mjs',
  'index.js',
]

/**
 * Finds the slice in `folder`, or the slices in its direct subfolders, sorted by folder name.
 * `displayPath` is the folder as the user typed it.
 */
export function findSlices(
  folder: string,
  displayPath: string,
): Result<readonly SliceProject[], Failure> {
  const manifest = readManifest(folder)
  if (!manifest.ok) return manifest
  if (manifest.value?.aether !== undefined) return asList(toSliceProject(folder, manifest.value))
  let subfolders: string[]
  try {
    subfolders = readdirSync(folder, { withFileTypes: true })
      .filter((entry) => entry.isDirectory() && !/^\.|^node_modules$/.test(entry.name))
      .map(({ name }) => join(folder, name))
      .sort()
  } catch (error) {
    return err(fileFailure(displayPath, error))
  }
  const found: SliceProject[] = []
  for (const subfolder of subfolders) {
    const subManifest = readManifest(subfolder)
    if (!subManifest.ok) return subManifest
    if (subManifest.value?.aether === undefined) continue
    const project = toSliceProject(subfolder, subManifest.value)
    if (!project.ok) return project
    found.push(project.value)
  }
  if (found.length > 0) return ok(found)
  if (manifest.value !== undefined) return asList(toSliceProject(folder, manifest.value))
  return err(
    badUsage(`there is no slice in ${displayPath}: it has no package.json`, hintFor(folder)),
  )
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

function asList(project: Result<SliceProject, Failure>): Result<readonly SliceProject[], Failure> {
  return project.ok ? ok([project.value]) : project
}

/** Reads a folder's `package.json`. Returns undefined if there is none. */
function readManifest(folder: string): Result<Manifest | undefined, Failure> {
  const path = join(folder, 'package.json')
  if (!existsSync(path)) return ok(undefined)
  try {
    return ok(JSON.parse(decodeUserText(readFileSync(path))))
  } catch (error) {
    if (!(error instanceof SyntaxError)) return err(fileFailure(path, error))
    return err(refused(`${relative('', path)} is not valid JSON: ${error.message}`))
  }
}

function toSliceProject(folder: string, manifest: Manifest): Result<SliceProject, Failure> {
  const { name = '', version = '', aether = {}, files = [] } = manifest
  const path = relative('', join(folder, 'package.json'))
  const reject = (problem: string, next: string) => err(refused(`${path} ${problem}`, next))
  const [, scope, artifactId = ''] = /^(?:@([^/]+)\/)?(.*)$/s.exec(name) ?? []
  if (!SLICE_NAME.test(artifactId)) {
    const rule = 'Use at most 40 lowercase letters, digits and -.'
    return reject(`has the name "${name}", which is not a valid slice name`, rule)
  }
  if (!/^[\w.+-]+$/.test(version)) return reject('has no version', 'Add: "version": "1.0.0"')
  const groupId = aether.group ?? scope
  if (groupId === undefined || !/^[\w.-]+$/.test(groupId)) {
    return reject("does not specify the slice's group", 'Add: "aether": { "group": "com.acme" }')
  }
  const entry = manifest.main ?? DEFAULT_ENTRIES.find((file) => existsSync(join(folder, file)))
  if (entry === undefined) return reject('has no main module', 'Add: "main": "src/slice.ts"')
  return ok({ folder, groupId, artifactId, version, entry: normalize(entry), files })
}
