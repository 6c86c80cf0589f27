/**
 * Assembles the program with Node and all dependencies, for the offline archives and the Linux
 * packages. Packages that are not installed on this machine are fetched with npm.
 */
import { execFileSync } from 'node:child_process'
import {
  chmodSync,
  cpSync,
  existsSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { JAVA_LIBRARY } from '../src/base/java-library.ts'
import { stageProgram } from '../src/cli/own-package.ts'
import { JAVA_OUTPUT } from './build-java.ts'
import {
  downloadPackage,
  type LockedPackage,
  neededPackages,
  ROOT,
  UNUSED_FILE,
  VERSION,
} from './packages.ts'
import { downloadNode, pinnedNode } from './pinned-node.ts'
import { describeNode, readSbom, SBOM, withComponents } from './sbom.ts'

/**
 * The `bin/aether` launcher script. It does not resolve a symlinked installation directory, so a
 * restart runs the version that the symlink points to at that time.
 */
const LAUNCHER_SCRIPT = `#!/bin/sh
# Runs Aether on the Node that came with it.
self=$0
while [ -L "$self" ]; do
  link=$(readlink "$self")
  case $link in
    /*) self=$link ;;
    *) self=\${self%/*}/$link ;;
  esac
done
exec "\${self%/*}/../node/bin/node" "\${self%/*}/aether.mjs" "$@"
`

/** Calls `use` with the program for each platform, in a temporary directory `aether-<version>`. */
export async function withOfflinePrograms(
  platforms: readonly string[],
  use: (home: string, platform: string) => void | Promise<void>,
): Promise<void> {
  const work = mkdtempSync(join(tmpdir(), 'aether-pack-offline-'))
  const program = await stageProgram()
  try {
    // The Java library is required, because it cannot be added later in an air-gapped network.
    if (globSync('*.jar', { cwd: join(program, JAVA_OUTPUT) }).length === 0) {
      throw new Error(
        `the Java library cannot be built: install a JDK ${JAVA_LIBRARY.javaLeast} or newer`,
      )
    }
    for (const platform of platforms) {
      const home = join(work, platform, `aether-${VERSION}`)
      assemble(platform, program, home)
      await use(home, platform)
      rmSync(join(work, platform), { recursive: true })
    }
  } finally {
    rmSync(work, { recursive: true, force: true })
    rmSync(program, { recursive: true, force: true })
  }
}

/** Returns the platforms named in a script's arguments, or all `supported` platforms by default. */
export function selectPlatforms(args: readonly string[], supported: readonly string[]): string[] {
  const named = args.filter((arg) => !arg.startsWith('--'))
  const unknown = named.find((platform) => !supported.includes(platform))
  if (unknown !== undefined) {
    throw new Error(`unknown platform ${unknown}; choose from ${supported.join(', ')}`)
  }
  return named.length > 0 ? named : [...supported]
}

function assemble(platform: string, program: string, home: string): void {
  cpSync(program, home, { recursive: true })
  for (const [path, locked] of neededPackages()) {
    if (supportsPlatform(platform, locked)) copyPackage(path, locked, home, platform)
  }
  renameSync(downloadNode(platform, dirname(home)), join(home, 'node'))
  for (const unused of ['include', 'share', 'lib', 'CHANGELOG.md', 'README.md']) {
    rmSync(join(home, 'node', unused), { recursive: true, force: true })
  }
  chmodSync(join(home, 'node/bin/node'), 0o755)
  const sbom = withComponents(readSbom(home), [describeNode(pinnedNode(platform).version)])
  writeFileSync(join(home, SBOM.directory, SBOM.name), JSON.stringify(sbom, null, 2))
  writeFileSync(join(home, 'bin/aether'), LAUNCHER_SCRIPT, { mode: 0o755 })
  // Every user may run the program, whatever the umask of the build was.
  execFileSync('chmod', ['-R', 'u=rwX,go=rX', home])
}

function supportsPlatform(platform: string, { os, cpu }: LockedPackage): boolean {
  const [wantedOs = '', wantedCpu = ''] = platform.split('-')
  if (os !== undefined && !os.includes(wantedOs)) return false
  return cpu === undefined || cpu.includes(wantedCpu)
}

/** Copies a package into the program, omitting unused files and other platforms' binaries. */
function copyPackage(path: string, locked: LockedPackage, home: string, platform: string): void {
  const installed = join(ROOT, path)
  const name = path.replace(/^.*node_modules\//, '')
  const from = existsSync(installed) ? installed : downloadPackage(name, locked, join(home, '..'))
  const files = globSync('**', { cwd: from, exclude: ['node_modules'], withFileTypes: true })
  for (const file of files) {
    const relativePath = join(file.parentPath, file.name).slice(from.length + 1)
    if (!file.isFile() || isForeignPrebuild(relativePath, platform)) continue
    if (UNUSED_FILE.test(`${path}/${relativePath}`)) continue
    const target = join(home, path, relativePath)
    mkdirSync(dirname(target), { recursive: true })
    cpSync(join(from, relativePath), target)
  }
}

/**
 * Reports whether a package file is a prebuilt binary for another platform. The folder name can
 * list several CPUs, as in `prebuilds/darwin-x64+arm64`.
 */
function isForeignPrebuild(relativePath: string, platform: string): boolean {
  const folder = /^prebuilds\/([^/]+)/.exec(relativePath)?.[1]
  if (folder === undefined) return false
  const [os = '', cpu = ''] = platform.split('-')
  return !folder.includes(os) || !folder.includes(cpu)
}
