/** Identifies the system libraries that the container image copies from the build machine. */
import { spawnSync } from 'node:child_process'
import { hash } from 'node:crypto'
import { readFileSync, realpathSync } from 'node:fs'
import { parseEnv } from 'node:util'
import { PackageURL } from 'packageurl-js'

export type SystemLibraries = {
  /** SBOM components: the distribution, its packages, and each library file with its checksum. */
  readonly components: readonly object[]
  /** Contents of the package records that image scanners read, by their path in the image. */
  readonly records: ReadonlyMap<string, string>
}

export function describeSystemLibraries(paths: readonly string[]): SystemLibraries {
  const osRelease = readFileSync('/etc/os-release', 'utf8')
  const { ID: distribution = 'linux', VERSION_ID: release = 'unknown' } = parseEnv(osRelease)
  const records = new Map([['etc/os-release', osRelease]])
  const components: object[] = [{ type: 'operating-system', name: distribution, version: release }]
  for (const owner of new Set(paths.flatMap(findOwner))) {
    const status = queryDpkg('--status', owner)
    const field = (key: string) => new RegExp(`^${key}: (\\S+)`, 'm').exec(status)?.[1] ?? ''
    const name = field('Package')
    const version = field('Version')
    const purl = new PackageURL('deb', distribution, name, version, {
      arch: field('Architecture'),
      distro: `${distribution}-${release}`,
      upstream: field('Source') || name,
    })
    components.push({ type: 'library', name, version, purl: purl.toString() })
    records.set(`var/lib/dpkg/status.d/${name}`, status)
  }
  for (const path of paths) {
    const hashes = [{ alg: 'SHA-256', content: hash('sha256', readFileSync(path)) }]
    components.push({ type: 'file', name: path, hashes })
  }
  return { components, records }
}

/**
 * Returns the Debian package that owns a file, if any. Searches below both `/lib` and `/usr/lib`,
 * because dpkg records only one of the two paths.
 */
function findOwner(path: string): string[] {
  const real = realpathSync(path)
  const owner = /^(\S+): \//m.exec(queryDpkg('--search', real, real.replace(/^\/usr/, '')))?.[1]
  if (owner !== undefined) return [owner]
  process.stderr.write(`image: no Debian package owns ${path}; the SBOM has only its checksum\n`)
  return []
}

function queryDpkg(...args: readonly string[]): string {
  return spawnSync('dpkg-query', args, { encoding: 'utf8' }).stdout ?? ''
}
