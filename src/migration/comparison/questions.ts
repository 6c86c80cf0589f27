/**
 * Chooses the requests with which the two servers are compared. Does no I/O.
 *
 * A group on the source server forwards requests to its upstreams. To avoid leaking internal names,
 * a group is queried only for names that one of its proxies has. Other names are requested directly
 * from its hosted members.
 */
import { METADATA_FILE, parseLayout } from '../../maven/index.ts'
import { type Endpoint, holdsArtifact, type Store } from '../endpoints.ts'
import { sampleOf } from '../inventory.ts'

/**
 * Sample size for metadata files that only one proxy of a group has. Each request makes both
 * servers query that proxy's upstream.
 */
const PROXY_METADATA_MAX = 100

/**
 * Number of artifacts, and of metadata files, that are requested anonymously from each endpoint.
 * Permissions cover whole repositories or groupIds, so a few requests reveal a difference.
 */
const ANONYMOUS_MAX = 10

/** Paths to request from one endpoint, by kind of comparison. */
export type ComparisonPaths = {
  readonly metadata: readonly string[]
  readonly files: readonly string[]
  readonly anonymous: readonly string[]
}

/**
 * Estimates the number of requests to the source server. It excludes file comparisons, which
 * usually take the checksum from the listing.
 */
export function estimateSourceRequests(endpoints: readonly Endpoint[]): number {
  const urls = new Set<string>()
  for (const endpoint of endpoints) {
    const { metadata, anonymous } = comparisonPathsFor(endpoint)
    for (const path of metadata)
      for (const name of repositoriesToQuery(endpoint, path)) urls.add(`${name}/${path}`)
    for (const path of anonymous) urls.add(`anonymous ${endpoint.there}/${path}`)
  }
  return urls.size
}

export function comparisonPathsFor(endpoint: Endpoint): ComparisonPaths {
  const { stores } = endpoint
  const metadataPaths = new Set(stores.flatMap(({ holdings }) => [...holdings.metadata]))
  const isOnlyInOneProxy = (path: string) => {
    const [first, second] = stores.filter((store) => contributesTo(store, path))
    return first?.isProxy === true && second === undefined
  }
  const metadata = [
    ...[...metadataPaths].filter((path) => !isOnlyInOneProxy(path)),
    ...sampleOf([...metadataPaths].filter(isOnlyInOneProxy), PROXY_METADATA_MAX),
  ]
  const files = [...new Set(stores.flatMap(({ holdings }) => [...holdings.sample.keys()]))]
  // A group searches its members in order, and stops at the first member that has the file. No
  // upstream learns the name if no proxy comes before that member.
  const isSafeToRequest = (path: string) => {
    const first = stores.find((store) => store.isProxy || store.holdings.sample.has(path))
    return first?.holdings.sample.has(path) || isPublic(endpoint, path)
  }
  const artifacts = files.filter(
    (path) => parseLayout(path).kind === 'artifact' && isSafeToRequest(path),
  )
  const metadataFromEndpoint = metadata.filter(
    (path) => repositoriesToQuery(endpoint, path)[0] === endpoint.there,
  )
  const anonymous = [
    ...sampleOf(artifacts, ANONYMOUS_MAX),
    ...sampleOf(metadataFromEndpoint, ANONYMOUS_MAX),
  ]
  return { metadata, files, anonymous }
}

/** Reports whether the store contributes to the metadata file at `path`. */
function contributesTo(store: Store, path: string): boolean {
  if (store.holdings.metadata.has(path)) return true
  const directory = path.slice(0, -`/${METADATA_FILE}`.length)
  return store.holdings.artifacts.has(directory)
}

/** Reports whether a proxy has cached the path's artifact, so that its name is not confidential. */
function isPublic({ stores }: Endpoint, path: string): boolean {
  const { artifactDirectory } = parseLayout(path)
  return stores.some((store) => store.isProxy && holdsArtifact(store, artifactDirectory))
}

/** Returns the source repositories from which to request the metadata file at `path`. */
export function repositoriesToQuery(endpoint: Endpoint, path: string): readonly string[] {
  const { there, stores } = endpoint
  if (stores.some((store) => store.isProxy && contributesTo(store, path))) return [there]
  return stores.filter(({ holdings }) => holdings.metadata.has(path)).map((store) => store.there)
}
