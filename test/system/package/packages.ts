/** The Linux packages of this checkout. They are built once for each state of the source. */
import { hash } from 'node:crypto'
import { existsSync, globSync, mkdirSync, readFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { ROOT, VERSION } from '../../../scripts/packages.ts'
import { PREVIOUS_RELEASE } from '../../support/fixture/released.ts'
import { run } from '../clients/maven.ts'

const CACHE = join(ROOT, '.aether/test-packages')

const SOURCES = [
  '{bin,deploy,docs,scripts,src,lib/java/src,lib/slice}/**',
  '{CHANGELOG.md,LICENSE,README.md,SECURITY.md,lib/java/pom.xml,package.json,package-lock.json}',
  'test/support/fixture/{released-0.{7,11}.0/**,service-jar.ts}',
  'test/system/package/build-packages.ts',
]

/** The version of the package to which the tests upgrade. */
export const NEXT_VERSION = VERSION.replace(/\d+$/, (patch) => `${Number(patch) + 1}`)

type PackageName = 'deb' | 'nextDeb' | 'rpm' | 'nextRpm'

let digest: string | undefined

/** Resolves with the path of a package for this machine's CPU. */
export async function testPackage(name: PackageName): Promise<string> {
  digest ??= sourceDigest()
  const directory = join(CACHE, digest)
  const format = /deb$/i.test(name) ? 'deb' : 'rpm'
  if (!existsSync(join(directory, format))) await build(directory, format)
  const version = name.startsWith('next') ? NEXT_VERSION : VERSION
  return globSync(join(directory, format, `aether?${version}[_-]*`))[0]!
}

/** Resolves with the path of the previous release's .deb. */
export async function releasedDeb(): Promise<string> {
  return globSync(
    join(dirname(await testPackage('deb')), `released/aether?${PREVIOUS_RELEASE}[_-]*`),
  )[0]!
}

async function build(directory: string, format: string): Promise<void> {
  mkdirSync(CACHE, { recursive: true })
  const script = [process.execPath, join(import.meta.dirname, 'build-packages.ts')]
  const args = [`${CACHE}.lock`, ...script, directory, format, NEXT_VERSION]
  const { code, output } = await run('flock', args, { cwd: ROOT })
  if (code !== 0) throw new Error(`the packages cannot be built:\n${output}`)
}

function sourceDigest(): string {
  const files = globSync(SOURCES, { cwd: ROOT, withFileTypes: true }).filter((it) => it.isFile())
  const paths = files.map(({ parentPath, name }) => join(parentPath, name)).sort()
  return hash('sha1', paths.map((path) => path + hash('sha1', readFileSync(path))).join())
}
