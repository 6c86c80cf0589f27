/** Describes the program in CycloneDX, because scanners cannot see the packages in a bundle. */
import { existsSync, readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { join } from 'node:path'
import { PackageURL } from 'packageurl-js'
import { cycloneDxSerialNumber } from '../src/base/cyclonedx.ts'
import { UNBUNDLED } from '../src/cli/own-package.ts'

export const SBOM = { directory: 'dist/sbom', name: 'aether.cdx.json' }

type Manifest = {
  readonly name: string
  readonly version: string
  readonly license?: unknown
  readonly dependencies?: Readonly<Record<string, string>>
  readonly optionalDependencies?: Readonly<Record<string, string>>
}

/**
 * The C++ libraries that are compiled into `classic-level`. Its Snappy copy declares version 1.1.4,
 * but has the source of 1.1.7.
 */
const LEVEL_BINDING = { version: '3.0.0', libraries: { leveldb: '1.20', snappy: '1.1.7' } }

/**
 * Returns an SBOM that lists all packages, and the libraries inside the LevelDB binding. It has no
 * timestamp, so that builds are reproducible.
 */
export function describeProgram(root: string, bundledDirectories: Iterable<string>): object {
  const ownManifest = readManifest(root)
  const manifests = [
    ...Array.from(bundledDirectories, readManifest),
    ...UNBUNDLED.flatMap((name) =>
      withDependencies(name, ownManifest.dependencies?.[name] ?? '', root),
    ),
  ]
  const libraries = new Map(manifests.map(describePackage).map((each) => [each.purl, each]))
  // Aether gets no npm package URL, because an unrelated package has its name in the registry.
  const component = { ...describePackage(ownManifest), type: 'application', purl: undefined }
  const packages = [...libraries.keys()].sort().map((purl) => libraries.get(purl))
  const components = [...packages, ...describeLevelLibraries(manifests)]
  return {
    bomFormat: 'CycloneDX',
    specVersion: '1.6',
    serialNumber: cycloneDxSerialNumber([component, components]),
    version: 1,
    metadata: { component },
    components,
  }
}

export type Sbom = {
  readonly serialNumber: string
  readonly components: readonly { readonly name: string }[]
}

/** Reads the SBOM of the program that was built in `root`. */
export function readSbom(root: string): Sbom {
  return JSON.parse(readFileSync(join(root, SBOM.directory, SBOM.name), 'utf8'))
}

/** Returns the SBOM of an installation that contains more than the program. */
export function withComponents(sbom: Sbom, added: readonly object[]): object {
  const components = [...added, ...sbom.components]
  const serialNumber = cycloneDxSerialNumber([sbom.serialNumber, components])
  return { ...sbom, serialNumber, components }
}

export function describeNode(version: string): object {
  return {
    type: 'platform',
    name: 'node',
    version,
    licenses: [{ expression: 'MIT' }],
    purl: `pkg:generic/node@${version}`,
    cpe: `cpe:2.3:a:nodejs:node.js:${version}:*:*:*:*:*:*:*`,
  }
}

function describeLevelLibraries(manifests: readonly Manifest[]): object[] {
  const binding = manifests.find(({ name }) => name === 'classic-level')
  if (binding?.version !== LEVEL_BINDING.version) {
    throw new Error(
      `classic-level is ${binding?.version}: update LEVEL_BINDING, and check src/storage/level.disk.ts against its source`,
    )
  }
  return Object.entries(LEVEL_BINDING.libraries).map(([name, version]) => ({
    type: 'library',
    name,
    version,
    description: `Compiled into classic-level ${binding.version}`,
    licenses: [{ expression: 'BSD-3-Clause' }],
    purl: `pkg:github/google/${name}@${name === 'leveldb' ? 'v' : ''}${version}`,
    cpe: `cpe:2.3:a:google:${name}:${version}:*:*:*:*:*:*:*`,
  }))
}

/**
 * Returns the manifests of a package and its transitive dependencies. This includes the native
 * packages of other platforms, which are pinned but not installed here.
 */
function withDependencies(name: string, version: string, dependent: string): Manifest[] {
  const folders = createRequire(join(dependent, 'package.json')).resolve.paths(`${name}/`) ?? []
  const directory = folders.map((folder) => join(folder, name)).find(existsSync)
  if (directory === undefined) return [{ name, version }]
  const manifest = readManifest(directory)
  const needed = Object.entries({ ...manifest.dependencies, ...manifest.optionalDependencies })
  return [manifest, ...needed.flatMap(([next, range]) => withDependencies(next, range, directory))]
}

function describePackage({ name, version, license }: Manifest) {
  const scope = /^(@[^/]+)\//.exec(name)?.[1]
  const unscoped = name.replace(/^@[^/]+\//, '')
  return {
    type: 'library',
    name,
    version,
    licenses: typeof license === 'string' ? [{ expression: license }] : undefined,
    purl: new PackageURL('npm', scope, unscoped, version).toString(),
  }
}

function readManifest(directory: string): Manifest {
  return JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'))
}
