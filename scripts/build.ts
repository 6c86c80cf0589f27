/**
 * Bundles the program and its services, because loading hundreds of modules would slow every start.
 * `dist` receives the program with its dependencies, except those that have native code. Each
 * infrastructure service becomes `lib/infra/<artifact>-<version>.jar`, which contains a slice
 * manifest, the service descriptor, and one module that imports only Node built-ins. The output is
 * reproducible.
 *
 *     node scripts/build.ts [--quiet] [--release] [output directory, by default the checkout]
 */

import { readdir, readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { fileURLToPath } from 'node:url'
import { packModules, RETAINED_MODULES } from '../src/base/retained-modules.disk.ts'
import { CLIENT, listSources, packClient } from './build-client.ts'
import { buildConsole } from './build-console.ts'
import { buildJava, JAVA_OUTPUT, NO_JDK } from './build-java.ts'
import { type File, replaceDirectory } from './build-output.ts'
import { showBuildProgress } from './build-progress.ts'
import {
  type Bundle,
  bundle,
  MODULE_HOST,
  PROGRAM,
  packService,
  RUNNER,
  SALVAGE_COPY,
  SERVICES,
  type Service,
  SNAPSHOT,
  TRANSFER,
} from './build-server.ts'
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

/** The directories of all packages bundled so far. */
const bundledPackages = new Set<string>()

const { version } = JSON.parse(await readFile(`${root}package.json`, 'utf8')) as { version: string }
if (isQuiet) showBuildProgress()
await writeOutput('lib/infra', await Promise.all(SERVICES.map(buildServiceJar)))

const java = await buildJava(root, version)
await writeOutput(JAVA_OUTPUT, java ?? [])
if (java === undefined && (isRelease || !isQuiet)) process.stderr.write(`${NO_JDK}\n`)

const runner = await bundleWithLicences(RUNNER)
const runnerEntryPoint = runner.slice(-1)
await writeOutput(RUNNER.directory, runnerEntryPoint)

for (const program of [TRANSFER, SALVAGE_COPY]) {
  await writeOutput(program.directory, (await bundleWithLicences(program)).slice(-1))
}

const snapshot = await bundleWithLicences(SNAPSHOT)
await writeOutput(SNAPSHOT.directory, snapshot.slice(-1))

const host = await bundleWithLicences(MODULE_HOST)
await writeOutput(MODULE_HOST.directory, [packRetainedModules(host), ...host])

const web = await buildConsole(root)
await writeOutput('dist/console', [await collectLicences(web.inputs), ...web.files])

const manual = await buildManual(root, version)
await writeOutput('dist/manual', [await collectLicences(manual.inputs), ...manual.files])

const client = await bundle(root, CLIENT.entry, CLIENT.options)
const clientFiles = [await collectLicences(client.inputs), ...client.files]
const clientPackage = await packClient(root, clientFiles)
await writeOutput(CLIENT.directory, [clientPackage, listSources(client.inputs), ...clientFiles])

const program = await bundleWithLicences(PROGRAM)
const sbom = JSON.stringify(describeProgram(root, bundledPackages), null, 2)
await writeOutput(SBOM.directory, [{ name: SBOM.name, contents: Buffer.from(sbom) }])
await writeOutput(PROGRAM.directory, [packRetainedModules(program), ...program])

/** Packs the modules that a running process may still need after an upgrade has deleted them. */
function packRetainedModules(files: readonly File[]): File {
  const modules = files.filter(({ name }) => name.endsWith('.js'))
  const sources = modules.map(({ name, contents }) => [name, Buffer.from(contents).toString()])
  return { name: RETAINED_MODULES, contents: packModules(Object.fromEntries(sources)) }
}

/** Returns the licence file, followed by the files of the bundle. */
async function bundleWithLicences({ entry, options }: Bundle): Promise<File[]> {
  const { files, inputs } = await bundle(root, entry, options)
  return [await collectLicences(inputs), ...files]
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

async function buildServiceJar(service: Service): Promise<File> {
  const [licences, module] = await bundleWithLicences(service)
  if (licences === undefined || module === undefined) {
    throw new Error(`${service.entry} gave no output`)
  }
  const modulePath = `${root}${service.entry}`
  return packService(root, service, { module, modulePath, licences, version, isRelease })
}

async function writeOutput(directory: string, files: readonly File[]): Promise<void> {
  await replaceDirectory(`${outputRoot}/${directory}`, files)
  if (!isQuiet) process.stdout.write(`${directory}: ${describe(files)}\n`)
}

function describe(files: readonly File[]): string {
  const bytes = files.reduce((sum, { contents }) => sum + contents.length, 0)
  const count = files.length === 1 ? '1 file' : `${files.length} files`
  return `${count}, ${Math.ceil(bytes / 1_000)} KB`
}
