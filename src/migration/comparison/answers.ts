/** Asks both servers what builds ask, and names each difference with what mends it. */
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
import { REQUESTS_MAX, type RemoteServer } from '../import/remote-server.ts'
import { sha1Of } from '../import/sum.ts'
import { someLines } from '../stricter.ts'
import { type MetadataDifference, metadataDifferences } from './metadata-differences.ts'
import type { OwnAnswer, OwnReads } from './own-reads.ts'
import { askedFor, type Questions, questionsFor } from './questions.ts'

/** The JSON document lists no more; all are counted. */
const LISTED_MAX = 1_000

export type AnswerDifference = {
  readonly repository: string
  readonly path: string
  readonly why: string
  /** What mends it. */
  readonly next: string
}

/** The outcome, as the JSON document has it. */
export type ComparedAnswers = {
  metadata: number
  files: number
  anonymous: number
  /** Questions that the other server has left unanswered. */
  unanswered: number
  differentAnswers: number
  readonly different: AnswerDifference[]
}

type AnswersParts = {
  readonly remote: RemoteServer
  /** The address on the other server that the name of a repository follows. */
  readonly repositoriesUrl: string
  readonly reads: OwnReads
  readonly onAsked: (questions: number) => void
}

export class AnswerComparison {
  readonly result: ComparedAnswers = {
    metadata: 0,
    files: 0,
    anonymous: 0,
    unanswered: 0,
    differentAnswers: 0,
    different: [],
  }
  readonly #parts: AnswersParts
  /** The groups in which an anonymous difference was found. One tells enough. */
  readonly #anonymousDifferences = new Set<string>()

  constructor(parts: AnswersParts) {
    this.#parts = parts
  }

  async compare(endpoints: readonly Endpoint[]): Promise<void> {
    const questions = endpoints.map((endpoint) => ({ endpoint, ...questionsFor(endpoint) }))
    const byPath = (kind: keyof Questions) =>
      Map.groupBy(
        questions.flatMap((each) => each[kind].map((path) => ({ path, endpoint: each.endpoint }))),
        ({ path }) => path,
      )
    await concurrently(byPath('metadata'), 2 * REQUESTS_MAX, async ([path, asked]) => {
      // Groups share members, whose documents are read once.
      const documents = new Map<string, readonly Metadata[]>()
      for (const { endpoint } of asked) {
        await this.#ask('metadata', endpoint, path, () => this.#metadata(endpoint, path, documents))
      }
    })
    await concurrently(
      [...byPath('files').values()].flat(),
      2 * REQUESTS_MAX,
      ({ endpoint, path }) => this.#ask('files', endpoint, path, () => this.#file(endpoint, path)),
    )
    await concurrently(
      [...byPath('anonymous').values()].flat(),
      REQUESTS_MAX,
      ({ endpoint, path }) =>
        this.#ask('anonymous', endpoint, path, () => this.#anonymous(endpoint, path)),
    )
    this.result.different.sort((a, b) =>
      `${a.repository}/${a.path}`.localeCompare(`${b.repository}/${b.path}`),
    )
  }

  /** What the copy has left out is named by the copy, and is not asked for. */
  async #ask(kind: keyof Questions, { here }: Endpoint, path: string, ask: () => Promise<void>) {
    const { result } = this
    if ((await this.#parts.reads.reach(here, path)) !== 'safe') return
    try {
      await ask()
      result[kind] += 1
    } catch (error) {
      result.unanswered += 1
      this.#note(
        here,
        path,
        `it was not compared: ${errorMessage(error)}`,
        'Run the command again.',
      )
    }
    this.#parts.onAsked(result.metadata + result.files + result.anonymous)
  }

