import * as fc from 'fast-check'
import { utf8 } from '../../src/base/bytes.ts'
import type { NodeId, RequestId } from '../../src/base/ids.ts'
import { Jobs } from '../../src/base/jobs.ts'
import type { BlobStore } from '../../src/base/port.ts'
import { ok } from '../../src/base/result.ts'
import { sleep } from '../../src/base/system-clock.driver.ts'
import { createBlobStore } from '../../src/cluster/blob/blob-store.driver.ts'
import { openReplicatedMap } from '../../src/cluster/map/map.driver.ts'
import { createCore } from '../../src/maven/core.ts'
import type { Coordinates } from '../../src/maven/model/coordinates.ts'
import type { Metadata } from '../../src/maven/model/metadata/metadata.ts'
import { decompress } from '../../src/maven/proxy/decompress.driver.ts'
import type { HostedRepository } from '../../src/maven/repositories/repository.ts'
import type { Precondition } from '../../src/maven/store/precondition.ts'
import { POLL_MS } from '../../src/maven/write/deploy/replacement-wait.ts'
import { clientActor } from '../../src/maven/write/entry-points.ts'
import { newRemovalCause } from '../../src/maven/write/removal.ts'
import { createPrincipal } from '../../src/slice/index.ts'
import { BlobCache } from '../../src/storage/index.ts'
import { hostReplicated } from '../cluster/control/replicated-host.ts'
import { openTwinStorage } from '../cluster/fixture.ts'
import { DiskTwin } from '../support/twin/disk.ts'

/** May deploy everywhere. */
export const DEPLOYER = createPrincipal({
  name: 'someone',
  isAnonymous: false,
  permissions: [{ action: 'deploy' }],
})

/** A node with an empty disk that runs nothing, and was never restored. */
const IDLE_HOST = {
  heapBytes: Number.MAX_SAFE_INTEGER,
  freeSpace: async () => ({ freeBytes: 2 ** 40, totalBytes: 2 ** 40 }),
  reclaim: { isAllowed: async () => true, freesDisk: async () => true },
  artifactsInUse: async () => ok([]),
  runningJars: async () => ok([]),
  runningBuilds: async () => ok([]),
  restoreState: async () => ok(undefined),
  localRestoreState: () => undefined,
  generation: () => undefined,
  isBackupRunning: async () => false,
}

export function deployerNamed(name: string) {
  return { ...clientActor('deploy', DEPLOYER, '127.0.0.1'), name }
}

/** A blob store as a node has it on a disk in memory, with a cache in which nothing has room. */
export async function openBlobs(): Promise<{ store: BlobStore; close(): Promise<void> }> {
  const { blobs, close } = await openPlatform()
  return { store: blobs, close }
}

/**
 * What uploads and readers of one repository named `repository.name` work on, as the service puts them together. Nothing has room in
 * the cache unless it is given some.
 */
export async function openRepository(
  versions: HostedRepository['versions'],
  cacheBytes?: number,
  settings: Partial<HostedRepository> = {},
) {
  const { map, blobs, disk, close } = await openPlatform(cacheBytes)
  let count = 0
  const newRequestId = () => `request-${++count}` as RequestId
  let passedMs = 0
  const clock = { nowMs: () => Date.UTC(2024, 0, 2, 3, 4, 5 + count) + passedMs }
  const events = []
  const audit = {
    record: async (it) => void events.push(it),
    enqueue: (it) => events.push(it),
    confirm: async () => 'stored',
  }
  const repository: HostedRepository = {
    type: 'hosted',
    name: 'r',
    versions,
    adminOnly: false,
    ...settings,
  }
  const consensus = hostReplicated(1)
  /** Another node, or this one after a restart. Its jobs run only when a test calls them. */
  const startCore = ({
    configuration = {},
    runtime = {},
    hosting = {},
    cluster = {},
    ...context
  } = {}) =>
    createCore(
      {
        map,
        blobs,
        clock,
        newRequestId,
        audit,
        control: consensus.tenant,
        log: { info() {}, warn() {}, error() {} },
        metrics: { counter: () => () => {}, gauge() {} },
        hosting: { ...IDLE_HOST, ...hosting },
        cluster: {
          announceLocations: async () => {},
          withdraw: async () => ok(undefined),
          ...cluster,
        },
        rightsOn: async () => ok([]),
        configuration: {
          repositories: { r: repository },
          uploadBytesMax: 1_000_000_000,
          privateGroups: [],
          ...configuration,
        },
        ...context,
      },
      {
        monotonic: clock,
        jobs: new Jobs({ clock: { nowMs: () => 0, after: () => ({ cancel() {} }) } }),
        // A replacement waits for its version to be quiet, which need not take real time.
        sleep: async (ms) => (ms === POLL_MS ? undefined : sleep(ms)),
        decompress,
        ...runtime,
      },
    )
  const parts = startCore()
  const { store, remover, deployer } = parts
  const removeBy = (entryPoint) => (path: string, precondition?: Precondition) => {
    const cause = newRemovalCause(store, { entryPoint, name: 'someone' })
    return remover.remove(repository, path, { cause, precondition })
  }
  /** Moves a file or a directory to the trash. */
  const remove = removeBy('delete')
  const purge = removeBy('purge')
  /** What became of an upload: its outcome, or the kind of its refusal. */
  const put = async (
    path: string,
    body: string | AsyncIterable<Uint8Array>,
    precondition?: Precondition,
    publisher = 'someone',
  ) => {
    const size = typeof body === 'string' ? utf8(body).length : undefined
    const request = {
      repository,
      path,
      sizeBytes: size,
      actor: deployerNamed(publisher),
      precondition,
    }
    const upload = await deployer.begin(request)
    if (!upload.ok) return upload.error.kind
    const stored = await upload.value.receive(typeof body === 'string' ? once(body) : body)
    return stored.ok ? stored.value.outcome : stored.error.kind
  }
  /** A client's metadata says that this version of `com.acme:app` is complete. */
  const nameVersion = (version: string) => {
    const versions = `<versions><version>${version}</version></versions>`
    const metadata = `<metadata><versioning>${versions}</versioning></metadata>`
    return put('com/acme/app/maven-metadata.xml', metadata)
  }
  const pass = (minutes: number) => {
    passedMs += minutes * 60_000
  }
  return {
    repository,
    ...parts,
    startCore,
    disk,
    events,
    purge,
    put,
    remove,
    nameVersion,
    pass,
    close: () => consensus.close().then(close),
  }
}

