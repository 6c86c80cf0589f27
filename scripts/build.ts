/**
 * Bundles the program and its services, because loading hundreds of modules would slow every start.
 * `dist` receives the program with its dependencies, except those that have native code. Each
 * infrastructure service becomes `lib/infra/<artifact>-<version>.jar`, which contains a slice
 * manifest, the service descriptor, and one module that imports only Node built-ins. The output is
 * reproducible.
 *
 *     node scripts/build.ts [--quiet] [--release] [output directory, by default the checkout]
 */

import { createHash } from 'node:crypto'
import { mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import { basename, dirname, resolve } from 'node:path'
import { fileURLToPath, pathToFileURL } from 'node:url'
import { type BuildOptions, build } from 'esbuild'
import { stringify } from 'smol-toml'
import { packModules, RETAINED_MODULES } from '../src/base/retained-modules.disk.ts'
import { packJar } from '../src/cli/commands/slice/jar.ts'
import { UNBUNDLED } from '../src/cli/own-package.ts'
import {
  type AdminMethod,
  formatManifest,
  MANIFEST_PATH,
  SERVICE_GROUP,
} from '../src/slice/index.ts'
import { DESCRIPTOR_PATH, parseDescriptor } from '../src/slice/service/index.ts'
import { buildConsole } from './build-console.ts'
import { buildJava, JAVA_OUTPUT, NO_JDK } from './build-java.ts'
import { showBuildProgress } from './build-progress.ts'
import { httpWithoutFetch } from './http-without-fetch.ts'
import { buildManual } from './manual/build.ts'
import { describeProgram, SBOM } from './sbom.ts'

const root = fileURLToPath(new URL('..', import.meta.url))
const isQuiet = process.argv.includes('--quiet')
/**
 * Whether services get the plain package version. Other builds append a digest, so that two builds
 * of the same version can be distinguished.
 */
const isRelease = process.argv.includes('--release')
const outputRoot = resolve(process.argv.slice(2).find((arg) => !arg.startsWith('--')) ?? root)

/** Matches the package directory at the start of a file path. */
const PACKAGE_DIRECTORY = /^.*[/\\]node_modules[/\\](?:@[^/\\]+[/\\])?[^/\\]+/

/** Line length limit for bundles, because Node prints the whole line on an uncaught error. */
const LINE_LENGTH = 200

/** The infrastructure services that `aether infra install <name>` can install. */
const SERVICES: readonly Service[] = [
  { name: 'artifact-repo', entry: 'src/maven/driver.ts', isolation: 'inline' },
  { name: 'http-routing', entry: 'src/routing/driver.ts', isolation: 'process' },
  { name: 'caching', entry: 'src/cache/driver.ts', isolation: 'process' },
  { name: 'messaging', entry: 'src/messaging/driver.ts', isolation: 'process' },
  { name: 'files', entry: 'src/files/driver.ts', isolation: 'process' },
]

type Service = {
  readonly name: string
  readonly entry: string
  /** Where the service runs: inside the node (`inline`), or in its own process. */
  readonly isolation: 'inline' | 'process'
}

type File = { readonly name: string; readonly contents: Uint8Array }

/** The directories of all packages bundled so far. */
const bundledPackages = new Set<string>()

const { version } = JSON.parse(await readFile(`${root}package.json`, 'utf8')) as { version: string }
if (isQuiet) showBuildProgress()
await replaceDirectory('lib/infra', await Promise.all(SERVICES.map(buildServiceJar)))

const java = await buildJava(root, version)
await replaceDirectory(JAVA_OUTPUT, java ?? [])
if (java === undefined && (isRelease || !isQuiet)) process.stderr.write(`${NO_JDK}\n`)

// The runner is a separate bundle, because its process outlives the node and must stay small.
const runner = await bundle('src/platform/runner/main.driver.ts')
const runnerEntryPoint = runner.slice(-1)
await replaceDirectory('dist/runner', runnerEntryPoint)

// Code splitting defers loading the request code, because most instances are idle most of the time.
const host = await bundle('src/platform/launch/module-host.driver.ts', { splitting: true })
await replaceDirectory('dist/launch', [packRetainedModules(host), ...host])

const web = await buildConsole(root)
await replaceDirectory('dist/console', [await collectLicences(web.inputs), ...web.files])

const manual = await buildManual(root, version)
await replaceDirectory('dist/manual', [await collectLicences(manual.inputs), ...manual.files])

// The bundle must be at the same depth as its sources, which locate package.json and lib/infra by
// relative path. Code splitting loads each command on demand, so a node does not load the client.
const program = await bundle('src/cli/main.ts', { splitting: true, external: [...UNBUNDLED] })
const sbom = JSON.stringify(describeProgram(root, bundledPackages), null, 2)
await replaceDirectory(SBOM.directory, [{ name: SBOM.name, contents: Buffer.from(sbom) }])
await replaceDirectory('dist/cli', [packRetainedModules(program), ...program])

/** Packs the modules that a running process may still need after an upgrade has deleted them. */
function packRetainedModules(files: readonly File[]): File {
  const modules = files.filter(({ name }) => name.endsWith('.js'))
  const sources = modules.map(({ name, contents }) => [name, Buffer.from(contents).toString()])
  return { name: RETAINED_MODULES, contents: packModules(Object.fromEntries(sources)) }
}

/**
 * Bundles a module. Returns the licence file first and the entry point last, after all the chunks
 * that it imports.
 */
async function bundle(entry: string, options: BuildOptions = {}): Promise<File[]> {
  const { outputFiles, metafile } = await build({
    entryPoints: [`${root}${entry}`],
    absWorkingDir: root,
    outdir: root,
    bundle: true,
    write: false,
    format: 'esm',
    platform: 'node',
    target: 'node26',
    // Bundled CommonJS packages load Node built-ins with `require`, which an ES module must create
    // explicitly.
    banner: {
      js: "import { createRequire as makeRequire } from 'node:module'; const require = makeRequire(import.meta.url);",
    },
    legalComments: 'inline',
    // V8 keeps a module's source text in memory. Names are kept for stack traces and profiles.
    minifyWhitespace: true,
    lineLimit: LINE_LENGTH,
    plugins: [httpWithoutFetch],
    metafile: true,
    ...options,
  })
  const files = (outputFiles ?? []).map(({ path, contents }) => ({
    name: basename(path),
    contents,
  }))
  const isEntry = ({ name }: File) => name === `${basename(entry, '.ts')}.js`
  files.sort((a, b) => Number(isEntry(a)) - Number(isEntry(b)))
  return [await collectLicences(Object.keys(metafile?.inputs ?? {})), ...files]
}

/**
 * Returns a file with the licences of the bundled packages, which redistribution requires. Also
 * adds the packages to `bundledPackages`, for the SBOM.
 */
async function collectLicences(inputs: readonly string[]): Promise<File> {
  // esbuild prefixes some paths with a namespace and a colon.
  const paths = inputs.map((path) => resolve(root, path.replace(/^.*:/, '')))
  // When Aether is installed as a package, its own root also matches `PACKAGE_DIRECTORY`.
  const directories = paths
    .flatMap((path) => PACKAGE_DIRECTORY.exec(path) ?? [])
    .filter((directory) => directory !== resolve(root))
  for (const directory of directories) bundledPackages.add(directory)
  const texts = [...new Set(directories)].sort().map(async (directory) => {
    const packageJson = JSON.parse(await readFile(`${directory}/package.json`, 'utf8'))
    const file = (await readdir(directory)).find((name) => /^licen[cs]e/i.test(name))
    const text =
      file === undefined ? packageJson.license : await readFile(`${directory}/${file}`, 'utf8')
    return `${packageJson.name} ${packageJson.version}\n\n${text.trim()}\n`
  })
  return { name: 'LICENSES', contents: Buffer.from((await Promise.all(texts)).join('\n\n')) }
}

/** Returns the `service.toml` next to the entry point, extended by the service's admin methods. */
async function buildDescriptor(entry: string, isolation: Service['isolation']): Promise<Buffer> {
  const text = await readFile(`${root}${dirname(entry)}/service.toml`, 'utf8')
  const admin = isolation === 'inline' ? [] : await describeAdminMethods(entry)
  const bytes = Buffer.from(admin.length === 0 ? text : `${text}\n${stringify({ admin })}\n`)
  const parsed = parseDescriptor(bytes)
  if (!parsed.ok) throw new Error(`${dirname(entry)}/${parsed.error.detail}`)
  return bytes
}

async function describeAdminMethods(entry: string): Promise<object[]> {
  const { slice } = await import(pathToFileURL(`${root}${entry}`).href)
  const methods: readonly AdminMethod[] = slice.admin ?? []
  return methods.map((method) => method.describe())
}

async function buildServiceJar({ name: artifactId, entry, isolation }: Service): Promise<File> {
  const [licences, module] = await bundle(entry)
  if (licences === undefined || module === undefined) throw new Error(`${entry} gave no output`)
  const main = `${artifactId}.mjs`
  const descriptor = await buildDescriptor(entry, isolation)
  const digest = createHash('sha256').update(module.contents).update(descriptor).digest('hex')
  const manifest = formatManifest({
    groupId: SERVICE_GROUP,
    artifactId,
    version: isRelease ? version : `${version}+${digest.slice(0, 8)}`,
    main,
    isolation,
  })
  const contents = await packJar([
    { name: MANIFEST_PATH, contents: Buffer.from(manifest) },
    { name: DESCRIPTOR_PATH, contents: descriptor },
    { name: main, contents: module.contents },
    { name: `META-INF/${licences.name}`, contents: licences.contents },
  ])
  return { name: `${artifactId}-${version}.jar`, contents }
}

/**
 * Replaces the contents of `directory` with `files`, written in order. Each file is renamed into
 * place, because several builds may run concurrently while other processes use the output.
 */
async function replaceDirectory(directory: string, files: readonly File[]): Promise<void> {
  const target = `${outputRoot}/${directory}`
  await mkdir(target, { recursive: true })
  for (const { name, contents } of files) {
    const temporaryPath = `${target}/${name}.${process.pid}.part`
    await writeFile(temporaryPath, contents)
    await rename(temporaryPath, `${target}/${name}`)
  }
  for (const name of await readdir(target)) {
    const isStale = !name.endsWith('.part') && files.every((file) => file.name !== name)
    if (isStale) await rm(`${target}/${name}`, { force: true })
  }
  if (!isQuiet) process.stdout.write(`${directory}: ${describe(files)}\n`)
}

function describe(files: readonly File[]): string {
  const bytes = files.reduce((sum, { contents }) => sum + contents.length, 0)
  const count = files.length === 1 ? '1 file' : `${files.length} files`
  return `${count}, ${Math.ceil(bytes / 1_000)} KB`
}