  async #metadata(endpoint: Endpoint, path: string, documents: Map<string, readonly Metadata[]>) {
    const theirs: Metadata[] = []
    for (const name of askedFor(endpoint, path)) {
      const read = documents.get(name) ?? (await this.#theirMetadata(name, path))
      documents.set(name, read)
      theirs.push(...read)
    }
    if (theirs.length === 0) return
    const answer = await this.#ours(endpoint, path)
    const ours = answer.status === 200 ? parseMetadataHint(answer.body) : undefined
    if (!ours?.ok && answer.status !== 404) return this.#noteRefusal(endpoint, path, answer)
    for (const difference of metadataDifferences(theirs, ours?.ok ? ours.value : NO_METADATA)) {
      const { why, next } = await this.#describe(endpoint, path, difference)
      this.#note(endpoint.here, path, why, next)
    }
  }

  async #theirMetadata(repository: string, path: string): Promise<readonly Metadata[]> {
    const { status, body } = await this.#parts.remote.ask(this.#urlThere(repository, path))
    if (status === 404) return []
    if (status !== 200) throw new Error(`the source server returned ${status}`)
    const metadata = parseMetadataHint(body)
    return metadata.ok ? [metadata.value] : []
  }

  /** The listing of the other server has its checksums, so that is not asked. */
  async #file(endpoint: Endpoint, path: string): Promise<void> {
    const [first] = endpoint.stores.flatMap(({ there, holdings }) => {
      const file = holdings.sample.get(path)
      return file === undefined ? [] : { there, file }
    })
    const answer = await this.#ours(endpoint, `${path}.sha1`)
    if (answer.status !== 200) return this.#noteRefusal(endpoint, path, answer)
    if (first === undefined || (await sha1Of(first.file)).sha1 === String(answer.body)) return
    const why = `the file in Aether differs from the file in ${first.there} on the source server`
    this.#note(endpoint.here, path, why, whyCommand(endpoint, path))
  }

  async #anonymous(endpoint: Endpoint, path: string): Promise<void> {
    const isMetadata = path.endsWith(METADATA_FILE)
    const asked = isMetadata ? path : `${path}.sha1`
    const options = { method: 'HEAD', isAnonymous: true } as const
    const there = await this.#parts.remote.ask(this.#urlThere(endpoint.there, path), options)
    const [here, whole] = [
      await this.#ours(endpoint, asked, true),
      await this.#ours(endpoint, asked),
    ]
    const isPart = here.status === 200 && !here.body.equals(whole.body)
    const isDenied = [401, 403].includes(there.status)
    const isSame = isDenied
      ? here.status !== 200
      : there.status !== 200 || (here.status === 200 && !isPart)
    if (isSame || whole.status !== 200 || this.#anonymousDifferences.has(endpoint.here)) return
    this.#anonymousDifferences.add(endpoint.here)
    const got = isPart ? 'different content than a signed-in user' : here.status
    const why = `an anonymous build gets ${there.status} from the source server, but Aether gives it ${got}`
    const challenge = `aether repo set ${shellWord(endpoint.here)} --challenge-anonymous`
    const isGroup = endpoint.stores[0]?.here !== endpoint.here
    const next = isDenied && isGroup ? challenge : 'aether access check anonymous read'
    this.#note(endpoint.here, path, why, next)
  }

  async #describe(endpoint: Endpoint, path: string, difference: MetadataDifference) {
    const { artifactDirectory } = parseLayout(path)
    const artifact = artifactAt(artifactDirectory)
    const withVersion = (version = '') => `${artifact}:${version}`
    switch (difference.kind) {
      case 'lacks': {
        const next = await this.#remedyFor(endpoint, artifactDirectory, difference.versions.at(-1))
        return { why: `it is missing ${someNames(difference.versions)}`, next }
      }
      case 'adds': {
        const next = `If builds must not use one of these extra versions, block the version: aether block ${shellWord(withVersion(difference.versions.at(-1)))} --reason <why>`
        return { why: `it also lists ${someNames(difference.versions)}`, next }
      }
      case 'release':
        return {
          why: `RELEASE resolves to ${difference.there} on the source server, but to ${difference.here} in Aether, which uses the highest version`,
          next: 'Builds that use the version RELEASE or omit a plugin version may get a different version. In those builds, specify an exact version.',
        }
      case 'lacks-plugins':
        return {
          why: `it is missing the plugin prefixes ${someNames(difference.prefixes)}`,
          next: 'Deploy these plugins again, or call them by their coordinates.',
        }
      case 'build':
        return {
          why: `the SNAPSHOT resolves to build ${difference.there} on the source server, but to ${difference.here} in Aether`,
          next: `Aether serves the newest SNAPSHOT build. To replace that build, deploy the SNAPSHOT again. For details: aether why ${shellWord(withVersion(path.split('/').at(-2)))} --repository ${shellWord(endpoint.here)}`,
        }
    }
  }

  async #remedyFor(
    { here: repository, stores }: Endpoint,
    directory: string,
    version = '',
  ): Promise<string> {
    const artifact = `${artifactAt(directory)}:${version}`
    const { server } = this.#parts.reads
    const why = `aether why ${shellWord(artifact)} --repository ${shellWord(repository)}`
    const source = await callRepository(server, explainArtifact, { artifact, repository })
    if (!source.ok) return why
    const { blocked, spared } = source.value
    if (blocked) return `aether unblock ${shellWord(blocked.target)}`
    // An upstream that never had the artifact must not be offered an internal one.
    const supplier = spared.find(({ repository }) =>
      stores.some((store) => store.here === repository && holdsArtifact(store, directory)),
    )
    return supplier?.remedy ?? why
  }

  #ours({ here }: Endpoint, path: string, isAnonymous = false): Promise<OwnAnswer> {
    const { reads } = this.#parts
    return reads.get(reads.server.urlOf(here, path), isAnonymous)
  }

  #urlThere(repository: string, path: string): string {
    return `${this.#parts.repositoriesUrl}${encodePath(`${repository}/${path}`)}`
  }

  #noteRefusal(endpoint: Endpoint, path: string, { status, why }: OwnAnswer): void {
    this.#note(
      endpoint.here,
      path,
      `it returns ${status} here. ${why}`.trim(),
      whyCommand(endpoint, path),
    )
  }

  #note(repository: string, path: string, why: string, next: string): void {
    const { result } = this
    result.differentAnswers += 1
    if (result.different.length < LISTED_MAX) result.different.push({ repository, path, why, next })
  }
}