async function* once(body: string): AsyncGenerator<Uint8Array> {
  yield utf8(body)
}

async function openPlatform(cacheBytes = 1) {
  const disk = new DiskTwin()
  const storage = await openTwinStorage(disk)
  const map = await openReplicatedMap({ ...storage, self: 'node-1' as NodeId })
  const cache = new BlobCache(cacheBytes)
  const blobs = createBlobStore({ manifests: map.space('blobs'), chunks: storage.chunks, cache })
  return {
    map,
    blobs,
    disk,
    async close() {
      await map.close()
      await storage.close()
    },
  }
}

const name = fc.string({
  unit: fc.constantFrom(...'abzAZ019_-'),
  minLength: 1,
  maxLength: 6,
})

/** Versions that begin with a number, as nearly all do: releases, and snapshots of both spellings. */
export const anyVersion: fc.Arbitrary<string> = fc
  .tuple(
    fc.array(fc.nat(12), { minLength: 1, maxLength: 3 }).map((numbers) => numbers.join('.')),
    fc.constantFrom('', '-rc1', '-2', '-64', '.Final', '-beta.3', '+b7'),
    fc.constantFrom('', '', '-SNAPSHOT', '-20240102.030405-6', '-20231231.235959-12'),
  )
  .map((parts) => parts.join(''))

/** Coordinates whose extension a path tells apart from their classifier. */
export const anyCoordinates: fc.Arbitrary<Coordinates> = fc
  .record({
    groupId: fc.array(name, { minLength: 1, maxLength: 3 }).map((names) => names.join('.')),
    artifactId: fc.array(name, { minLength: 1, maxLength: 2 }).map((names) => names.join('.')),
    version: anyVersion,
    classifier: fc.option(
      fc.constantFrom('sources', 'jdk8', '2b', 'linux-x86_64', 'some.strange.one', '20240102'),
      { nil: undefined },
    ),
    extension: fc.constantFrom(
      'jar',
      'pom',
      'module',
      'tar.gz',
      'jar.asc',
      'pom.sigstore.json',
      '7z',
    ),
  })
  .map(({ classifier, ...rest }) => (classifier === undefined ? rest : { ...rest, classifier }))

const time = fc.integer({ min: 20_200_101_000_000, max: 20_200_101_000_009 }).map(String)
const build = fc.record({
  timestamp: fc.constantFrom('20240102.030405', '20240102.030406', '20231231.235959'),
  buildNumber: fc.nat(12),
})
const prose = fc.constantFrom('x', 'A & B', '<b>', ']]>', '"\'', 'é\u{1f600}', 'a  b')

/** Any form of metadata that a file can have; not always one that this server would write. */
export const anyMetadata: fc.Arbitrary<Metadata> = fc.record(
  {
    groupId: fc.constantFrom('com.acme', 'org.acme'),
    artifactId: fc.constantFrom('app', 'lib'),
    version: fc.constantFrom('1.0-SNAPSHOT', '2.0-SNAPSHOT'),
    latest: anyVersion,
    release: anyVersion,
    versions: fc.array(anyVersion, { maxLength: 4 }),
    snapshot: build,
    snapshotVersions: fc.array(
      fc.record(
        {
          classifier: fc.constantFrom('sources', 'b'),
          extension: fc.constantFrom('jar', 'pom'),
          value: anyVersion,
          updated: fc.oneof(time, fc.constant('')),
        },
        { requiredKeys: ['extension', 'value', 'updated'] },
      ),
      { maxLength: 4 },
    ),
    lastUpdated: time,
    plugins: fc.array(
      fc.record(
        { name: prose, prefix: prose, artifactId: fc.constantFrom('p', 'q', 'r') },
        { requiredKeys: ['prefix', 'artifactId'] },
      ),
      { maxLength: 3 },
    ),
  },
  { requiredKeys: ['versions', 'snapshotVersions', 'plugins'] },
)
