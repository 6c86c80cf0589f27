/** Builds a .deb or an .rpm from the offline program and `deploy/package`. */
import { execFileSync } from 'node:child_process'
import { hash } from 'node:crypto'
import {
  cpSync,
  globSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join, relative } from 'node:path'
import { ROOT } from './packages.ts'

export const PACKAGE_FORMATS = ['deb', 'rpm'] as const

export type PackageFormat = (typeof PACKAGE_FORMATS)[number]

/** The CPU architecture name of each platform, by package format. */
const ARCHITECTURES: Readonly<Record<string, Readonly<Record<PackageFormat, string>>>> = {
  'linux-x64': { deb: 'amd64', rpm: 'x86_64' },
  'linux-arm64': { deb: 'arm64', rpm: 'aarch64' },
}

export const LINUX_PLATFORMS = Object.keys(ARCHITECTURES)

const SOURCES = join(ROOT, 'deploy/package')

const NEEDRESTART_FILE = '/etc/needrestart/conf.d/aether.conf'

/** A package whose files have been laid out. */
type StagedPackage = {
  /** Temporary directory with `root`, the files to install, and `scripts`, a copy of `SOURCES`. */
  readonly work: string
  readonly version: string
  readonly architecture: string
  readonly output: string
}

type PackageRequest = {
  /** Directory that contains the offline program for the platform. */
  readonly home: string
  readonly platform: string
  readonly format: PackageFormat
  /** Output directory. */
  readonly directory: string
  /** Leaves a .deb uncompressed, which saves most of the build time. */
  readonly isQuick?: boolean
  /** Replaces `install.sh`, to rebuild the package of an earlier release. */
  readonly installScript?: string
}

/** Builds a package, and returns its file name. */
export function buildLinuxPackage(request: PackageRequest): string {
  const { home, platform, format, directory, isQuick = false, installScript } = request
  const architectures = ARCHITECTURES[platform]
  if (architectures === undefined) throw new Error(`there is no package for ${platform}`)
  const { version } = JSON.parse(readFileSync(join(home, 'package.json'), 'utf8'))
  const name =
    format === 'deb'
      ? `aether_${version}_${architectures.deb}.deb`
      : `aether-${version}-1.${architectures.rpm}.rpm`
  const work = mkdtempSync(join(tmpdir(), 'aether-package-'))
  try {
    cpSync(SOURCES, join(work, 'scripts'), { recursive: true })
    if (installScript !== undefined) cpSync(installScript, join(work, 'scripts/install.sh'))
    layOut(home, format, join(work, 'root'))
    const staged = {
      work,
      // In both formats, a tilde sorts a prerelease before its release.
      version: version.replaceAll('-', '~'),
      architecture: architectures[format],
      output: join(directory, name),
    }
    if (format === 'deb') packDeb(staged, isQuick)
    else packRpm(staged)
    return name
  } finally {
    rmSync(work, { recursive: true })
  }
}

/** Writes the package's files below `root`. */
function layOut(home: string, format: PackageFormat, root: string): void {
  const write = (path: string, content: Buffer) => {
    mkdirSync(dirname(join(root, path)), { recursive: true })
    writeFileSync(join(root, path), content)
  }
  cpSync(home, join(root, 'usr/lib/aether'), { recursive: true })
  mkdirSync(join(root, 'usr/bin'))
  symlinkSync('../lib/aether/bin/aether', join(root, 'usr/bin/aether'))
  for (const unit of globSync('*.{service,socket}', { cwd: join(home, 'deploy') })) {
    write(`/usr/lib/systemd/system/${unit}`, readFileSync(join(home, 'deploy', unit)))
  }
  write('/usr/share/doc/aether/copyright', readFileSync(join(home, 'LICENSE')))
  const zshFolder = format === 'deb' ? 'vendor-completions' : 'site-functions'
  write('/usr/share/bash-completion/completions/aether', generateCompletion('bash'))
  write('/usr/share/fish/vendor_completions.d/aether.fish', generateCompletion('fish'))
  write(`/usr/share/zsh/${zshFolder}/_aether`, generateCompletion('zsh'))
  if (format === 'deb') write(NEEDRESTART_FILE, readFileSync(join(SOURCES, 'needrestart.conf')))
  makeReadable(root)
}

function packDeb({ work, version, architecture, output }: StagedPackage, isQuick: boolean): void {
  const root = join(work, 'root')
  const checksums: string[] = []
  let sizeKiB = 0
  for (const entry of readdirSync(root, { recursive: true, withFileTypes: true })) {
    if (!entry.isFile()) continue
    const path = join(entry.parentPath, entry.name)
    const content = readFileSync(path)
    checksums.push(`${hash('md5', content)}  ${relative(root, path)}\n`)
    sizeKiB += Math.ceil(content.length / 1_024)
  }
  const control = join(root, 'DEBIAN')
  const source = (name: string) => readFileSync(join(work, 'scripts', name), 'utf8')
  const fields = `Version: ${version}\nArchitecture: ${architecture}\nInstalled-Size: ${sizeKiB}\n`
  mkdirSync(control)
  writeFileSync(join(control, 'control'), source('control') + fields)
  writeFileSync(join(control, 'md5sums'), checksums.join(''))
  writeFileSync(join(control, 'conffiles'), `${NEEDRESTART_FILE}\n`)
  const scripts = { postinst: 'install.sh', prerm: 'pre-remove.sh', postrm: 'post-remove.sh' }
  for (const [name, file] of Object.entries(scripts)) {
    writeFileSync(join(control, name), source(file), { mode: 0o755 })
  }
  makeReadable(control)
  // Ubuntu's default is zstd, which older releases of Debian cannot read.
  const compression = isQuick ? ['-Znone'] : ['-Zgzip', '-z6']
  const args = ['--root-owner-group', ...compression, '--build', root, output]
  execFileSync('dpkg-deb', args, { stdio: 'pipe' })
}

function packRpm({ work, version, architecture, output }: StagedPackage): void {
  const macros = {
    _topdir: work,
    _rpmdir: work,
    _rpmfilename: 'aether.rpm',
    aether_version: version,
    aether_root: join(work, 'root'),
    aether_scripts: join(work, 'scripts'),
  }
  const defines = Object.entries(macros).flatMap((macro) => ['--define', macro.join(' ')])
  const args = ['-bb', '--nodeps', '--target', `${architecture}-linux`, ...defines]
  execFileSync('rpmbuild', [...args, join(work, 'scripts/aether.spec')], { stdio: 'pipe' })
  cpSync(join(work, macros._rpmfilename), output)
}

/** Sets the modes of a tree, whatever the umask of the build is. */
function makeReadable(directory: string): void {
  execFileSync('chmod', ['-R', 'u=rwX,go=rX,g-s', directory])
}

/**
 * Generates a shell completion script. It runs the checkout, because the packaged Node may be for
 * another CPU.
 */
function generateCompletion(shell: string): Buffer {
  return execFileSync(process.execPath, [join(ROOT, 'bin/aether.mjs'), 'completion', shell])
}
