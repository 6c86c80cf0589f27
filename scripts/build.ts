/**
 * Bundles what is run, since a start has no time to look for hundreds of modules. `dist` gets the
 * program with the packages that it uses, but for those with native code. Each infrastructure
 * service gets `lib/infra/<artifact>-<version>.jar`: a manifest that makes it a slice, its
 * descriptor, and one module without imports other than Node's own. Equal sources give equal bytes.
 *
 *     node scripts/build.ts [--quiet] [--release] [directory that gets dist and lib, instead of the checkout]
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
const quiet = process.argv.includes('--quiet')
/**
 * What is packed for others has the version of the package; two other builds of that version are
 * told apart by a digest.
 */
const isRelease = process.argv.includes('--release')
const home = resolve(process.argv.slice(2).find((arg) => !arg.startsWith('--')) ?? root)

/** The directory of the package to which a file belongs. */
const PACKAGE = /^.*[/\\]node_modules[/\\](?:@[^/\\]+[/\\])?[^/\\]+/

/** Node prints the whole line in which an uncaught error was thrown. */
const LINE_LENGTH = 200

/** The infrastructure services. `aether infra install <name>` finds each that is listed here. */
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
  /** `inline`: inside the node. */
  readonly isolation: 'inline' | 'process'
}

type File = { readonly name: string; readonly contents: Uint8Array }

/** The directories of the packages in all bundles so far. */
const bundledPackages = new Set<string>()

const { version } = JSON.parse(await readFile(`${root}package.json`, 'utf8')) as { version: string }
if (quiet) showBuildProgress()
await fill('lib/infra', await Promise.all(SERVICES.map(jarOf)))

const java = await buildJava(root, version)
await fill(JAVA_OUTPUT, java ?? [])
if (java === undefined && (isRelease || !quiet)) process.stderr.write(`${NO_JDK}\n`)

// A file of its own, since its process outlives the one that starts it, and is small.
await fill('dist/runner', (await bundle('src/platform/runner/main.driver.ts')).slice(-1))

// What only requests need is a part of its own here as well: most instances wait most of the time.
const host = await bundle('src/platform/launch/module-host.driver.ts', { splitting: true })
await fill('dist/launch', [retainedCopyOf(host), ...host])

const web = await buildConsole(root)
await fill('dist/console', [await licencesOf(web.inputs), ...web.files])

const manual = await buildManual(root, version)
await fill('dist/manual', [await licencesOf(manual.inputs), ...manual.files])

// As deep below the root as the sources, which find package.json and lib/infra from where they are.
// What only some commands need is a part of its own: a node does not carry the client about with
// it.
const program = await bundle('src/cli/main.ts', { splitting: true, external: [...UNBUNDLED] })
const sbom = JSON.stringify(describeProgram(root, bundledPackages), null, 2)
await fill(SBOM.directory, [{ name: SBOM.name, contents: Buffer.from(sbom) }])
await fill('dist/cli', [retainedCopyOf(program), ...program])

/** Packs the modules that a running process may still need after an upgrade has deleted them. */
function retainedCopyOf(files: readonly File[]): File {
  const modules = files.filter(({ name }) => name.endsWith('.js'))
  const sources = modules.map(({ name, contents }) => [name, Buffer.from(contents).toString()])
  return { name: RETAINED_MODULES, contents: packModules(Object.fromEntries(sources)) }
}

/** The entry comes last, after all that it imports. */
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
    // CommonJS packages ask for Node's modules through require, which an ES module has to make for
    // itself.
    banner: {
      js: "import { createRequire as makeRequire } from 'node:module'; const require = makeRequire(import.meta.url);",
    },
    legalComments: 'inline',
    // V8 keeps the text of a module in memory. Names stay, for stack traces and profiles.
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
  return [await licencesOf(Object.keys(metafile?.inputs ?? {})), ...files]
}

/** Packages may be passed on as parts of a bundle if their licences are passed on too. */
async function licencesOf(inputs: readonly string[]): Promise<File> {
  // esbuild puts a word and a colon before some paths. Where this program is installed, packages
  // lie beside it.
  const paths = inputs.map((path) => resolve(root, path.replace(/^.*:/, '')))
  const directories = paths
    .flatMap((path) => PACKAGE.exec(path) ?? [])
    .filter((directory) => directory !== resolve(root))
  for (const directory of directories) bundledPackages.add(directory)
  const texts = [...new Set(directories)].sort().map(async (directory) => {
    const about = JSON.parse(await readFile(`${directory}/package.json`, 'utf8'))
    const file = (await readdir(directory)).find((name) => /^licen[cs]e/i.test(name))
    const text = file === undefined ? about.license : await readFile(`${directory}/${file}`, 'utf8')
    return `${about.name} ${about.version}\n\n${text.trim()}\n`
  })
  return { name: 'LICENSES', contents: Buffer.from((await Promise.all(texts)).join('\n\n')) }
}

/** The file `service.toml` beside the entry, with the admin methods that its process has. */
async function descriptorOf(entry: string, isolation: Service['isolation']): Promise<Buffer> {
  const text = await readFile(`${root}${dirname(entry)}/service.toml`, 'utf8')
  const url = pathToFileURL(`${root}${entry}`).href
  const { slice } = isolation === 'inline' ? { slice: {} } : await import(url)
  const admin = (slice.admin ?? []).map((method: AdminMethod) => method.describe())
  const bytes = Buffer.from(admin.length === 0 ? text : `${text}\n${stringify({ admin })}\n`)
  const read = parseDescriptor(bytes)
  if (!read.ok) throw new Error(`${dirname(entry)}/${read.error.detail}`)
  return bytes
}

async function jarOf({ name: artifactId, entry, isolation }: Service): Promise<File> {
  const [licences, module] = await bundle(entry)
  if (licences === undefined || module === undefined) throw new Error(`${entry} gave no output`)
  const main = `${artifactId}.mjs`
  const descriptor = await descriptorOf(entry, isolation)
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
 * Makes `files` all that is in `directory`, in their order. Each is renamed into its place, since
 * several processes may build at once, and others run what is there.
 */
async function fill(directory: string, files: readonly File[]): Promise<void> {
  const target = `${home}/${directory}`
  await mkdir(target, { recursive: true })
  for (const { name, contents } of files) {
    const part = `${target}/${name}.${process.pid}.part`
    await writeFile(part, contents)
    await rename(part, `${target}/${name}`)
  }
  for (const name of await readdir(target)) {
    const isStale = !name.endsWith('.part') && files.every((file) => file.name !== name)
    if (isStale) await rm(`${target}/${name}`, { force: true })
  }
  if (!quiet) process.stdout.write(`${directory}: ${describe(files)}\n`)
}

function describe(files: readonly File[]): string {
  const bytes = files.reduce((sum, { contents }) => sum + contents.length, 0)
  return `${files.length === 1 ? '1 file' : `${files.length} files`}, ${Math.ceil(bytes / 1_000)} KB`
}