const NO_METADATA: Metadata = { versions: [], snapshotVersions: [], plugins: [] }

function whyCommand({ here }: Endpoint, path: string): string {
  const layout = parseLayout(path)
  if (layout.kind !== 'artifact') return 'aether repo list'
  const artifact = `${artifactAt(layout.artifactDirectory)}:${layout.baseVersion}`
  return `aether why ${shellWord(artifact)} --repository ${shellWord(here)}`
}

/** As many as fit into a line. */
const NAMES_MAX = 5

function someNames(names: readonly string[]): string {
  const more = names.length > NAMES_MAX ? ` and ${names.length - NAMES_MAX} more` : ''
  return names.slice(-NAMES_MAX).join(', ') + more
}

export function linesOfAnswers(answers: ComparedAnswers): readonly string[] {
  const { metadata, files, anonymous, differentAnswers, different } = answers
  const asked = `${showCount(metadata, 'metadata file')}, ${showCount(files, 'other file')} and ${showCount(anonymous, 'anonymous request')}`
  const outcome = differentAnswers === 0 ? 'all are the same.' : `${differentAnswers} differ.`
  const lines = different.map(
    ({ repository, path, why, next }) => `${repository}/${path}: ${why}\n    ${next}`,
  )
  return [
    `Compared ${asked} on both servers: ${outcome}`,
    ...someLines(lines, differentAnswers).flatMap((line) => line.split('\n')),
  ]
}
