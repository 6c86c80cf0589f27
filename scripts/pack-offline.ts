/**
 * Packs the program with a Node and all packages, to be unpacked where there is neither npm nor a
 * network: `aether-<version>-<platform>.tar.gz` in the working directory, for each platform that
 * package.json has a Node for, or for those that are named. npm fetches what this machine does not
 * have itself.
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
import { parsePackOutput, stageProgram } from '../src/cli/own-package.ts'
import { JAVA_OUTPUT, NO_JDK } from './build-java.ts'
import { type Locked, neededPackages, pinnedNodes, ROOT, UNUSED, VERSION } from './packages.ts'

/**
 * `bin/aether`. It keeps a link to the directory in the path, so that a restart finds the version
 * to which the link leads by then.
 */
const COMMAND = `#!/bin/sh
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

const nodes = pinnedNodes()
const asked = process.argv.slice(2).filter((arg) => !arg.startsWith('--'))
const unknown = asked.find((platform) => !nodes.has(platform))
if (unknown === undefined) await packAll(asked.length > 0 ? asked : [...nodes.keys()])
else fail(`there is no Node for ${unknown}; there are ${[...nodes.keys()].join(', ')}`)

async function packAll(platforms: readonly string[]): Promise<void> {
  const work = mkdtempSync(join(tmpdir(), 'aether-pack-offline-'))
  const program = await stageProgram()
  try {
    // Nobody could add it in a closed network.
    if (globSync('*.jar', { cwd: join(program, JAVA_OUTPUT) }).length === 0) return fail(NO_JDK)
    for (const platform of platforms) {
      try {
        process.stdout.write(`${pack(platform, program, join(work, platform))}\n`)
      } catch (error) {
        fail(`${platform}: ${(error as Error).message}`)
      }
      rmSync(join(work, platform), { recursive: true, force: true })
    }
  } finally {
    rmSync(work, { recursive: true, force: true })
    rmSync(program, { recursive: true, force: true })
  }
}

/** Gives the name of the archive. */
function pack(platform: string, program: string, work: string): string {
  const name = `aether-${VERSION}`
  const home = join(work, name)
  cpSync(program, home, { recursive: true })
  for (const [path, locked] of neededPackages()) {
    if (isFor(platform, locked)) place(path, locked, home, platform)
  }
  const node = nodes.get(platform)
  if (node !== undefined) place(`node_modules/${node.name}`, node, home, platform)
  renameSync(join(home, `node_modules/${node?.name}`), join(home, 'node'))
  for (const unused of ['include', 'share', 'lib'])
    rmSync(join(home, 'node', unused), { recursive: true, force: true })
  chmodSync(join(home, 'node/bin/node'), 0o755)
  writeFileSync(join(home, 'bin/aether'), COMMAND, { mode: 0o755 })
  const archive = `${name}-${platform}.tar.gz`
  // The stage was only for its owner; the program is for everybody, and belongs to whoever unpacks
  // it.
  chmodSync(home, 0o755)
  const owner = process.platform === 'linux' ? ['--owner=0', '--group=0'] : ['--uid=0', '--gid=0']
  execFileSync('tar', ['-czf', archive, ...owner, '-C', work, name])
  return archive
}

function isFor(platform: string, { os, cpu }: Locked): boolean {
  const [wantedOs = '', wantedCpu = ''] = platform.split('-')
  return (
    (os === undefined || os.includes(wantedOs)) && (cpu === undefined || cpu.includes(wantedCpu))
  )
}

/** Puts a package into the program, without what no process loads there. */
function place(path: string, locked: Locked, home: string, platform: string): void {
  const installed = join(ROOT, path)
  const from = existsSync(installed) ? installed : fetch(path, locked, join(home, '..'))
  const files = globSync('**', { cwd: from, exclude: ['node_modules'], withFileTypes: true })
  for (const file of files) {
    const inner = join(file.parentPath, file.name).slice(from.length + 1)
    const [, built = platform] = /^prebuilds\/([^/]+)/.exec(inner) ?? []
    const isForeign = !isFor(platform, { version: '', os: built, cpu: built })
    if (!file.isFile() || isForeign || UNUSED.test(`${path}/${inner}`)) continue
    mkdirSync(dirname(join(home, path, inner)), { recursive: true })
    cpSync(join(from, inner), join(home, path, inner))
  }
}

/** Has npm fetch the package, which has to be the one in the lockfile. */
function fetch(path: string, { version, integrity }: Locked, to: string): string {
  const name = path.replace(/^.*node_modules\//, '')
  const flags = ['--json', '--prefer-offline', '--pack-destination', to]
  const output = execFileSync('npm', ['pack', `${name}@${version}`, ...flags], { encoding: 'utf8' })
  const packed = parsePackOutput(output)
  if (packed.integrity !== integrity) {
    throw new Error(`${name} is not the package that package-lock.json names`)
  }
  const directory = join(to, `fetched-${name.replace('/', '-')}`)
  mkdirSync(directory)
  execFileSync('tar', ['-xzf', join(to, packed.filename), '-C', directory])
  return join(directory, 'package')
}

function fail(reason: string): void {
  process.stderr.write(`pack:offline: ${reason}\n`)
  process.exitCode = 1
}
