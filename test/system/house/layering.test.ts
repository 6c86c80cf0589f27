import { posix } from 'node:path'
import { expect, test } from 'vitest'
import { factsOf, isIoFile, readSources, type SourceFile } from './source.ts'

/**
 * Which folder may import which: `base ← storage ← cluster` and `base ← slice ← services`, which meet in `node ← cli`. A
 * service is loaded from its jar, so `node` imports none; the CLI reads coordinates and versions as the service does.
 * A subfolder with a line of its own is a layer like any other: the rights of its parent are not its own.
 */
const MAY_IMPORT: Readonly<Record<string, readonly string[]>> = {
  base: [],
  storage: ['base'],
  outbound: [],
  'outbound/remotes': ['base', 'outbound', 'slice'],
  'storage/s3-client': ['base', 'outbound'],
  cluster: ['base', 'storage', 'storage/s3-client'],
  slice: ['base'],
  'platform/isolation': ['base'],
  'platform/runner': ['base', 'platform/isolation'],
  'bundle-format': ['base'],
  backup: ['base', 'storage/s3-client'],
  'api-types': ['base', 'slice', 'backup', 'bundle-format'],
  maven: ['base', 'slice', 'bundle-format', 'api-types'],
  'slice/route-table': [],
  routing: ['base', 'slice', 'slice/calls', 'slice/route-table'],
  cache: ['base', 'slice', 'api-types'],
  messaging: ['base', 'slice', 'api-types'],
  files: ['base', 'slice', 'api-types'],
  bootstrap: ['base', 'slice'],
  'platform/blueprint': ['base', 'slice'],
  'slice/calls': ['base', 'slice'],
  'slice/context': ['base', 'slice', 'slice/calls'],
  'platform/launch': [
    'base',
    'slice',
    'slice/calls',
    'slice/context',
    'cache',
    'platform/isolation',
  ],
  platform: [
    'base',
    'api-types',
    'slice',
    'cluster',
    'platform/blueprint',
    'platform/isolation',
    'platform/runner',
    'platform/launch',
    'slice/route-table',
    'slice/calls',
  ],
  node: [
    'base',
    'outbound',
    'outbound/remotes',
    'storage',
    'storage/s3-client',
    'cluster',
    'slice',
    'bootstrap',
    'platform',
    'platform/isolation',
    'slice/route-table',
    'slice/calls',
    'slice/context',
    'bundle-format',
    'backup',
    'api-types',
  ],
  safeguards: ['base', 'slice', 'api-types', 'maven'],
  console: ['base', 'slice', 'api-types', 'safeguards', 'maven'],
  client: ['base', 'outbound', 'slice', 'api-types', 'maven'],
  'build-tools': ['base', 'safeguards', 'slice', 'maven', 'client'],
  configuration: ['base', 'safeguards', 'slice', 'api-types', 'maven', 'client'],
  migration: [
    'base',
    'safeguards',
    'slice',
    'api-types',
    'bundle-format',
    'maven',
    'outbound/remotes',
    'client',
    'build-tools',
    'configuration',
  ],
  mirror: ['base', 'bundle-format', 'maven', 'client', 'build-tools', 'migration'],
  cli: [
    'base',
    'safeguards',
    'outbound',
    'client',
    'build-tools',
    'configuration',
    'migration',
    'mirror',
    'slice',
    'maven',
    'platform/blueprint',
    'node',
    'bundle-format',
    'backup',
    'api-types',
  ],
}

/**
 * The order inside the large folders: which of its folders each may import. Files beside these folders put them together
 * and may import all; only those of `OPEN_FILES` are open to everybody.
 */
