import { execFileSync } from 'node:child_process'
import { mkdirSync, readFileSync } from 'node:fs'
import { join } from 'node:path'
import { fileURLToPath } from 'node:url'
import { parsePackOutput, UNBUNDLED } from '../src/cli/own-package.ts'

/** Root directory of the checkout. */
export const ROOT = fileURLToPath(new URL('..', import.meta.url))

/** A package entry in the lockfile. */
export type LockedPackage = {
  readonly version: string
  readonly integrity?: string
  /** Supported operating systems. Absent if the package runs on all of them. */
  readonly os?: string | readonly string[]
  readonly cpu?: string | readonly string[]
  readonly dependencies?: object
  readonly optionalDependencies?: object
}

type Lockfile = {
  readonly version: string
  readonly packages: Readonly<Record<string, LockedPackage>>
}

const lockfile = JSON.parse(readFileSync(join(ROOT, 'package-lock.json'), 'utf8')) as Lockfile

export const VERSION = lockfile.version

/** Matches package files that are never loaded at runtime. */
export const UNUSED_FILE = /\.(d\.[cm]?ts|map|md)$|^node_modules\/classic-level\/deps\//

/**
 * Returns the packages that are not bundled, with their transitive dependencies, keyed by their
 * path in `node_modules`.
 */
export function neededPackages(
  without: readonly string[] = [],
): ReadonlyMap<string, LockedPackage> {
  const found = new Map<string, LockedPackage>()
  for (const name of UNBUNDLED) if (!without.includes(name)) addWithDependencies(name, '', found)
  return found
}

/** Downloads a package with npm into `to`, verifies its digest, and returns its directory. */
export function downloadPackage(name: string, locked: LockedPackage, to: string): string {
  const flags = ['--json', '--prefer-offline', '--pack-destination', to]
  const args = ['pack', `${name}@${locked.version}`, ...flags]
  const output = execFileSync('npm', args, { encoding: 'utf8', maxBuffer: PACK_OUTPUT_BYTES_MAX })
  const packed = parsePackOutput(output)
  if (packed.integrity !== locked.integrity) {
    throw new Error(`${name} does not have the digest that this checkout has pinned`)
  }
  const directory = join(to, `fetched-${name.replace('/', '-')}`)
  mkdirSync(directory)
  execFileSync('tar', ['-xzf', join(to, packed.filename), '-C', directory])
  return join(directory, 'package')
}

/** `npm pack` lists every file of Node's headers. */
const PACK_OUTPUT_BYTES_MAX = 2 ** 24

/**
 * Adds the package `name` and its transitive dependencies to `found`. The name is resolved in the
 * lockfile as Node would resolve it from the package at `from`.
 */
function addWithDependencies(name: string, from: string, found: Map<string, LockedPackage>): void {
  const path = join(from, 'node_modules', name)
  const locked = lockfile.packages[path]
  if (locked === undefined) {
    if (from === '') return
    const enclosingPackage = from.replace(/\/?node_modules\/(@[^/]+\/)?[^/]+$/, '')
    addWithDependencies(name, enclosingPackage, found)
    return
  }
  if (found.has(path)) return
  found.set(path, locked)
  const { dependencies, optionalDependencies } = locked
  for (const next of Object.keys({ ...dependencies, ...optionalDependencies })) {
    addWithDependencies(next, path, found)
  }
}
