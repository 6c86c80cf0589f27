import type { IncomingMessage } from 'node:http'
import type { Exchange } from '../../slice/index.ts'
import type { BuildTool } from '../guessing/pom-walk.ts'
import { isReleasePom, parseLayout } from '../model/layout.ts'
import { parseRequestUrl } from '../model/path.ts'
import { type Refusal, refusal } from '../model/refusal.ts'
import { repositoryNameFor } from '../model/repository-name.ts'
import { findReadableForFile } from '../policy/access/readable.ts'
import { GUESS_HEADER } from '../proxy/guessed-responses.ts'
import type { Reader } from '../read/reader.ts'
import type { Repositories } from '../repositories/repository.ts'
import type { ArtifactStore } from '../store/store.ts'
import { FileSender } from './file-sender.http.ts'
import type { Middleware } from './middleware.ts'
import { refuse } from './problem.http.ts'

type GuessParts = {
  readonly repositories: Repositories
  readonly store: ArtifactStore
  readonly reader: Reader
}

/** The user agents of Aether's own commands and of browsers. */
const OTHER_CLIENTS = /^(?:aether-cli|Mozilla\/)/

/** Reports whether a proxy should guess what the client will request next. */
export function mayBeBuild(request: IncomingMessage): boolean {
  return request.method === 'GET' && mayBeBuildTool(request)
}

export function mayBeBuildTool({ headers }: IncomingMessage): boolean {
  return !OTHER_CLIENTS.test(headers['user-agent'] ?? '')
}

export function buildToolOf({ headers }: IncomingMessage): BuildTool | undefined {
  const agent = headers['user-agent']
  if (agent?.startsWith('Apache-Maven/')) return 'maven'
  return agent?.startsWith('Gradle/') ? 'gradle' : undefined
}

/** The response to every guess that is not served. It is not a 404, because the file may exist. */
const DECLINED = refusal(
  'precondition',
  `Only stored POMs can be prefetched. Request the file without the header ${GUESS_HEADER}.`,
)

/**
 * Creates the middleware that responds to the guesses of other servers. They leave no trace:
 * nothing is fetched, counted or listed as wanted. They get only POMs and their checksums, so the
 * header cannot hide the download of a jar.
 */
export function serveGuesses({ repositories, store, reader }: GuessParts): Middleware {
  const sender = new FileSender(store)
  return (next) => (exchange) => {
    const { method, headers } = exchange.request
    if (headers[GUESS_HEADER] === undefined || method !== 'GET') return next(exchange)
    return respond(exchange).then((error) => error && refuse(exchange, error))
  }

  async function respond(exchange: Exchange): Promise<Refusal | undefined> {
    const { request, principal } = exchange
    const target = parseRequestUrl(request.url ?? '')
    // A recording must see every file that its build uses.
    if (!target.ok || principal.records) return DECLINED
    const layout = parseLayout(target.value.path)
    const pom = layout.kind === 'checksum' ? layout.target : layout
    if (!isReleasePom(pom)) return DECLINED
    const name = repositoryNameFor(target.value.repository)
    const readable = findReadableForFile(repositories, principal, name, pom)
    const found = readable.ok ? await reader.finalFile(readable.value, pom) : undefined
    if (found === undefined) return DECLINED
    if (layout.kind !== 'checksum') return sender.file(exchange, found, pom.path)
    const sum = found.stored.record.sums[layout.algorithm]
    return sum === undefined ? DECLINED : sender.checksum(exchange, sum)
  }
}