const ROOMS: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>> = {
  maven: inOrder([
    'model',
    'store',
    'repositories',
    'policy',
    'write',
    'proxy',
    'read',
    'dependencies',
    'guessing',
    'search',
    'diagnosis',
    'advisories',
    'compare',
    'bundles',
    'lifecycle',
    'stages',
    'admin',
    'http',
    'build-cache',
    'space',
  ]),
  cluster: {
    time: ['rabia', 'membership'],
    rabia: [],
    control: ['rabia'],
    partition: ['rabia'],
    wire: ['rabia', 'partition'],
    rebalance: ['rabia', 'partition', 'wire'],
    membership: ['rabia', 'control', 'partition', 'wire', 'rebalance'],
    keys: ['control', 'wire', 'membership'],
    map: ['partition', 'wire'],
    blob: ['partition', 'wire', 'map'],
    'read-lease': ['rabia', 'control', 'partition', 'wire', 'membership', 'map'],
    verify: ['partition', 'wire', 'map', 'blob'],
  },
  node: {
    access: [],
    audit: [],
    metrics: [],
    config: ['access'],
    joining: ['access', 'config'],
    http: ['access', 'metrics'],
    backup: ['access', 'config'],
    acme: ['config', 'backup'],
    api: ['access', 'audit', 'metrics', 'http', 'backup', 'joining', 'acme'],
    services: ['access', 'config', 'http', 'api', 'acme'],
    ui: ['access', 'metrics', 'http', 'api'],
  },
}

/** Each folder may import those before it. */
function inOrder(folders: readonly string[]): Record<string, readonly string[]> {
  return Object.fromEntries(folders.map((folder, at) => [folder, folders.slice(0, at)]))
}

/** The only parts of `cli` that may import `node`. The client has all others. */
const NODE_COMMANDS = /^src\/cli\/(main\.ts|commands\/(backup|cluster|node|salvage|slice)\/)/

/** Their files are independent of each other, and imported by name. */
const OPEN_FOLDERS = ['base', 'api-types', 'safeguards']

/** A type, and constants. */
const OPEN_FILES = ['src/cluster/feature.ts', 'src/cluster/report.ts']

/** Every instance or console page loads these, and must not pay for the packages behind their index. */
const SMALL_FILES = [
  'src/slice/context-error.ts',
  'src/slice/manifest.ts',
  'src/slice/principal.ts',
  'src/maven/model/coordinates.ts',
]

/** Who uses a package. A package that does I/O or keeps module state stays out of the pure files. */
const PACKAGES: Readonly<Record<string, { in: readonly string[]; doesIo?: true }>> = {
  // What the kit for services shares with the nodes.
  '#pre-shared-key': { in: ['cluster', 'platform', 'node', 'cli'], doesIo: true },
  // What `aether/slice` shares with the host of slices alone.
  '#route-registry': { in: ['platform/launch'], doesIo: true },
  '@aws-sdk/client-s3': { in: ['storage/s3-client'], doesIo: true },
  '@exodus/bytes': { in: ['base'] },
  '@hono/node-server': { in: ['node', 'platform/launch'], doesIo: true },
  '@platformatic/wasm-utils': { in: ['messaging', 'storage'] },
  '@smithy/node-http-handler': { in: ['storage/s3-client'], doesIo: true },
  'ae-cvss-calculator': { in: ['maven'] },
  // The package's own export for authors of slices.
  aether: {
    in: [
      'base',
      'files',
      'platform',
      'slice',
      'slice/calls',
      'slice/context',
      'platform/launch',
      'routing',
      'cache',
      'messaging',
    ],
  },
  busboy: { in: ['base', 'maven', 'files'], doesIo: true },
  commander: { in: ['cli'], doesIo: true },
  'cross-spawn': { in: ['build-tools'], doesIo: true },
  diff: { in: ['console', 'cli'] },
  'dot-properties': { in: ['base'] },
  esbuild: { in: ['cli'], doesIo: true },
  got: { in: ['outbound/remotes', 'node', 'client', 'migration', 'cli'], doesIo: true },
  hashring: { in: ['cluster'] },
  'highlight.js': { in: ['console'] },
  hono: { in: ['node'], doesIo: true },
  'html-encoding-sniffer': { in: ['maven'] },
  jose: { in: ['node'] },
  ldapts: { in: ['node'], doesIo: true },
  level: { in: ['storage'], doesIo: true },
  lowlight: { in: ['console'] },
  'lru-cache': { in: ['base', 'storage'] },
  minisearch: { in: ['console'] },
  stemmer: { in: ['console'] },
  msgpackr: { in: ['storage', 'cluster', 'maven', 'cache'] },
  'openid-client': { in: ['node'], doesIo: true },
  'packageurl-js': { in: ['bundle-format', 'maven'] },
  pino: { in: ['node'], doesIo: true },
  pkijs: { in: ['node'] },
  preact: { in: ['console'] },
  'prom-client': { in: ['node'], doesIo: true },
  sax: { in: ['maven', 'files', 'cli'] },
  semver: { in: ['base', 'slice', 'bootstrap', 'node', 'maven'] },
  'smol-toml': { in: ['base', 'configuration', 'migration', 'cli'] },
  tar: { in: ['maven'], doesIo: true },
  tldts: { in: ['node', 'maven'] },
  uplot: { in: ['console'] },
  'wouter-preact': { in: ['console'] },
  xml2js: { in: ['maven'] },
  yauzl: { in: ['slice', 'platform/launch', 'build-tools', 'mirror', 'cli'], doesIo: true },
  yazl: { in: ['platform/launch', 'cli'], doesIo: true },
  zod: {
    in: [
      'slice/context',
      'slice',
      'maven',
      'bundle-format',
      'routing',
      'cache',
      'messaging',
      'bootstrap',
      'platform/blueprint',
      'backup',
      'node',
      'api-types',
      'client',
      'configuration',
      'migration',
      'cli',
    ],
  },
}

