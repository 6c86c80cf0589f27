/**
 * Builds the container image `aether:<version>` without a base image: from the pinned Node, this
 * machine's system libraries, the packages from `npm ci`, and the output of `npm run compile`.
 * With `--files`, it only writes the image's layers, for the build stage of the Dockerfile.
 *
 *     node scripts/image.ts [--quiet] [file that gets a copy of the image's SBOM]
 *     node scripts/image.ts --files <directory>
 */
import { execFileSync, spawnSync } from 'node:child_process'
import {
  chmodSync,
  copyFileSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, dirname, join } from 'node:path'
import { parseArgs } from 'node:util'
import { neededPackages, ROOT, UNUSED_FILE, VERSION } from './packages.ts'
import { downloadNode, pinnedNode } from './pinned-node.ts'
import { describeNode, readSbom, SBOM, withComponents } from './sbom.ts'
import { describeSystemLibraries } from './system-libraries.ts'

/** The uid of the image's only user, as in the Dockerfile. Hosts are unlikely to use it. */
const USER_ID = 10_001

const PLATFORM = `linux-${process.arch}`

/** The program's directory in the image. */
const HOME = 'opt/aether'

/**
 * Libraries for host name resolution. glibc before 2.34 loads them on demand, so `ldd` does not
 * list them.
 */
const RESOLVER_LIBRARIES = ['libnss_files.so.2', 'libnss_dns.so.2', 'libresolv.so.2']

const { values: flags, positionals } = parseArgs({
  options: { quiet: { type: 'boolean' }, files: { type: 'string' } },
  allowPositionals: true,
})
const [sbomCopy] = positionals

// The image's user must be able to enter its directories, whatever the caller's umask is.
process.umask(0o022)

if (process.platform !== 'linux') {
  reportFailure('the image gets the system libraries of this machine, which has to be Linux.')
} else if (flags.files !== undefined) {
  writeLayers(flags.files)
} else if (spawnSync('docker', ['version'], { stdio: 'ignore' }).status !== 0) {
  reportFailure(
    'no Docker engine is reachable: `docker version` says why. Debian has one in the package\n' +
      '  docker.io; DOCKER_HOST names one that is elsewhere.',
  )
} else {
  buildImage(`aether:${VERSION}`)
}

function buildImage(image: string): void {
  const context = mkdtempSync(join(tmpdir(), 'aether-image-'))
  try {
    writeLayers(join(context, 'image'))
    writeFileSync(join(context, 'Dockerfile'), finalStage())
    // Output is piped, so that standard error is shown only if the build fails.
    execFileSync('docker', ['build', '--quiet', ...labelFlags(), '--tag', image, context], {
      stdio: 'pipe',
    })
  } finally {
    rmSync(context, { recursive: true })
  }
  if (!flags.quiet) process.stdout.write(`${image}\n`)
}

/** Returns the Dockerfile's last stage, changed to copy the layers from the build context. */
function finalStage(): string {
  const dockerfile = readFileSync(join(ROOT, 'Dockerfile'), 'utf8')
  return dockerfile.slice(dockerfile.indexOf('FROM scratch')).replaceAll('--from=build ', '')
}

/** Writes a directory for each `COPY` of the Dockerfile's last stage. */
function writeLayers(to: string): void {
  const nativeModules = copyPackages(join(to, 'packages', HOME))
  const libraries = copyRuntime(join(to, 'runtime'), nativeModules)
  copyProgram(join(to, 'program'))
  writeSbom(join(to, 'program'), libraries)
  mkdirSync(join(to, 'volume'))
}

/** Returns the labels that differ between builds. The Dockerfile has the others. */
function labelFlags(): string[] {
  const commit = spawnSync('git', ['rev-parse', 'HEAD'], { cwd: ROOT, encoding: 'utf8' })
  const labels = {
    created: new Date().toISOString(),
    ...(commit.status === 0 && { revision: commit.stdout.trim() }),
  }
  return Object.entries(labels).map(
    ([key, value]) => `--label=org.opencontainers.image.${key}=${value}`,
  )
}

/** Adds Node and the system libraries to the SBOM, and removes esbuild, which the image omits. */
function writeSbom(to: string, libraries: readonly string[]): void {
  const { components, records } = describeSystemLibraries(libraries)
  for (const [path, text] of records) writeFileWithMode(join(to, path), text)
  const program = readSbom(ROOT)
  const packages = program.components.filter(({ name }) => !/^@?esbuild\b/.test(name))
  const added = [describeNode(pinnedNode(PLATFORM).version), ...components]
  const text = JSON.stringify(withComponents({ ...program, components: packages }, added), null, 2)
  writeFileWithMode(join(to, HOME, SBOM.directory, SBOM.name), text)
  if (sbomCopy !== undefined) writeFileWithMode(sbomCopy, text)
}

