import { execFile } from 'node:child_process'
import {
  cpSync,
  existsSync,
  globSync,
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
import { captureProgram } from '../build-tools/start-program.ts'
import { successor } from './successor.ts'

/**
 * Packages that are excluded from the bundle. Node loads them on demand, and they locate their
 * native code relative to their own files.
 */
export const UNBUNDLED: readonly string[] = ['esbuild', 'level', 'msgpackr']

/**
 * Root directory of the compiled program: the package, or a cache directory if another user owns
 * the package.
 */
const BUILD_ROOT = fileURLToPath(new URL('../..', import.meta.url))

/** The files and folders in the package. */
const FILES = [
  'bin',
  'CHANGELOG.md',
  // Listed individually, because a user may have stored Compose secrets in `deploy`.
  'deploy/aether.service',
  'deploy/aether-applications.service',
  'deploy/aether-isolation.socket',
  'deploy/aether-isolation@.service',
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
 * Packs the running program as an npm package in `directory`, regardless of how it was installed,
 * and returns the file name. The output is reproducible. Rejects with npm's error.
 */
export async function packProgram(directory: string): Promise<string> {
  const stage = await stageProgram()
  try {
    const args = ['pack', stage, '--pack-destination', directory, '--json', '--ignore-scripts']
    const npm = await captureProgram('npm', args, {})
    if (!npm.ok) throw new Error(npm.error.message)
    const { exitCode, stdout, stderr } = npm.value
    if (exitCode !== 0) throw new Error(`npm pack failed: ${stderr.trim()}`)
    return parsePackOutput(stdout).filename
  } finally {
    rmSync(stage, { recursive: true })
  }
}

type Packed = { readonly filename: string; readonly integrity: string }

/** Parses the output of `npm pack --json`: an array up to npm 11, and an object since npm 12. */
export function parsePackOutput(json: string): Packed {
  const [packed] = Object.values<Packed>(JSON.parse(json))
  if (packed === undefined) throw new Error('npm pack produced no package')
  return packed
}

/**
 * Copies the compiled program to a temporary directory for packing, and returns that directory. Its
 * `package.json` depends only on the unbundled packages.
 */
export async function stageProgram(): Promise<string> {
  const packageRoot = dirname(dirname(realpathSync(successor().launcher)))
  const stage = mkdtempSync(join(tmpdir(), 'aether-pack-'))
  // If the roots differ, the files in `BUILD_ROOT` overwrite those of the installed package.
  for (const root of new Set([packageRoot, BUILD_ROOT])) {
    for (const path of FILES.filter((it) => existsSync(join(root, it)))) {
      cpSync(join(root, path), join(stage, path), { recursive: true, dereference: true })
    }
  }
  // When running from source, the compiled output may be stale.
  if (import.meta.url.endsWith('.ts')) await build(stage)
  removeDeadLinks(stage)
  const { scripts: _, devDependencies: __, devEngines: ___, ...manifest } = readManifest()
  const dependencies = UNBUNDLED.map((name) => [name, manifest.dependencies[name]])
  const packed = { ...manifest, files: FILES, dependencies: Object.fromEntries(dependencies) }
  writeFileSync(join(stage, 'package.json'), `${JSON.stringify(packed, null, 2)}\n`)
  return stage
}

/** Turns links to files that only a clone has, such as examples and source, into plain text. */
function removeDeadLinks(program: string): void {
  for (const page of globSync(['*.md', 'docs/**/*.md'], { cwd: program })) {
    const path = join(program, page)
    const text = readFileSync(path, 'utf8').replace(RELATIVE_LINK, (link, label, file) =>
      existsSync(join(dirname(path), file)) ? link : label,
    )
    writeFileSync(path, text)
  }
}

const RELATIVE_LINK = /\[([^[\]]*)\]\(([\w./@-]+)(?:#[^)]*)?\)/g

async function build(stage: string): Promise<void> {
  const script = join(BUILD_ROOT, 'scripts/build.ts')
  await promisify(execFile)(process.execPath, [script, '--quiet', '--release', stage])
}

type Manifest = {
  readonly dependencies: Readonly<Record<string, string>>
  readonly [field: string]: unknown
}

function readManifest(): Manifest {
  return JSON.parse(readFileSync(join(BUILD_ROOT, 'package.json'), 'utf8'))
}
