import { hex } from '../base/bytes.ts'
import type { MonotonicClock } from '../base/clock.ts'
import { bytesToFree } from '../base/disk-shortage.ts'
import { sha256 } from '../base/hash.ts'
import type { Jobs } from '../base/jobs.ts'
import type { Pace } from '../base/pace.ts'
import type { ArtifactLocations, InlineContext } from '../slice/index.ts'
import { AdvisoryPolicy } from './advisories/osv/advisory-policy.ts'
import { AdvisoryStore } from './advisories/osv/advisory-store.ts'
import { sharedResults } from './dependencies/shared-results.ts'
import { PomGuesser } from './guessing/pom-guesser.ts'
import type { ArtifactPath } from './model/layout.ts'
import { BlockStore } from './policy/blocks/block-store.ts'
import { Blocks } from './policy/blocks/blocks.ts'
import { ClaimStore } from './policy/claims/claim-store.ts'
import { Claims } from './policy/claims/claims.ts'
import { DownloadPolicy } from './policy/download-policy.ts'
import { MinimumAge } from './policy/minimum-age.ts'
import { CountGaps } from './policy/usage/count-gaps.ts'
import { DownloadCounter } from './policy/usage/download-counter.ts'
import { DownloadStore } from './policy/usage/download-store.ts'
import { FirstDownloads } from './policy/usage/first-downloads.ts'
import { RecentFiles } from './policy/usage/recent-files.ts'
import { ArtifactSources } from './proxy/artifact-sources.ts'
import { CacheImport } from './proxy/cache-import.ts'
import { ClaimCheck } from './proxy/claim-check.ts'
import type { Decompress } from './proxy/content-encoding.ts'
import { Ownership } from './proxy/ownership.ts'
import { Proxies } from './proxy/proxies.ts'
import { ProxyStorage } from './proxy/proxy-storage.ts'
import { Reader } from './read/reader.ts'
import { Quotas } from './repositories/quotas.ts'
import { type ProxyRepository, Repositories } from './repositories/repository.ts'
import type { ArtifactSettings } from './repositories/settings.ts'
import { StageStore } from './repositories/stage-store.ts'
import { FactSource } from './store/facts.ts'
import { divideHeap } from './store/heap-budget.ts'
import { LocationIndex } from './store/location-index.ts'
import { ArtifactStore } from './store/store.ts'
import { Tree } from './store/tree.ts'
import { Withdrawals } from './store/withdrawals.ts'
import { Accounting } from './write/accounting.ts'
import { Admission } from './write/admission.ts'
import { BundledLibrary } from './write/deploy/bundled-library.ts'
import { Deployer } from './write/deploy/deployer.ts'
import { Journal } from './write/journal.ts'
import { Outbox } from './write/outbox.ts'
import { Removal } from './write/removal.ts'
import { Reservations } from './write/reservations.ts'
import { Remover } from './write/trash/remover.ts'
import { Trash } from './write/trash/trash.ts'

/** Process facilities that the repository needs in addition to its context. */
export type Runtime = {
  readonly jobs: Jobs
  readonly monotonic: Pick<MonotonicClock, 'nowMs'>
  readonly sleep: (ms: number) => Promise<void>
  readonly decompress: Decompress
  readonly pace: Pace
}

/**
 * All core components. Each feature receives the whole object, and declares the components that it
 * uses.
 */
export type Core = ReturnType<typeof createCore>

/** Creates the stores, the download policy, admission and removal, and the reader. */
export function createCore(context: InlineContext, runtime: Runtime) {
  divideHeap(context.hosting.heapBytes)
  sharedResults.open({ digestOf: (bytes) => hex(sha256(bytes)), sleep: runtime.sleep })
  const stores = createStores(context, runtime)
  // The policy needs the date of a POM, which the proxies may have to fetch.
  const rules = createPolicy(stores, {
    fetch: (proxy, layout) => reads.proxies.fetchForAge(proxy, layout),
    isPaused: (proxy) => reads.proxies.isRateLimited(proxy),
  })
  const writes = createWrites(stores, rules)
  const reads: Reads = createReads(stores, rules, writes)
  return { ...stores, ...rules, ...writes, ...reads }
}

type Stores = ReturnType<typeof createStores>
type Rules = ReturnType<typeof createPolicy>
type Writes = ReturnType<typeof createWrites>
type Reads = ReturnType<typeof createReads>

function createStores(context: InlineContext, runtime: Runtime) {
  const { control, map, blobs, log, metrics, hosting, remotes, audit } = context
  const { repositories, offline, uploadBytesMax, privateGroups } =
    context.configuration as ArtifactSettings
  const store = new ArtifactStore(context)
  const announce = async (locations: ArtifactLocations) =>
    context.cluster.announceLocations(locations)
  return {
    jobs: runtime.jobs,
    monotonic: runtime.monotonic,
    sleep: runtime.sleep,
    decompress: runtime.decompress,
    pace: runtime.pace,
    context,
    control,
    map,
    blobs,
    log,
    metrics,
    hosting,
    remotes,
    audit,
    uploadBytesMax,
    privateGroups,
    serverId: context.newRequestId(),
    newRequestId: () => context.newRequestId(),
    repositories: new Repositories(repositories, offline),
    store,
    recentFiles: new RecentFiles({
      store,
      monotonic: runtime.monotonic,
      // A node of the previous release lacks this, and supports no take-back.
      membershipEpoch: () => context.cluster.membershipEpoch?.(),
    }),
    withdrawals: new Withdrawals(context.cluster),
    tree: new Tree(store),
    stageStore: new StageStore(store),
    facts: new FactSource(store),
    locations: new LocationIndex({ store, map, hosting, announce }),
  }
}

