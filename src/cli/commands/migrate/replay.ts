/**
 * `aether migrate --replay`. It checks whether the downloads in a Nexus request log would succeed
 * on this server.
 */
import { createReadStream } from 'node:fs'
import { resolve } from 'node:path'
import { createInterface } from 'node:readline'
import { pipeline, type Readable } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { err, ok } from '../../../base/result.ts'
import { decodePath, showCount } from '../../../base/text.ts'
import { fileFailure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { parseLayout, repositoryNameFor } from '../../../maven/index.ts'
import { OwnReads } from '../../../migration/comparison/own-reads.ts'
import { BloomFilter } from '../../../migration/import/bloom-filter.ts'
import { StoredFiles } from '../../../migration/import/stored-files.ts'
import { someLines } from '../../../migration/some-lines.ts'
import { TaskProgress } from '../../output/task-progress.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'

/** A successful download in the Nexus request log. */
type LoggedRead = {
  /** The URL path exactly as the client sent it. */
  readonly target: string
  readonly repository: string
  readonly path: string
  readonly isAnonymous: boolean
}

type FailedRead = Pick<LoggedRead, 'target' | 'isAnonymous'> & { readonly why: string }

/** Maximum concurrent reads: enough to hide the server's latency and fill its lookup batches. */
const CONCURRENT_READS_MAX = 32

/** Maximum number of failed reads in the JSON output. Further failures are only counted. */
const LISTED_MAX = 1_000

const READS_PER_PROGRESS_UPDATE = 100

/** The log pattern in Nexus's `etc/jetty/logback-access.xml`, which extends Common Log Format. */
const LOG_LINE = /^\S+ \S+ (.+?) \[[^\]]+\] "([A-Z]+) (\S+) HTTP[^"]*" (\d{3}) (.*)/

/** A file's URL path in the layout of Nexus 3 or Nexus 2. Captures the repository and the path. */
const FILE_URL = /^.*?\/(?:repository|content\/(?:repositories|groups))\/([^/]+)\/+(.*[^/])$/
const NEXUS_API_URL = /^\/(?:[^/]+\/)?service\//
const AETHER_USER_AGENT = /"(?:Aether\/\d[\d.]*|aether-cli)"/

/**
 * Path of the prefixes file. The server generates it, so no repository stores it and no upstream
 * gets the request.
 */
const PREFIXES_FILE = /^\.meta\/prefixes\.txt(\.(md5|sha1|sha256|sha512))?$/

/**
 * Parses a log line. Returns undefined unless it is a successful file download by a client other
 * than Aether.
 */
function parseLogLine(line: string): LoggedRead | undefined {
  const [, user, method, url = '', status, rest = ''] = LOG_LINE.exec(line) ?? []
  const isSuccess = ['200', '206', '304'].includes(status ?? '')
  const isRead = method === 'GET' || method === 'HEAD'
  if (!isSuccess || !isRead) return undefined
  const target = url.replace(/\?.*/, '')
  const [, name, path] = FILE_URL.exec(target) ?? []
  if (!name || !path || !target.startsWith('/')) return undefined
  if (NEXUS_API_URL.test(target) || AETHER_USER_AGENT.test(rest)) return undefined
  const isAnonymous = user === '-' || user === 'anonymous'
  return { target, repository: repositoryNameFor(name), path: decodePath(path), isAnonymous }
}

/** Replays the logs, except for reads of the repositories in `otherFormats`. */
export async function replay(
  logs: readonly string[],
  otherFormats: readonly string[],
  session: Session,
): CommandOutcome {
  const stored = await StoredFiles.open(session.server)
  if (!stored.ok) return stored
  if (typeof stored.value === 'string') {
    return err(
      refused(
        'a replay requires administrator permissions, and all nodes must run the same version',
      ),
    )
  }
  const reads = await OwnReads.open(session.server, stored.value)
  if (!reads.ok) return reads
  using progress = new TaskProgress(session)
  const run = new Replay(reads.value, new Set(otherFormats))
  for (const log of logs) {
    try {
      const file = createReadStream(resolve(session.environment.cwd, log))
      const input = log.endsWith('.gz') ? pipeline(file, createGunzip(), () => {}) : file
      await run.read(input, (done) => progress.show({ message: 'replaying', done }))
    } catch (error) {
      return err(fileFailure(log, error))
    }
  }
  return run.outcome()
}

class Replay {
  readonly #reads: OwnReads
  readonly #otherFormats: ReadonlySet<string>
  readonly #skippedRepositories = new Set<string>()
  readonly #seen = new BloomFilter()
  readonly #failed: FailedRead[] = []
  /** Number of reads per repository, for repositories that don't exist on this server. */
  readonly #missingRepositories = new Map<string, number>()
  #readCount = 0
  #failedCount = 0

