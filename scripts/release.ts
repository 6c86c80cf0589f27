/**
 * Builds all files of a release into `release`, with their checksums in `SHA256SUMS`: the package
 * for npm, the .deb and .rpm packages, the offline archives, the Java library, the Helm chart, the
 * container image and SBOMs.
 */
import { execFileSync, spawnSync } from 'node:child_process'
import { createHash } from 'node:crypto'
import {
  chmodSync,
  cpSync,
  createReadStream,
  mkdirSync,
  readdirSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import { JAVA_OUTPUT } from './build-java.ts'
import { LINUX_PLATFORMS, PACKAGE_FORMATS } from './linux-package.ts'
import { ROOT, VERSION } from './packages.ts'
import { pinnedNode } from './pinned-node.ts'
import { describeNode, readSbom, withComponents } from './sbom.ts'

const OUTPUT = join(ROOT, 'release')

/** The tools that a release needs besides Node, each with a command that checks for it. */
const TOOLS: Readonly<Record<string, readonly [string, string]>> = {
  'a JDK 25': ['javac', '-version'],
  'dpkg-deb': ['dpkg-deb', '--version'],
  rpmbuild: ['rpmbuild', '--version'],
  Helm: ['helm', 'version'],
  'a running Docker engine': ['docker', 'version'],
}

const missing = Object.entries(TOOLS)
  .filter(([, [program, flag]]) => spawnSync(program, [flag]).status !== 0)
  .map(([name]) => name)
if (missing.length > 0) {
  fail(`it needs ${missing.join(' and ')}. On Debian: .ci/install-tools --all --docker`)
} else {
  await release().catch((error: Error) => fail(error.message))
}

async function release(): Promise<void> {
  rmSync(OUTPUT, { recursive: true, force: true })
  mkdirSync(OUTPUT)
  runScript('build.ts', '--quiet', '--release')
  packChart()
  runScript('pack.ts', '--silent', '--pack-destination', OUTPUT)
  runScript('pack-offline.ts')
  runScript('pack-linux.ts', ...PACKAGE_FORMATS, ...LINUX_PLATFORMS)
  for (const name of readdirSync(join(ROOT, JAVA_OUTPUT)).filter((file) =>
    file.includes(VERSION),
  )) {
    cpSync(join(ROOT, JAVA_OUTPUT, name), join(OUTPUT, name))
  }
  const sbom = withComponents(readSbom(ROOT), [describeNode(pinnedNode('linux-x64').version)])
  writeFileSync(join(OUTPUT, `aether-${VERSION}.cdx.json`), JSON.stringify(sbom, null, 2))
  runScript('image.ts', `aether-${VERSION}-image.cdx.json`)
  const image = join(OUTPUT, `aether-${VERSION}-image.tar`)
  run('docker', 'save', '--output', image, `aether:${VERSION}`)
  // Docker makes the file readable only by its owner.
  chmodSync(image, 0o644)
  await writeChecksums()
  process.stdout.write(`Aether ${VERSION} is in ${OUTPUT}\n`)
}

/**
 * Packs the Helm chart. This must run before the npm package is packed, because Helm initially
 * writes the chart under the same file name.
 */
function packChart(): void {
  run('helm', 'package', join(ROOT, 'deploy/helm'))
  renameSync(join(OUTPUT, `aether-${VERSION}.tgz`), join(OUTPUT, `aether-${VERSION}-chart.tgz`))
}

/** Writes `SHA256SUMS` in the format that `sha256sum --check` reads. */
async function writeChecksums(): Promise<void> {
  const lines: string[] = []
  for (const name of readdirSync(OUTPUT).sort()) {
    const hash = createHash('sha256')
    await pipeline(createReadStream(join(OUTPUT, name)), hash)
    lines.push(`${hash.digest('hex')}  ${name}\n`)
  }
  writeFileSync(join(OUTPUT, 'SHA256SUMS'), lines.join(''))
}

function runScript(name: string, ...args: readonly string[]): void {
  run(process.execPath, join(import.meta.dirname, name), ...args)
}

function run(program: string, ...args: readonly string[]): void {
  execFileSync(program, args, { cwd: OUTPUT, stdio: 'inherit' })
}

function fail(reason: string): void {
  process.stderr.write(`aether: there is no release: ${reason}\n`)
  process.exitCode = 1
}