/** Copies the packages that are not bundled, and returns the paths of their native modules. */
function copyPackages(to: string): string[] {
  // esbuild is only needed for developing slices, which is not done in a container.
  const files = [...neededPackages(['esbuild']).keys()]
    .flatMap((path) => globSync(`${path}/**`, { cwd: ROOT, exclude: [`${path}/node_modules`] }))
    .filter((path) => statSync(join(ROOT, path)).isFile())
    .filter((path) => !UNUSED_FILE.test(path))
    .filter((path) => !path.endsWith('.node') || isForThisPlatform(path))
  for (const path of files) copyIntoImage(join(ROOT, path), join(to, path))
  return files.filter((path) => path.endsWith('.node')).map((path) => join(ROOT, path))
}

/**
 * Reports whether a native module is for this platform, judging by its folder name, such as
 * `linux-x64` or `msgpackr-extract-linux-x64`.
 */
function isForThisPlatform(path: string): boolean {
  return path.includes(`${PLATFORM}/`) && !path.includes('musl')
}

/**
 * Copies the pinned Node binary and the shared libraries that it and the native modules need, and
 * writes the glibc files for user and host name lookup. Returns the library paths.
 */
function copyRuntime(to: string, nativeModules: readonly string[]): string[] {
  const node = join(to, 'usr/bin/node')
  const downloads = mkdtempSync(join(tmpdir(), 'aether-node-'))
  try {
    copyIntoImage(join(downloadNode(PLATFORM, downloads), 'bin/node'), node)
  } finally {
    rmSync(downloads, { recursive: true })
  }
  const loaded = [node, ...nativeModules].flatMap(listSharedLibraries)
  const libc = loaded.find((path) => path.endsWith('/libc.so.6'))
  const onDemand = RESOLVER_LIBRARIES.map((name) => join(dirname(libc ?? '/'), name))
  const libraries = [...new Set([...loaded, ...onDemand.filter(existsSync)])]
  for (const path of libraries) {
    // The image has no ld.so.cache, so the loader searches only its default directories.
    const isLoader = basename(path).startsWith('ld-')
    copyIntoImage(path, join(to, dirname(isLoader ? path : (libc ?? path)), basename(path)))
  }
  writeFileWithMode(join(to, 'etc/passwd'), `aether:x:${USER_ID}:${USER_ID}::/var/lib/aether:\n`)
  writeFileWithMode(join(to, 'etc/group'), `aether:x:${USER_ID}:\n`)
  writeFileWithMode(join(to, 'etc/nsswitch.conf'), 'hosts: files dns\n')
  mkdirSync(join(to, 'tmp'))
  chmodSync(join(to, 'tmp'), 0o1777)
  return libraries
}

/** Returns the paths of a binary's shared libraries, including the dynamic loader. */
function listSharedLibraries(binary: string): string[] {
  const output = execFileSync('ldd', [binary], { encoding: 'utf8' })
  if (output.includes('not found')) throw new Error(`${binary} lacks libraries:\n${output}`)
  return [...output.matchAll(/(\/\S+) \(0x/g)].map(([, path = '']) => path)
}

/**
 * Copies the built program and its launcher. The launcher's shebang names Node directly, because
 * the image has neither a shell nor `env`.
 */
function copyProgram(to: string): void {
  const home = join(to, HOME)
  const patterns = [
    'dist/*/{*.js,*.br,*.gz,*.tgz,manifest.json,LICENSES}',
    'lib/infra/*.jar',
    'lib/maven/*',
  ]
  const files = ['package.json', 'LICENSE', ...globSync(patterns, { cwd: ROOT })]
  for (const path of files) copyIntoImage(join(ROOT, path), join(home, path))
  const launcher = readFileSync(join(ROOT, 'bin/aether.mjs'), 'utf8')
  writeFileWithMode(
    join(home, 'bin/aether.mjs'),
    launcher.replace(/^#!.*/, '#!/usr/bin/node'),
    0o755,
  )
  mkdirSync(join(to, 'usr/bin'), { recursive: true })
  symlinkSync(`/${HOME}/bin/aether.mjs`, join(to, 'usr/bin/aether'))
}

/** Copies a file, and makes it readable for the image's user regardless of its original mode. */
function copyIntoImage(from: string, to: string): void {
  mkdirSync(dirname(to), { recursive: true })
  copyFileSync(from, to)
  const isExecutable = (statSync(from).mode & 0o100) !== 0
  chmodSync(to, isExecutable ? 0o755 : 0o644)
}

function writeFileWithMode(to: string, text: string, mode = 0o644): void {
  mkdirSync(dirname(to), { recursive: true })
  writeFileSync(to, text)
  chmodSync(to, mode)
}

function reportFailure(reason: string): void {
  process.stderr.write(`image: ${reason}\n`)
  process.exitCode = 1
}
