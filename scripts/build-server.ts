/** Bundles the code that runs on Node: the program, its child processes and the services. */
import { createHash } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import { basename, dirname } from 'node:path'
import { pathToFileURL } from 'node:url'
import { type BuildOptions, build } from 'esbuild'
import { stringify } from 'smol-toml'
import { packJar } from '../src/cli/commands/slice/jar.ts'
import { UNBUNDLED } from '../src/cli/own-package.ts'
import {
  type AdminMethod,
  formatManifest,
  MANIFEST_PATH,
  SERVICE_GROUP,
} from '../src/slice/index.ts'
import { DESCRIPTOR_PATH, parseDescriptor } from '../src/slice/service/index.ts'
import type { File } from './build-output.ts'
import { httpWithoutFetch } from './http-without-fetch.ts'
import { narrowIndexes } from './narrow-indexes.ts'

export type Bundle = { readonly entry: string; readonly options?: BuildOptions }

/** A bundle that Node starts as a process. */
export type Executable = Bundle & { readonly directory: string }

/**
 * The bundle must be at the same depth as its sources, which locate package.json and lib/infra by
 * relative path. Code splitting loads each command on demand, so a node does not load the client.
 */
export const PROGRAM: Executable = {
  entry: 'src/cli/main.ts',
  directory: 'dist/cli',
  options: { splitting: true, external: [...UNBUNDLED], plugins: [narrowIndexes] },
}

/** The runner is a separate bundle, because its process outlives the node and must stay small. */
export const RUNNER: Executable = {
  entry: 'src/platform/runner/main.driver.ts',
  directory: 'dist/runner',
}

/** The runner starts this in the user namespace. */
export const TRANSFER: Executable = {
  entry: 'src/platform/isolation/transfer.process.ts',
  directory: 'dist/isolation',
}

/** A salvage starts this in the user namespace. */
export const SALVAGE_COPY: Executable = {
  entry: 'src/node/salvage-copy.process.ts',
  directory: 'dist/node',
}

/** A node starts this as the owner of a data directory. */
export const SNAPSHOT: Executable = {
  entry: 'src/platform/data/snapshot.process.ts',
  directory: 'dist/data',
}

/** Code splitting defers loading the request code, because most instances are usually idle. */
export const MODULE_HOST: Executable = {
  entry: 'src/platform/launch/module-host.driver.ts',
  directory: 'dist/launch',
  options: { splitting: true },
}

/** Line length limit for bundles, because Node prints the whole line on an uncaught error. */
const LINE_LENGTH = 200

/** The infrastructure services that `aether infra install <name>` can install. */
export const SERVICES: readonly Service[] = [
  { name: 'artifact-repo', entry: 'src/maven/driver.ts', isolation: 'inline' },
  { name: 'http-routing', entry: 'src/routing/driver.ts', isolation: 'process' },
  { name: 'caching', entry: 'src/cache/driver.ts', isolation: 'process' },
  { name: 'messaging', entry: 'src/messaging/driver.ts', isolation: 'process' },
  { name: 'files', entry: 'src/files/driver.ts', isolation: 'process' },
]

export type Service = {
  readonly name: string
  readonly entry: string
  /** Where the service runs: inside the node (`inline`), or in its own process. */
  readonly isolation: 'inline' | 'process'
}

/**
 * Bundles a module. Returns the files and the paths of the bundled sources. The entry point is the
 * last file, after all the chunks that it imports.
 */
export async function bundle(root: string, entry: string, options: BuildOptions = {}) {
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
      js: "const require = process.getBuiltinModule('node:module').createRequire(import.meta.url);",
    },
    legalComments: 'inline',
    // V8 keeps a module's source text in memory. Names are kept for stack traces and profiles.
    minifyWhitespace: true,
    lineLimit: LINE_LENGTH,
    metafile: true,
    ...options,
    plugins: [httpWithoutFetch, ...(options.plugins ?? [])],
  })
  const files = (outputFiles ?? []).map(({ path, contents }) => ({
    name: basename(path),
    contents,
  }))
  const isEntry = ({ name }: File) => name === `${basename(entry, '.ts')}.js`
  files.sort((a, b) => Number(isEntry(a)) - Number(isEntry(b)))
  return { files, inputs: Object.keys(metafile?.inputs ?? {}) }
}

type ServiceBuild = {
  readonly module: File
  /** The file to import for the service's admin methods. */
  readonly modulePath: string
  readonly licences?: File
  readonly version: string
  readonly isRelease: boolean
}

/** Packs a bundled service into its jar. */
export async function packService(
  root: string,
  service: Service,
  { module, modulePath, licences, version, isRelease }: ServiceBuild,
): Promise<File> {
  const { name: artifactId, isolation } = service
  const main = `${artifactId}.mjs`
  const descriptor = await buildDescriptor(root, service, modulePath)
  const digest = createHash('sha256').update(module.contents).update(descriptor).digest('hex')
  const manifest = formatManifest({
    groupId: SERVICE_GROUP,
    artifactId,
    version: isRelease ? version : `${version}+${digest.slice(0, 8)}`,
    main,
    isolation,
  })
  const entries = [
    { name: MANIFEST_PATH, contents: Buffer.from(manifest) },
    { name: DESCRIPTOR_PATH, contents: descriptor },
    { name: main, contents: module.contents },
  ]
  if (licences) entries.push({ name: `META-INF/${licences.name}`, contents: licences.contents })
  return { name: `${artifactId}-${version}.jar`, contents: await packJar(entries) }
}

export function descriptorSourceOf({ entry }: Service): string {
  return `${dirname(entry)}/service.toml`
}

/** Returns the service's `service.toml`, extended by its admin methods. */
async function buildDescriptor(root: string, service: Service, modulePath: string) {
  const text = await readFile(`${root}${descriptorSourceOf(service)}`, 'utf8')
  const admin = service.isolation === 'inline' ? [] : await describeAdminMethods(modulePath)
  const bytes = Buffer.from(admin.length === 0 ? text : `${text}\n${stringify({ admin })}\n`)
  const parsed = parseDescriptor(bytes)
  if (!parsed.ok) throw new Error(`${dirname(service.entry)}/${parsed.error.detail}`)
  return bytes
}

async function describeAdminMethods(modulePath: string): Promise<object[]> {
  const { slice } = await import(pathToFileURL(modulePath).href)
  const methods: readonly AdminMethod[] = slice.admin ?? []
  return methods.map((method) => method.describe())
}