/** Every import in `files` that the two tables above do not allow. */
function layeringViolations(files: readonly SourceFile[]): string[] {
  return files.flatMap((file) =>
    factsOf(file).imports.flatMap(({ specifier, line }) => {
      if (specifier === undefined || specifier.startsWith('node:')) return []
      const refusal = specifier.startsWith('.')
        ? refuseFile(file.path, posix.join(posix.dirname(file.path), specifier))
        : refusePackage(file.path, specifier)
      return refusal === undefined ? [] : [`${file.path}:${line} imports ${specifier}: ${refusal}`]
    }),
  )
}

function layerOf(path: string): string {
  const [, folder = '', subfolder] = path.split('/')
  return `${folder}/${subfolder}` in MAY_IMPORT ? `${folder}/${subfolder}` : folder
}

function refuseFile(from: string, to: string): string | undefined {
  const fromFolder = layerOf(from)
  const toFolder = layerOf(to)
  const allowed = MAY_IMPORT[fromFolder]
  if (allowed === undefined) return `src/${fromFolder} is not in the table of folders`
  if (!to.startsWith('src/')) return 'it is outside src'
  if (fromFolder !== toFolder && !allowed.includes(toFolder)) {
    return `${fromFolder} may import only ${allowed.join(', ') || 'nothing'}`
  }
  if (fromFolder === 'cli' && toFolder === 'node' && !NODE_COMMANDS.test(from)) {
    return 'it is part of the client'
  }
  const room = fromFolder === toFolder ? refuseRoom(from, to) : undefined
  if (room !== undefined) return room
  // Inside `cluster` a file sees its own folder and those around it; elsewhere its whole top folder.
  const isWithin =
    fromFolder === toFolder &&
    (fromFolder !== 'cluster' || posix.dirname(from).startsWith(posix.dirname(to)))
  const isOpen = isWithin || OPEN_FOLDERS.includes(toFolder) || posix.basename(to) === 'index.ts'
  // An index has only pure code, or every pure file that imports it would reach I/O; I/O files meet by name.
  if (isOpen || SMALL_FILES.includes(to) || (isIoFile(from) && isIoFile(to))) return undefined
  return 'across folders import index.ts only'
}

function refuseRoom(from: string, to: string): string | undefined {
  const [, folder = '', room = ''] = posix.dirname(from).split('/')
  const [, toFolder, toRoom] = posix.dirname(to).split('/')
  const rooms = ROOMS[folder]
  if (rooms === undefined || folder !== toFolder || room === '' || room === toRoom) return undefined
  const allowed = rooms[room]
  if (allowed === undefined) return `src/${folder}/${room} is not in the table of rooms`
  if (toRoom === undefined ? OPEN_FILES.includes(to) : allowed.includes(toRoom)) return undefined
  return `${folder}/${room} may import only ${allowed.join(', ') || 'nothing'} of ${folder}`
}

function refusePackage(from: string, specifier: string): string | undefined {
  const name = specifier
    .split('/')
    .slice(0, specifier.startsWith('@') ? 2 : 1)
    .join('/')
  const rule = PACKAGES[name]
  const folder = layerOf(from)
  if (rule === undefined) return 'it is not in the table of packages'
  if (!rule.in.includes(folder)) return `only ${rule.in.join(', ')} may use it`
  if (rule.doesIo && !isIoFile(from))
    return 'it does I/O, and the name of this file does not say so'
  return undefined
}

