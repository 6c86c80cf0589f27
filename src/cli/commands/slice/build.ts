import { execFile } from 'node:child_process'
import { existsSync, globSync, readFileSync, statSync, writeFileSync } from 'node:fs'
import { dirname, join, posix, relative, resolve, sep } from 'node:path'
import { build } from 'esbuild'
import { showBytes } from '../../../base/quantity.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { type Failure, fileFailure, refused } from '../../../client/failure.ts'
import { formatGav } from '../../../maven/index.ts'
import { formatManifest, MANIFEST_PATH } from '../../../slice/index.ts'
import type { CliEnvironment, CommandOutcome } from '../../session/session.ts'
import { bundleOptions, describeMessages, mainModulePath, nativePackagesIn } from './bundle.ts'
import { buildDescriptor } from './descriptor.ts'
import { type JarEntry, packJar } from './jar.ts'
import { findSlices, type SliceProject } from './project.ts'

/**
 * Runs `aether slice build`: builds the slice in `folder`, or each slice in its subfolders, and
 * writes the jars to the working directory.
 */
export async function buildSlices(
  folder: string,
  { environment, json }: { readonly environment: CliEnvironment; readonly json: boolean },
): CommandOutcome {
  const { cwd, stderr } = environment
  const found = findSlices(resolve(cwd, folder), folder)
  if (!found.ok) return found
  const jars: object[] = []
  const lines: string[] = []
  const checked = await checkTypes(found.value, environment)
  if (!checked.ok) return checked
  for (const project of found.value) {
    const built = await buildSlice(project, isColoured(environment))
    if (!built.ok) return built
    const { jar, warnings } = built.value
    const { groupId, artifactId, version } = project
    const file = `${artifactId}-${version}.jar`
    try {
      writeFileSync(join(cwd, file), jar)
    } catch (error) {
      return err(fileFailure(file, error))
    }
    if (!json) for (const warning of warnings) stderr.write(`warning: ${warning}\n`)
    const artifact = formatGav({ groupId, artifactId, version })
    jars.push({ file, artifact, sizeBytes: jar.length, warnings })
    lines.push(`${file}  ${showBytes(jar.length)}  ${artifact}`)
  }
  return ok({ data: { jars }, text: lines.join('\n') })
}

export function isColoured({ stderr, env }: CliEnvironment): boolean {
  return stderr.isTTY === true && !env['NO_COLOR']
}

export type BuiltSlice = { readonly jar: Buffer; readonly warnings: readonly string[] }

/** Builds a slice's jar. The same sources and packages always produce the same bytes. */
export async function buildSlice(
  project: SliceProject,
  color: boolean,
): Promise<Result<BuiltSlice, Failure>> {
  const { folder, artifactId } = project
  // A failed build rejects with an error that has `errors` and `warnings`, like a build result.
  const bundled = await build(bundleOptions(project)).catch((failure) => failure)
  if (bundled.errors.length > 0) {
    const lines = await describeMessages('error', bundled.errors, { folder, color })
    return err({ ...refused(`${artifactId} cannot be built:`), lines })
  }
  const native = nativePackagesIn(bundled, folder)
  const warnings = native.map(
    (name) =>
      `${name} contains native code that is left out of the jar, so calls to that code will fail`,
  )
  warnings.push(...(await describeMessages('warning', bundled.warnings, { folder, color })))
  const module = bundled.outputFiles[0].contents
  const extra = readExtraFiles(project)
  if (!extra.ok) return extra
  const main = { name: mainModulePath(project), contents: module }
  const descriptor = await buildDescriptor(project, [...extra.value, main])
  if (!descriptor.ok) return descriptor
  return ok({
    jar: await packSliceJar(project, module, [...extra.value, ...descriptor.value]),
    warnings,
  })
}

/**
 * Packs a slice's jar. The coordinates are stored twice: in the slice manifest for Aether, and in
 * `pom.properties`, as Maven does.
 */
export function packSliceJar(
  project: SliceProject,
  module: Uint8Array,
  extra: readonly JarEntry[],
): Promise<Buffer> {
  const { groupId, artifactId, version } = project
  const main = mainModulePath(project)
  const properties = `artifactId=${artifactId}\ngroupId=${groupId}\nversion=${version}\n`
  const manifest = formatManifest({ groupId, artifactId, version, main, isolation: 'process' })
  return packJar([
    { name: MANIFEST_PATH, contents: Buffer.from(manifest) },
    {
      name: `META-INF/maven/${groupId}/${artifactId}/pom.properties`,
      contents: Buffer.from(properties),
    },
    { name: main, contents: module },
    ...extra.filter(({ name }) => name !== main),
  ])
}

/** Reads the files that match `files` in `package.json`. Folders are included recursively. */
export function readExtraFiles({
  folder,
  files,
}: SliceProject): Result<readonly JarEntry[], Failure> {
  const names = new Set<string>()
  for (const pattern of files) {
    const found = globSync([pattern, join(pattern, '**')], { cwd: folder })
    if (found.length === 0) {
      const path = relative('', join(folder, 'package.json'))
      return err(refused(`"files" in ${path} lists ${pattern}, which does not exist`))
    }
    for (const name of found) if (statSync(join(folder, name)).isFile()) names.add(name)
  }
  return ok(
    [...names].sort().map((name) => ({
      name: posix.join(...name.split(sep)),
      contents: readFileSync(join(folder, name)),
    })),
  )
}

/**
 * Runs each project's TypeScript compiler, if installed. Projects that share the parent folder's
 * `tsconfig.json` are checked once.
 */
export async function checkTypes(
  projects: readonly SliceProject[],
  environment: CliEnvironment,
): Promise<Result<void, Failure>> {
  const projectsByTsconfig = new Map(projects.map((project) => [findTsconfig(project), project]))
  for (const [tsconfig, { folder }] of projectsByTsconfig) {
    const compiler = findUp(folder, 'node_modules/typescript/bin/tsc')
    if (compiler === undefined || tsconfig === undefined) continue
    const pretty = String(isColoured(environment))
    const args = [compiler, '--noEmit', '--pretty', pretty, '--project', tsconfig]
    const compiled = await runCompiler(args, environment.cwd)
    if (!compiled.ok) {
      const lines = compiled.error.trimEnd().split('\n')
      return err({ ...refused('the compiler reported errors:'), lines })
    }
  }
  return ok(undefined)
}

/** Runs the TypeScript compiler in a child process. The error is the compiler's output. */
function runCompiler(args: readonly string[], cwd: string): Promise<Result<void, string>> {
  return new Promise((resolveResult) => {
    execFile(process.execPath, args, { cwd }, (error, stdout) => {
      if (error === null) resolveResult(ok(undefined))
      else resolveResult(err(stdout || error.message))
    })
  })
}

function findTsconfig({ folder }: SliceProject): string | undefined {
  const candidates = [folder, dirname(folder)].map((directory) => join(directory, 'tsconfig.json'))
  return candidates.find((path) => existsSync(path))
}

function findUp(folder: string, path: string): string | undefined {
  const found = join(folder, path)
  if (existsSync(found)) return found
  const parent = resolve(folder, '..')
  return parent === folder ? undefined : findUp(parent, path)
}