/** What the policy needs from the proxies, which depend on it in turn. */
type Upstreams = {
  readonly fetch: (proxy: ProxyRepository, layout: ArtifactPath) => Promise<ProxyRepository>
  readonly isPaused: (proxy: ProxyRepository) => boolean
}

function createPolicy(stores: Stores, { fetch, isPaused }: Upstreams) {
  const { store, tree, map, control, repositories, privateGroups } = stores
  const { jobs, newRequestId, sleep } = stores
  const blocks = new Blocks()
  const blockStore = new BlockStore({ control, blocks, newRequestId, sleep })
  const advisories = new AdvisoryStore(stores)
  const downloads = new DownloadStore(store, map)
  const gaps = new CountGaps({ control, newRequestId, nowMs: () => store.nowMs() })
  const counter = new DownloadCounter(downloads, store, gaps)
  const firstDownloads = new FirstDownloads({ store, tree }, jobs)
  const claimStore = new ClaimStore(stores)
  const onPending = (name: string) => claimCheck.enqueue(name)
  const claims = new Claims({ ...stores, claimStore, onPending })
  const claimCheck: ClaimCheck = new ClaimCheck({ ...stores, claims, claimStore, isPaused })
  const awaitAnswers = (name: string) => claimCheck.awaitAnswers(name)
  return {
    claimStore,
    claims,
    claimCheck,
    blocks,
    blockStore,
    advisories,
    downloads,
    gaps,
    counter,
    firstDownloads,
    flushDownloads: () => counter.flush(),
    ownership: new Ownership({ ...stores, claims, claimStore, awaitAnswers }),
    policy: new DownloadPolicy({
      privateGroups,
      repositories,
      blocks,
      counter,
      firstDownloads,
      recentFiles: stores.recentFiles,
      advisoryRule: new AdvisoryPolicy(repositories, advisories),
      minimumAge: new MinimumAge({ store, fetch }),
    }),
  }
}

function createWrites(stores: Stores, { claims, policy, counter }: Rules) {
  const { store, tree, facts, locations, repositories, uploadBytesMax } = stores
  const { hosting, audit, jobs, sleep, withdrawals, recentFiles } = stores
  const quotas = new Quotas(stores)
  // The callback breaks a dependency cycle: `storage` needs `removal`, which needs `accounting`.
  const accounting = new Accounting(quotas, (proxy, change) => storage.add(proxy, change))
  const outbox = new Outbox(stores)
  const isShortOfSpace = async () => bytesToFree(await hosting.freeSpace()) > 0
  const journal = new Journal(store)
  const reservations = new Reservations(store, journal)
  const admission = new Admission({
    store,
    repositories,
    tree,
    claims,
    locations,
    policy,
    counter,
    accounting,
    outbox,
    reservations,
    withdrawals,
  })
  const removal = new Removal({
    store,
    repositories,
    tree,
    hosting,
    claims,
    audit,
    accounting,
    outbox,
    reservations,
    isShortOfSpace,
  })
  const remover = new Remover({ store, tree, facts, removal, reservations, withdrawals })
  const storage: ProxyStorage = new ProxyStorage({
    store,
    tree,
    repositories,
    audit,
    jobs,
    removal,
  })
  return {
    quotas,
    outbox,
    journal,
    reservations,
    admission,
    removal,
    remover,
    storage,
    trash: new Trash({ store, tree, repositories, hosting, admission }),
    deployer: new Deployer({ store, tree, facts, uploadBytesMax, admission, recentFiles, sleep }),
    cacheImport: new CacheImport({ store, repositories, policy, uploadBytesMax, admission }),
  }
}

function createReads(
  stores: Stores,
  { ownership, policy }: Rules,
  { admission, storage, deployer }: Writes,
) {
  const { store, tree, facts, locations, repositories, audit } = stores
  const count = stores.metrics.counter(
    'aether_remote_requests_total',
    'Upstream requests made by proxy repositories, by outcome.',
    ['repository', 'outcome'],
  )
  const proxies = new Proxies({
    store,
    tree,
    facts,
    repositories,
    ownership,
    policy,
    admission,
    storage,
    count,
    remotes: stores.remotes,
    uploadBytesMax: stores.uploadBytesMax,
    serverId: stores.serverId,
    decompress: stores.decompress,
    sleep: stores.sleep,
    log: stores.log,
  })
  const library = stores.context.javaLibrary
  const bundled = library && new BundledLibrary({ store, repositories, deployer, audit, library })
  return {
    proxies,
    guesser: new PomGuesser({ ...stores, policy, ownership, copies: proxies.copies }),
    sources: new ArtifactSources({ store, tree, facts, repositories, ownership, policy }),
    reader: new Reader({ store, tree, facts, locations, policy, proxies, bundled }),
  }
}
