/**
 * Sends typical build requests to both the source server and Aether, and reports each difference in
 * the responses with a suggested fix.
 */
import { explainArtifact } from '../../api-types/repositories.ts'
import { concurrently } from '../../base/concurrently.ts'
import { shellWord } from '../../base/shell-word.ts'
import { errorMessage, showCount } from '../../base/text.ts'
import { callRepository } from '../../client/api.ts'
import {
  encodePath,
  METADATA_FILE,
  type Metadata,
  parseLayout,
  parseMetadataHint,
} from '../../maven/index.ts'
import { artifactAt, type Endpoint, holdsArtifact } from '../endpoints.ts'
import { readSha1 } from '../import/checksums.ts'
import { REQUESTS_MAX, type RemoteServer } from '../import/remote-server.ts'
import { someLines } from '../some-lines.ts'
import { type MetadataDifference, metadataDifferences } from './metadata-differences.ts'
import type { OwnReads, OwnResponse } from './own-reads.ts'
import { type ComparisonPaths, comparisonPathsFor, repositoriesToQuery } from './questions.ts'

/** Maximum differences listed in the JSON output. Further differences are only counted. */
const LISTED_MAX = 1_000

/**
 * Maximum concurrent comparisons of metadata or files. It exceeds the source server's request limit,
 * because each comparison also waits for Aether.
 */
const COMPARISONS_MAX = 2 * REQUESTS_MAX

export type ResponseDifference = {
  readonly repository: string
  readonly path: string
  readonly why: string
  /** Suggested fix. */
  readonly next: string
}

/** Result of the comparison, in the format of the JSON output. */
export type ComparedResponses = {
  metadata: number
  files: number
  anonymous: number
  /** Number of requests that could not be compared because the source server failed. */
  unanswered: number
  differentAnswers: number
  readonly different: ResponseDifference[]
}

type ComparisonParts = {
  readonly remote: RemoteServer
  /** URL prefix on the source server to which a repository name is appended. */
  readonly repositoriesUrl: string
  readonly reads: OwnReads
  /** Called with the number of comparisons completed so far. */
  readonly onProgress: (count: number) => void
}

export class ResponseComparison {
  readonly result: ComparedResponses = {
    metadata: 0,
    files: 0,
    anonymous: 0,
    unanswered: 0,
    differentAnswers: 0,
    different: [],
  }
  readonly #parts: ComparisonParts
  /** Repositories with a reported difference in anonymous access. Each is reported only once. */
  readonly #anonymousDifferences = new Set<string>()

  constructor(parts: ComparisonParts) {
    this.#parts = parts
  }

