import { execFile } from 'node:child_process'
import {
  cpSync,
  existsSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { promisify } from 'node:util'
import { successor } from './successor.ts'

/**
 * Packages that stay outside of the bundle: Node finds them when they are needed, and they their
 * native code beside themselves.
 */
export const UNBUNDLED: readonly string[] = ['esbuild', 'level', 'msgpackr']

/**
 * Where the program was built: the package, or a cache where the package belongs to somebody else.
 */
const BUILT = fileURLToPath(new URL('../..', import.meta.url))

/** What the package consists of. */
const FILES = [
  'bin',
  // Not the whole folder, where a user may have put the secrets of Compose.
  'deploy/aether.service',
  'deploy/aether-applications.service',
  'deploy/compose.yaml',
  'deploy/helm',
  'deploy/settings/aether.toml',
  'dist',
  'docs',
  'lib',
  'LICENSE',
  'README.md',
  'SECURITY.md',
]

/**
 * Packs the program that runs, however it was installed, as a package for npm. Gives the name of
 * the file in `directory`; equal programs give equal files. Rejects with what npm says.
 */
export async function packProgram(directory: string): Promise<string> {
  const stage = await stageProgram()
  try {
    const args = ['pack', stage, '--pack-destination', directory, '--json', '--ignore-scripts']
    const packing = promisify(execFile)('npm', args, { maxBuffer: OUTPUT_BYTES_MAX })
    const { stdout } = await packing.catch((cause) => {
      throw cause.code === 'ENOENT'
        ? new Error('npm was not found; it is normally installed with Node')
        : cause
    })
    return parsePackOutput(stdout).filename
  } finally {
    rmSync(stage, { recursive: true })
  }
}

type Packed = { readonly filename: string; readonly integrity: string }

/** Reads the output of `npm pack --json`: an array until npm 11, and an object since npm 12. */
export function parsePackOutput(json: string): Packed {
  const [packed] = Object.values<Packed>(JSON.parse(json))
  if (packed === undefined) throw new Error('npm pack produced no package')
  return packed
}

/**
 * A temporary directory with the package: the program as it was built, and the few packages that it
 * does not contain.
 */
export async function stageProgram(): Promise<string> {
  const installed = dirname(dirname(realpathSync(successor().launcher)))
  const stage = mkdtempSync(join(tmpdir(), 'aether-pack-'))
  for (const root of new Set([installed, BUILT])) {
    for (const path of FILES.filter((it) => existsSync(join(root, it)))) {
      cpSync(join(root, path), join(stage, path), { recursive: true, dereference: true })
    }
  }
  // The source runs, so what was built may be older.
  if (import.meta.url.endsWith('.ts')) await build(stage)
  const { scripts: _, devDependencies: __, ...manifest } = readManifest()
  const needed = UNBUNDLED.map((name) => [name, manifest.dependencies[name]])
  const packed = { ...manifest, files: FILES, dependencies: Object.fromEntries(needed) }
  writeFileSync(join(stage, 'package.json'), `${JSON.stringify(packed, null, 2)}\n`)
  return stage
}

async function build(stage: string): Promise<void> {
  const script = join(BUILT, 'scripts/build.ts')
  await promisify(execFile)(process.execPath, [script, '--quiet', '--release', stage])
}

/** A list of some hundred files. */
const OUTPUT_BYTES_MAX = 16 * 1_024 * 1_024

type Manifest = { readonly dependencies: Readonly<Record<string, string>> } & Readonly<
  Record<string, unknown>
>

function readManifest(): Manifest {
  return JSON.parse(readFileSync(join(BUILT, 'package.json'), 'utf8'))
}
