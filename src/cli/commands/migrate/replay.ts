/** `aether migrate --replay`: would the builds in the request log of Nexus pass here? */
import { createReadStream } from 'node:fs'
import { resolve } from 'node:path'
import { createInterface } from 'node:readline'
import { pipeline, type Readable } from 'node:stream'
import { createGunzip } from 'node:zlib'
import { err, ok } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import { fileFailure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { parseLayout, repositoryNameFor } from '../../../maven/index.ts'
import { OwnReads } from '../../../migration/comparison/own-reads.ts'
import { BloomFilter } from '../../../migration/import/bloom-filter.ts'
import { StoredFiles } from '../../../migration/import/stored-files.ts'
import { someLines } from '../../../migration/stricter.ts'
import { TaskProgress } from '../../output/task-progress.ts'
import type { Outcome, Session } from '../../session/session.ts'

/** A read that Nexus has answered with a file. */
type LoggedRead = {
  /** The URL's path as it was sent. */
  readonly target: string
  readonly repository: string
  readonly path: string
  readonly isAnonymous: boolean
}

type FailedRead = Pick<LoggedRead, 'target' | 'isAnonymous'> & { readonly why: string }

/** Enough to hide the delay of the server, and to fill its batches of lookups. */
const READS_MAX = 32

/** The JSON document lists no more; all are counted. */
const LISTED_MAX = 1_000

/** The pattern of `etc/jetty/logback-access.xml`, which begins as the Common Log Format does. */
const LINE = /^\S+ \S+ (.+?) \[[^\]]+\] "([A-Z]+) (\S+) HTTP[^"]*" (\d{3}) (.*)/

const FILE_URL = /^.*?\/(?:repository|content\/(?:repositories|groups))\/([^/]+)\/+(.*[^/])$/

/** The server generates this file, so no repository stores it and no upstream gets the request. */
const PREFIXES_FILE = /^\.meta\/prefixes\.txt(\.(md5|sha1|sha256|sha512))?$/

/** Undefined for any other line, and for the reads of a migration. */
function readIn(line: string): LoggedRead | undefined {
  const [, user, method, url = '', status, rest = ''] = LINE.exec(line) ?? []
  const isServed =
    ['200', '206', '304'].includes(status ?? '') && /^(?:GET|HEAD)$/.test(method ?? '')
  const target = url.replace(/\?.*/, '')
  const [, name, path] = FILE_URL.exec(target) ?? []
  if (!isServed || !name || !path || /^\/(?:[^/]+\/)?service\//.test(target)) return undefined
  if (!target.startsWith('/') || /"(?:Aether\/\d[\d.]*|aether-cli)"/.test(rest)) return undefined
  const isAnonymous = user === '-' || user === 'anonymous'
  return { target, repository: repositoryNameFor(name), path: decoded(path), isAnonymous }
}

function decoded(path: string): string {
  try {
    return decodeURIComponent(path)
  } catch {
    return path
  }
}

/** Replays the logs, except for reads of the repositories in `otherFormats`. */
export async function replay(
  logs: readonly string[],
  otherFormats: readonly string[],
  session: Session,
): Outcome {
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
  readonly #skipped = new Set<string>()
  readonly #seen = new BloomFilter()
  readonly #failed: FailedRead[] = []
  /** The reads by the names of the repositories that this server lacks. */
  readonly #lacking = new Map<string, number>()
  #count = 0
  #failedCount = 0

  constructor(reads: OwnReads, otherFormats: ReadonlySet<string>) {
    this.#otherFormats = otherFormats
    this.#reads = reads
  }

  async read(input: Readable, onRead: (count: number) => void): Promise<void> {
    const underWay = new Set<Promise<void>>()
    for await (const line of createInterface({ input, crlfDelay: Number.POSITIVE_INFINITY })) {
      const read = readIn(line)
      const key = `${read?.isAnonymous} ${read?.target}`
      if (read === undefined || this.#seen.has(key)) continue
      if (this.#otherFormats.has(read.repository)) {
        this.#skipped.add(read.repository)
        continue
      }
      this.#seen.add(key)
      this.#count += 1
      if (this.#count % 100 === 0) onRead(this.#count)
      const done: Promise<void> = this.#ask(read).finally(() => underWay.delete(done))
      underWay.add(done)
      if (underWay.size >= READS_MAX) await Promise.race(underWay)
    }
    await Promise.all(underWay)
  }

  async #ask({ target, repository, path, isAnonymous }: LoggedRead): Promise<void> {
    const reads = this.#reads
    if (!reads.has(repository)) {
      this.#failedCount += 1
      this.#lacking.set(repository, (this.#lacking.get(repository) ?? 0) + 1)
      return
    }
    const reach = PREFIXES_FILE.test(path) ? 'safe' : await reads.reach(repository, path)
    if (reach === 'hosted') return
    let why =
      'not found in any repository here. Upstreams were not queried, to avoid revealing an artifact name that may be internal.'
    if (reach === 'safe') {
      // A checksum is found and judged like its file, without a download.
      const { kind } = parseLayout(path)
      const asked = kind === 'checksum' || kind === 'metadata' ? target : `${target}.sha1`
      const answer = await reads.get(new URL(reads.server.url).origin + asked, isAnonymous)
      if (answer.status === 200) return
      why = `${answer.status} ${answer.why}`.trim()
    }
    this.#failedCount += 1
    if (this.#failed.length < LISTED_MAX) this.#failed.push({ target, isAnonymous, why })
  }

  outcome(): Awaited<Outcome> {
    if (this.#count === 0) {
      const next = 'Specify log/request.log in the Nexus data directory, or its .gz files.'
      return err(refused('the log contains no successful reads of Maven or raw files', next))
    }
    const failed = this.#failed.toSorted((a, b) => a.target.localeCompare(b.target))
    const lackingRepositories = Object.fromEntries(this.#lacking)
    const skippedRepositories = [...this.#skipped].sort()
    const skipped = `Skipped repositories of other formats: ${plain(skippedRepositories.join(', '))}`
    const notes = skippedRepositories.length > 0 ? [skipped, OF_LOGINS] : [OF_LOGINS]
    const data = {
      reads: this.#count,
      failedReads: this.#failedCount,
      failed,
      lackingRepositories,
      skippedRepositories,
    }
    const reads = showCount(this.#count, 'distinct read')
    if (this.#failedCount === 0)
      return ok({ data, text: [`All ${reads} would pass.`, ...notes].join('\n') })
    const ofLacking = [...this.#lacking.values()].reduce((sum, count) => sum + count, 0)
    const lines = [
      ...[...this.#lacking].map(
        ([name, count]) => `  there is no repository ${name}: ${showCount(count, 'read')}`,
      ),
      ...someLines(
        failed.map(
          ({ target, isAnonymous, why }) => `${target}${isAnonymous ? ' (anonymous)' : ''}: ${why}`,
        ),
        this.#failedCount - ofLacking,
      ),
      ...(ofLacking > 0 ? [UNKNOWN_FORMAT] : []),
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

const UNKNOWN_FORMAT =
  'Add --user <name> to let the replay read the repository list from Nexus. The replay then skips repositories that are neither Maven nor raw.'

const OF_LOGINS =
  "Authenticated reads were replayed with your token. To check a user's permissions: aether access check"
