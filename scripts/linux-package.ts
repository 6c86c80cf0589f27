/** Builds a .deb or an .rpm with nfpm, from the offline program and `deploy/package`. */
import { execFileSync, spawnSync } from 'node:child_process'
import { appendFileSync, cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { ROOT } from './packages.ts'

export const PACKAGE_FORMATS = ['deb', 'rpm'] as const

export type PackageFormat = (typeof PACKAGE_FORMATS)[number]

/** The CPU architecture name of each platform, by package format. */
const ARCHITECTURES: Readonly<Record<string, Readonly<Record<PackageFormat, string>>>> = {
  'linux-x64': { deb: 'amd64', rpm: 'x86_64' },
  'linux-arm64': { deb: 'arm64', rpm: 'aarch64' },
}

export const LINUX_PLATFORMS = Object.keys(ARCHITECTURES)

const SHELLS = ['bash', 'zsh', 'fish']

type PackageRequest = {
  /** Directory that contains the offline program for the platform. */
  readonly home: string
  readonly platform: string
  readonly format: PackageFormat
  /** Output directory. */
  readonly directory: string
  /** Leaves a .deb uncompressed, which saves most of the build time. */
  readonly isQuick?: boolean
}

/** Builds a package, and returns its file name. */
export function buildLinuxPackage(request: PackageRequest): string {
  const { home, platform, format, directory, isQuick } = request
  const architectures = ARCHITECTURES[platform]
  if (architectures === undefined) throw new Error(`there is no package for ${platform}`)
  if (spawnSync('nfpm', ['--version']).status !== 0) {
    throw new Error('nfpm is missing. On Debian, install it with .ci/install-tools')
  }
  const { version } = JSON.parse(readFileSync(join(home, 'package.json'), 'utf8'))
  const name =
    format === 'deb'
      ? `aether_${version}_${architectures.deb}.deb`
      : `aether-${version}-1.${architectures.rpm}.rpm`
  const work = mkdtempSync(join(tmpdir(), 'aether-package-'))
  try {
    cpSync(join(ROOT, 'deploy/package'), work, { recursive: true })
    if (isQuick) appendFileSync(join(work, 'nfpm.yaml'), 'deb: { compression: none }\n')
    for (const shell of SHELLS)
      writeFileSync(join(work, `completion.${shell}`), generateCompletion(shell))
    const env = { ...process.env, PROGRAM: home, VERSION: version, ARCH: architectures.deb }
    const args = ['package', '--packager', format, '--target', join(directory, name)]
    execFileSync('nfpm', args, { cwd: work, env, stdio: 'pipe' })
    return name
  } finally {
    rmSync(work, { recursive: true })
  }
}

/**
 * Generates a shell completion script. It runs the checkout, because the packaged Node may be for
 * another CPU.
 */
function generateCompletion(shell: string): Buffer {
  return execFileSync(process.execPath, [join(ROOT, 'bin/aether.mjs'), 'completion', shell])
}