test('the source keeps to the import table', () => {
  const files = readSources('src')
  expect(files.length).toBeGreaterThan(5)
  expect(layeringViolations(files)).toEqual([])
})

test.each([
  ['src/base/a.ts', '../storage/index.ts', 'base may import only nothing'],
  ['src/storage/a.ts', '../cluster/index.ts', 'storage may import only base'],
  ['src/cluster/membership/a.ts', '../../slice/index.ts', 'cluster may import only base, storage'],
  ['src/slice/a.ts', '../storage/index.ts', 'slice may import only base'],
  ['src/maven/a.ts', '../cluster/index.ts', 'maven may import only base, slice, bundle-format'],
  ['src/maven/a.ts', '../cache/index.ts', 'maven may import only base, slice, bundle-format'],
  ['src/node/a.ts', '../maven/index.ts', 'node may import only'],
  ['src/node/a.ts', '../cli/index.ts', 'node may import only'],
  ['src/cli/a.ts', '../storage/index.ts', 'cli may import only'],
  ['src/cli/session/a.ts', '../../node/index.ts', 'it is part of the client'],
  ['src/client/a.ts', '../node/index.ts', 'client may import only'],
  ['src/cli/a.ts', '../maven/version.ts', 'across folders import index.ts only'],
  ['src/cluster/a.ts', '../storage/level.disk.ts', 'across folders import index.ts only'],
  ['src/cluster/control/a.ts', '../rabia/slot.ts', 'across folders import index.ts only'],
  ['src/cluster/a.ts', './rabia/slot.ts', 'across folders import index.ts only'],
  ['src/cluster/map/a.ts', '../blob/index.ts', 'may import only partition, wire of cluster'],
  ['src/cluster/map/replica/a.ts', '../../rabia/index.ts', 'may import only partition, wire'],
  ['src/cluster/rabia/a.ts', '../cluster.driver.ts', 'may import only nothing of cluster'],
  ['src/cluster/misc/a.ts', '../rabia/index.ts', 'not in the table of rooms'],
  ['src/maven/store/a.ts', '../proxy/index.ts', 'may import only model of maven'],
  ['src/node/http/a.ts', '../api/api.ts', 'may import only access, metrics of node'],
  ['src/platform/runner/a.ts', '../index.ts', 'platform/runner may import only base'],
  ['src/slice/a.ts', './calls/index.ts', 'slice may import only base'],
  ['src/node/a.ts', '../platform/runner/index.ts', 'node may import only'],
  ['src/misc/a.ts', '../base/result.ts', 'not in the table of folders'],
  ['src/node/a.ts', '../../test/fixture.ts', 'outside src'],
  ['src/maven/a.ts', 'level', 'only storage may use it'],
  ['src/storage/a.ts', 'level', 'does I/O'],
  ['src/maven/http.ts', 'hono/tiny', 'only node may use it'],
  ['src/node/a.ts', 'left-pad', 'not in the table of packages'],
])('refuses %s importing %s', (path, specifier, reason) => {
  const planted = [
    `import { a } from '${specifier}'`,
    `import type { A } from '${specifier}'`,
    `export { a } from '${specifier}'`,
    `export * from '${specifier}'`,
    `import '${specifier}'`,
    `const a = await import('${specifier}')`,
    `type A = import('${specifier}').A`,
  ]
  for (const text of planted) {
    expect(layeringViolations([{ path, text }]), text).toEqual([expect.stringContaining(reason)])
  }
})

test.each([
  ['src/base/port.ts', './result.ts'],
  ['src/cluster/membership/a.ts', '../../base/result.ts'],
  ['src/cluster/membership/a.ts', '../report.ts'],
  ['src/cluster/membership/a.ts', '../rabia/index.ts'],
  ['src/node/a.ts', '../storage/level.disk.ts'],
  ['src/cli/a.ts', '../maven/index.ts'],
  ['src/storage/level.disk.ts', 'level'],
  ['src/node/a.ts', '@hono/node-server/conninfo'],
])('accepts %s importing %s', (path, specifier) => {
  expect(layeringViolations([{ path, text: `import { a } from '${specifier}'` }])).toEqual([])
})

test('import text in comments and strings is not an import', () => {
  const text = "// import 'level'\nexport const a = \"import 'level'\" + /import 'level'/.source\n"
  expect(layeringViolations([{ path: 'src/base/a.ts', text }])).toEqual([])
})