  async compare(endpoints: readonly Endpoint[]): Promise<void> {
    const endpointPaths = endpoints.map((endpoint) => ({
      endpoint,
      ...comparisonPathsFor(endpoint),
    }))
    const requestsByPath = (kind: keyof ComparisonPaths) =>
      Map.groupBy(
        endpointPaths.flatMap((each) =>
          each[kind].map((path) => ({ path, endpoint: each.endpoint })),
        ),
        ({ path }) => path,
      )
    await concurrently(requestsByPath('metadata'), COMPARISONS_MAX, async ([path, requests]) => {
      // Groups can share members, so cache each member's metadata to read it only once.
      const documents = new Map<string, readonly Metadata[]>()
      for (const { endpoint } of requests) {
        await this.#runComparison('metadata', endpoint, path, () =>
          this.#compareMetadata(endpoint, path, documents),
        )
      }
    })
    await concurrently(
      [...requestsByPath('files').values()].flat(),
      COMPARISONS_MAX,
      ({ endpoint, path }) =>
        this.#runComparison('files', endpoint, path, () => this.#compareFile(endpoint, path)),
    )
    await concurrently(
      [...requestsByPath('anonymous').values()].flat(),
      REQUESTS_MAX,
      ({ endpoint, path }) =>
        this.#runComparison('anonymous', endpoint, path, () =>
          this.#compareAnonymous(endpoint, path),
        ),
    )
    this.result.different.sort((a, b) =>
      `${a.repository}/${a.path}`.localeCompare(`${b.repository}/${b.path}`),
    )
  }

  /**
   * Runs one comparison and counts it. Skips a path that would leak its name to an upstream, such
   * as a file that was not copied. The copy step already reports those files.
   */
  async #runComparison(
    kind: keyof ComparisonPaths,
    { here }: Endpoint,
    path: string,
    compare: () => Promise<void>,
  ) {
    const { result } = this
    if ((await this.#parts.reads.reach(here, path)) !== 'safe') return
    try {
      await compare()
      result[kind] += 1
    } catch (error) {
      result.unanswered += 1
      this.#report(
        here,
        path,
        `it was not compared: ${errorMessage(error)}`,
        'Run the command again.',
      )
    }
    this.#parts.onProgress(result.metadata + result.files + result.anonymous)
  }

  async #compareMetadata(
    endpoint: Endpoint,
    path: string,
    documents: Map<string, readonly Metadata[]>,
  ) {
    const theirs: Metadata[] = []
    for (const name of repositoriesToQuery(endpoint, path)) {
      const metadata = documents.get(name) ?? (await this.#fetchSourceMetadata(name, path))
      documents.set(name, metadata)
      theirs.push(...metadata)
    }
    if (theirs.length === 0) return
    const response = await this.#fetchFromAether(endpoint, path)
    const ours = parseOwnMetadata(response)
    if (ours === undefined) return this.#reportErrorResponse(endpoint, path, response)
    for (const difference of metadataDifferences(theirs, ours)) {
      const { why, next } = await this.#describe(endpoint, path, difference)
      this.#report(endpoint.here, path, why, next)
    }
  }

  async #fetchSourceMetadata(repository: string, path: string): Promise<readonly Metadata[]> {
    const { status, body } = await this.#parts.remote.request(this.#sourceUrl(repository, path))
    if (status === 404) return []
    if (status !== 200) throw new Error(`the source server returned ${status}`)
    const metadata = parseMetadataHint(body)
    return metadata.ok ? [metadata.value] : []
  }

  /**
   * Compares a file's SHA-1 in Aether with the source's. The source listing usually includes the
   * checksum, which saves a request to the source server.
   */
  async #compareFile(endpoint: Endpoint, path: string): Promise<void> {
    const [first] = endpoint.stores.flatMap(({ there, holdings }) => {
      const file = holdings.sample.get(path)
      return file === undefined ? [] : { there, file }
    })
    const response = await this.#fetchFromAether(endpoint, `${path}.sha1`)
    if (response.status !== 200) return this.#reportErrorResponse(endpoint, path, response)
    if (first === undefined) return
    const { sha1: sourceSha1 } = await readSha1(first.file)
    if (sourceSha1 === String(response.body)) return
    const why = `the file in Aether differs from the file in ${first.there} on the source server`
    this.#report(endpoint.here, path, why, diagnosisCommand(endpoint, path))
  }

  async #compareAnonymous(endpoint: Endpoint, path: string): Promise<void> {
    const isMetadata = path.endsWith(METADATA_FILE)
    const requestPath = isMetadata ? path : `${path}.sha1`
    const options = { method: 'HEAD', isAnonymous: true } as const
    const source = await this.#parts.remote.request(this.#sourceUrl(endpoint.there, path), options)
    const anonymous = await this.#fetchFromAether(endpoint, requestPath, { isAnonymous: true })
    const signedIn = await this.#fetchFromAether(endpoint, requestPath)
    const isServed = anonymous.status === 200
    const isPartial = isServed && !anonymous.body.equals(signedIn.body)
    const isDenied = [401, 403].includes(source.status)
    const allowsMore = isDenied && isServed
    const allowsLess = source.status === 200 && (!isServed || isPartial)
    if (!allowsMore && !allowsLess) return
    if (signedIn.status !== 200 || this.#anonymousDifferences.has(endpoint.here)) return
    this.#anonymousDifferences.add(endpoint.here)
    const aetherResult = isPartial ? 'different content than a signed-in user' : anonymous.status
    const why = `an anonymous build gets ${source.status} from the source server, but Aether gives it ${aetherResult}`
    const challenge = `aether repo set ${shellWord(endpoint.here)} --challenge-anonymous`
    const isGroup = endpoint.stores[0]?.here !== endpoint.here
    const next = isDenied && isGroup ? challenge : 'aether access check anonymous read'
    this.#report(endpoint.here, path, why, next)
  }

  async #describe(endpoint: Endpoint, path: string, difference: MetadataDifference) {
    const { artifactDirectory } = parseLayout(path)
    const artifact = artifactAt(artifactDirectory)
    const withVersion = (version = '') => `${artifact}:${version}`
    switch (difference.kind) {
      case 'lacks': {
        const next = await this.#findRemedy(endpoint, artifactDirectory, difference.versions.at(-1))
        return { why: `it is missing ${abbreviateNames(difference.versions)}`, next }
      }
      case 'adds': {
        const next = `If builds must not use one of these extra versions, block the version: aether block ${shellWord(withVersion(difference.versions.at(-1)))} --reason <why>`
        return { why: `it also lists ${abbreviateNames(difference.versions)}`, next }
      }
      case 'release':
        return {
          why: `RELEASE resolves to ${difference.there} on the source server, but to ${difference.here} in Aether, which uses the highest version`,
          next: 'Builds that use the version RELEASE or omit a plugin version may get a different version. In those builds, specify an exact version.',
        }
      case 'lacks-plugins':
        return {
          why: `it is missing the plugin prefixes ${abbreviateNames(difference.prefixes)}`,
          next: 'Deploy these plugins again, or call them by their coordinates.',
        }
      case 'build':
        return {
          why: `the SNAPSHOT resolves to build ${difference.there} on the source server, but to ${difference.here} in Aether`,
          next: `Aether serves the newest SNAPSHOT build. To replace that build, deploy the SNAPSHOT again. For details: aether why ${shellWord(withVersion(path.split('/').at(-2)))} --repository ${shellWord(endpoint.here)}`,
        }
    }
  }

  async #findRemedy(
    { here: repository, stores }: Endpoint,
    directory: string,
    version = '',
  ): Promise<string> {
    const artifact = `${artifactAt(directory)}:${version}`
    const { server } = this.#parts.reads
    const fallback = `aether why ${shellWord(artifact)} --repository ${shellWord(repository)}`
    const explanation = await callRepository(server, explainArtifact, { artifact, repository })
    if (!explanation.ok) return fallback
    const { blocked, spared } = explanation.value
    if (blocked) return `aether unblock ${shellWord(blocked.target)}`
    // `spared` lists the proxies that Aether does not query for the artifact. Suggest enabling a
    // proxy only if it has the artifact on the source server, since any other upstream could learn
    // an internal name.
    const supplier = spared.find(({ repository }) =>
      stores.some((store) => store.here === repository && holdsArtifact(store, directory)),
    )
    return supplier?.remedy ?? fallback
  }

  #fetchFromAether(
    { here }: Endpoint,
    path: string,
    { isAnonymous = false } = {},
  ): Promise<OwnResponse> {
    const { reads } = this.#parts
    return reads.get(reads.server.urlOf(here, path), isAnonymous)
  }

  #sourceUrl(repository: string, path: string): string {
    return `${this.#parts.repositoriesUrl}${encodePath(`${repository}/${path}`)}`
  }

  #reportErrorResponse(endpoint: Endpoint, path: string, { status, why }: OwnResponse): void {
    this.#report(
      endpoint.here,
      path,
      `it returns ${status} here. ${why}`.trim(),
      diagnosisCommand(endpoint, path),
    )
  }

  #report(repository: string, path: string, why: string, next: string): void {
    const { result } = this
    result.differentAnswers += 1
    if (result.different.length < LISTED_MAX) result.different.push({ repository, path, why, next })
  }
}