  constructor(reads: OwnReads, otherFormats: ReadonlySet<string>) {
    this.#otherFormats = otherFormats
    this.#reads = reads
  }

  async read(input: Readable, onRead: (count: number) => void): Promise<void> {
    const inFlight = new Set<Promise<void>>()
    for await (const line of createInterface({ input, crlfDelay: Number.POSITIVE_INFINITY })) {
      const read = parseLogLine(line)
      if (read === undefined) continue
      const key = `${read.isAnonymous} ${read.target}`
      if (this.#seen.has(key)) continue
      if (this.#otherFormats.has(read.repository)) {
        this.#skippedRepositories.add(read.repository)
        continue
      }
      this.#seen.add(key)
      this.#readCount += 1
      if (this.#readCount % READS_PER_PROGRESS_UPDATE === 0) onRead(this.#readCount)
      const done: Promise<void> = this.#replayRead(read).finally(() => inFlight.delete(done))
      inFlight.add(done)
      if (inFlight.size >= CONCURRENT_READS_MAX) await Promise.race(inFlight)
    }
    await Promise.all(inFlight)
  }

  async #replayRead({ target, repository, path, isAnonymous }: LoggedRead): Promise<void> {
    const reads = this.#reads
    if (!reads.has(repository)) {
      this.#failedCount += 1
      const count = this.#missingRepositories.get(repository) ?? 0
      this.#missingRepositories.set(repository, count + 1)
      return
    }
    const reach = PREFIXES_FILE.test(path) ? 'safe' : await reads.reach(repository, path)
    // A hosted repository serves the path, so the read passes. A request would leak it upstream.
    if (reach === 'hosted') return
    let why =
      'not found in any repository here. Upstreams were not queried, to avoid revealing an artifact name that may be internal.'
    if (reach === 'safe') {
      // For an ordinary file, request its checksum, which has the same lookup and access checks but
      // avoids the download.
      const { kind } = parseLayout(path)
      const requestPath = kind === 'checksum' || kind === 'metadata' ? target : `${target}.sha1`
      const response = await reads.get(new URL(reads.server.url).origin + requestPath, isAnonymous)
      if (response.status === 200) return
      why = `${response.status} ${response.why}`.trim()
    }
    this.#failedCount += 1
    if (this.#failed.length < LISTED_MAX) this.#failed.push({ target, isAnonymous, why })
  }

  outcome(): Awaited<CommandOutcome> {
    if (this.#readCount === 0) {
      const next = 'Specify log/request.log in the Nexus data directory, or its .gz files.'
      return err(refused('the log contains no successful reads of Maven or raw files', next))
    }
    const failed = this.#failed.toSorted((a, b) => a.target.localeCompare(b.target))
    const lackingRepositories = Object.fromEntries(this.#missingRepositories)
    const skippedRepositories = [...this.#skippedRepositories].sort()
    const skipped = `Skipped repositories of other formats: ${plain(skippedRepositories.join(', '))}`
    const notes =
      skippedRepositories.length > 0 ? [skipped, AUTHENTICATION_NOTE] : [AUTHENTICATION_NOTE]
    const data = {
      reads: this.#readCount,
      failedReads: this.#failedCount,
      failed,
      lackingRepositories,
      skippedRepositories,
    }
    const reads = showCount(this.#readCount, 'distinct read')
    if (this.#failedCount === 0) {
      return ok({ data, text: [`All ${reads} would pass.`, ...notes].join('\n') })
    }
    const missingRepositoryReads = [...this.#missingRepositories.values()].reduce(
      (sum, count) => sum + count,
      0,
    )
    const repositoryLines = [...this.#missingRepositories].map(
      ([name, count]) => `  there is no repository ${name}: ${showCount(count, 'read')}`,
    )
    const lines = [
      ...repositoryLines,
      ...someLines(failed.map(describeFailedRead), this.#failedCount - missingRepositoryReads),
      ...(missingRepositoryReads > 0 ? [UNKNOWN_FORMAT_NOTE] : []),
      ...notes,
    ]
    const next = 'To copy files added to Nexus since the last run: aether migrate <url>'
    return err({
      ...refused(`${this.#failedCount} of ${reads} would fail`, next),
      lines: lines.map(plain),
      data,
    })
  }
}

function describeFailedRead({ target, isAnonymous, why }: FailedRead): string {
  return isAnonymous ? `${target} (anonymous): ${why}` : `${target}: ${why}`
}

const UNKNOWN_FORMAT_NOTE =
  'Add --user <name> to let the replay read the repository list from Nexus. The replay then skips repositories that are neither Maven nor raw.'

const AUTHENTICATION_NOTE =
  "Authenticated reads were replayed with your token. To check a user's permissions: aether access check"