const NO_METADATA: Metadata = { versions: [], snapshotVersions: [], plugins: [] }

/** Parses Aether's metadata. A 404 counts as empty metadata. Returns undefined on other errors. */
function parseOwnMetadata({ status, body }: OwnResponse): Metadata | undefined {
  if (status === 404) return NO_METADATA
  if (status !== 200) return undefined
  const metadata = parseMetadataHint(body)
  return metadata.ok ? metadata.value : undefined
}

function diagnosisCommand({ here }: Endpoint, path: string): string {
  const layout = parseLayout(path)
  if (layout.kind !== 'artifact') return 'aether repo list'
  const artifact = `${artifactAt(layout.artifactDirectory)}:${layout.baseVersion}`
  return `aether why ${shellWord(artifact)} --repository ${shellWord(here)}`
}

/** Maximum names listed, so that they fit on one line. */
const NAMES_MAX = 5

/** Lists the last `NAMES_MAX` names, and counts the others. */
function abbreviateNames(names: readonly string[]): string {
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : ''
  return names.slice(-NAMES_MAX).join(', ') + more
}

export function describeComparedResponses(answers: ComparedResponses): readonly string[] {
  const { metadata, files, anonymous, differentAnswers, different } = answers
  const counts = `${showCount(metadata, 'metadata file')}, ${showCount(files, 'other file')} and ${showCount(anonymous, 'anonymous request')}`
  const outcome = differentAnswers === 0 ? 'all are the same.' : `${differentAnswers} differ.`
  const lines = different.map(
    ({ repository, path, why, next }) => `${repository}/${path}: ${why}\n    ${next}`,
  )
  return [
    `Compared ${counts} on both servers: ${outcome}`,
    ...someLines(lines, differentAnswers).flatMap((line) => line.split('\n')),
  ]
}
