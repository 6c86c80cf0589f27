/**
 * Serves jar entries under `/javadoc/` and `/sources/`, followed by
 * `<groupId>/<artifactId>/<version>/[<ticket>/]<entry>`.
 */
import { err, ok, type Result } from '../../base/result.ts'
import { type Exchange, maySomewhere } from '../../slice/index.ts'
import { artifactDirectoryOf } from '../model/artifact-ids.ts'
import { artifactPath, formatGa, formatGav, parseCoordinates } from '../model/coordinates.ts'
import { parseLayout } from '../model/layout.ts'
import { encodePath } from '../model/path.ts'
import { forbidden, type Refusal, refusal } from '../model/refusal.ts'
import { withoutHiddenBlock } from '../policy/access/hidden-blocks.ts'
import { needsCredentials } from '../policy/access/readable.ts'
import { scopeOf } from '../policy/access/scope.ts'
import { OpenJars } from '../read/jar/open-jars.ts'
import type { JarReader } from '../read/jar/stored-jar.ts'
import { contentsPath, type JarName, TICKET, type Tickets } from '../read/jar/tickets.ts'
import type { Reader } from '../read/reader.ts'
import { latestOf } from '../read/stored-versions.ts'
import type { Repositories, Repository } from '../repositories/repository.ts'
import type { FoundFile } from '../store/found-file.ts'
import type { ArtifactStore } from '../store/store.ts'
import type { Tree } from '../store/tree.ts'
import { useOf } from './download-count.http.ts'
import { sendEntry } from './jar-entry.http.ts'

export type JarContentsParts = {
  readonly repositories: Repositories
  readonly reader: Reader
  readonly store: ArtifactStore
  readonly tree: Tree
  readonly jars: JarReader
  readonly tickets: Tickets
  readonly sleep: (ms: number) => Promise<void>
}

type Target = {
  readonly jar: JarName
  readonly ticket: string | undefined
  /**
   * Path within the jar. The path of a directory is empty or ends with a slash. Undefined if the
   * URL has no slash after the version.
   */
  readonly entry: string | undefined
  /** The relative URL of the server's root. */
  readonly root: string
  readonly query: string
}

/** Version alias for the highest release, or for the highest SNAPSHOT if there is no release. */
const LATEST = 'latest'

export class JarContentsHttp {
  readonly #parts: JarContentsParts
  readonly #jars: OpenJars

  constructor(parts: JarContentsParts) {
    this.#parts = parts
    this.#jars = new OpenJars(parts.jars, parts.sleep)
  }

  /**
   * Sends a jar entry, or returns an error for the caller to send. The jar is read like any other
   * file, so blocks apply and proxies fetch it.
   */
  async handle(exchange: Exchange): Promise<Refusal | undefined> {
    const { principal, request } = exchange
    const { tickets, repositories, store } = this.#parts
    const target = parseTarget(request.url ?? '')
    if (!target.ok) return maySomewhere(principal, 'read') ? target.error : forbidden()
    const { jar, ticket, entry } = target.value
    const ticketRepository =
      ticket === undefined ? ok(undefined) : await tickets.verify(jar, ticket)
    if (!ticketRepository.ok) return ticketRepository.error
    const hasValidTicket = ticketRepository.value !== undefined
    const usesCredentials = !hasValidTicket && !principal.isAnonymous
    // Without this header, another site could load a script from the jar with the browser's saved
    // credentials. Sandboxed pages also count as another site, so they are opened with a ticket.
    if (usesCredentials) exchange.response.setHeader('Cross-Origin-Resource-Policy', 'same-origin')
    const repository =
      ticketRepository.value === undefined
        ? this.#readableGroup(exchange, jar)
        : repositories.find(ticketRepository.value)
    if (!repository.ok) return repository.error
    if (jar.version === LATEST && !hasValidTicket) {
      return this.#redirectToLatest(exchange, repository.value, target.value)
    }
    const file = await this.#findJar(exchange, repository.value, jar)
    if (!file.ok) {
      const mayBeHidden = !hasValidTicket && this.#needsCredentials(exchange, repository.value)
      return mayBeHidden && file.error.kind === 'not-found' ? forbidden() : file.error
    }
    const isPage = isNavigation(exchange)
    const needsTicket = usesCredentials || (jar.classifier === 'javadoc' && !hasValidTicket)
    if (isPage && needsTicket) {
      const issued = await tickets.issue(jar, file.value.repository)
      if (issued.ok) return redirect(exchange, { ...target.value, ticket: issued.value })
      if (usesCredentials) return issued.error
    }
    // A sandboxed page has no origin, so it can fetch only what all origins may fetch. Allow that
    // only with a ticket, or any site could use a visitor's browser to read anonymously readable
    // files.
    if (hasValidTicket) exchange.response.setHeader('Access-Control-Allow-Origin', '*')
    if (entry === undefined) return redirect(exchange, target.value)
    const opened = await this.#jars.open(file.value)
    if (!opened.ok) return opened.error
    return sendEntry(exchange, store.blobs, { name: jar, jar: opened.value, path: entry, isPage })
  }

  #readableGroup({ principal }: Exchange, jar: JarName): Result<Repository, Refusal> {
    const scope = scopeOf(this.#parts.repositories, principal, undefined)
    if (!scope.ok) return scope
    const members = scope.value.membersFor(artifactDirectoryOf(jar))
    if (members.length === 0) return err(forbidden({ action: 'read', groupId: jar.groupId }))
    return ok({ type: 'group', name: 'public', members })
  }

  #needsCredentials({ principal }: Exchange, readable: Repository): boolean {
    return needsCredentials(this.#parts.repositories, principal, readable)
  }

  async #findJar(
    exchange: Exchange,
    repository: Repository,
    jar: JarName,
  ): Promise<Result<FoundFile, Refusal>> {
    const layout = parseLayout(artifactPath({ ...jar, extension: 'jar' }))
    const { principal } = exchange
    const requestUse = useOf(exchange)
    // Viewing an entry is a use of the jar, but not a download.
    const use =
      requestUse === 'uncounted'
        ? undefined
        : { ...requestUse, isDownload: false, isConditional: false }
    const name = formatGav(jar)
    const notFound = () => err(refusal('not-found', `${name} has no ${jar.classifier} jar.`))
    if (layout.kind !== 'artifact') return notFound()
    const found = await this.#parts.reader.file(repository, layout, use)
    if (found.ok) return found
    const request = { name: repository.name, layout }
    const failure = await withoutHiddenBlock(this.#parts, principal, request, found.error)
    // Replace the reader's message, which may name repositories that the caller cannot see.
    const isMissing = failure.kind === 'not-found' || failure.kind === 'withheld'
    return isMissing ? notFound() : err(failure)
  }

  async #redirectToLatest(
    exchange: Exchange,
    repository: Repository,
    target: Target,
  ): Promise<Refusal | undefined> {
    const { jar } = target
    const versions = await this.#parts.reader.versions(repository, jar)
    if (!versions.ok) return versions.error
    const version = latestOf(versions.value.filter((each) => each !== LATEST))
    if (version !== undefined) {
      return redirect(exchange, { ...target, jar: { ...jar, version }, ticket: undefined })
    }
    if (this.#needsCredentials(exchange, repository)) return forbidden()
    return refusal('not-found', `No hosted repository has ${formatGa(jar)}.`)
  }
}

/**
 * Reports whether the request is a browser navigation. Over plain HTTP, browsers omit
 * `Sec-Fetch-Mode`, but still send `Upgrade-Insecure-Requests`.
 */
function isNavigation({ request: { headers } }: Exchange): boolean {
  return headers['sec-fetch-mode'] === 'navigate' || headers['upgrade-insecure-requests'] === '1'
}

function redirect({ response }: Exchange, target: Target): undefined {
  const { root, jar, ticket, entry = '', query } = target
  const location = `${root}${contentsPath(jar, ticket)}${encodePath(entry)}${query}`
  response.writeHead(302, { Location: location, 'Cache-Control': 'no-store', 'Content-Length': 0 })
  response.end()
  return undefined
}

const TARGET = /^(?:https?:\/\/[^/]*)?\/(javadoc|sources)\/([^?]*)(\?[!-~]*)?$/

function parseTarget(url: string): Result<Target, Refusal> {
  const [, kind, path = '', query = ''] = TARGET.exec(url) ?? []
  const classifier = kind === 'sources' ? kind : 'javadoc'
  const usage = `Use /${classifier}/<groupId>/<artifactId>/<version or ${LATEST}>/.`
  const segments = decodeSegments(path.split('/'))
  const [groupId = '', artifactId = '', version = '', ...rest] = segments
  const file = parseCoordinates(`${groupId}:${artifactId}:jar:${classifier}:${version}`)
  if (!file.ok) return err(refusal('not-found', usage))
  const ticket = TICKET.test(rest[0] ?? '') ? rest[0] : undefined
  const entrySegments = ticket === undefined ? rest : rest.slice(1)
  return ok({
    jar: { classifier, groupId, artifactId, version },
    ticket,
    entry: entrySegments.length === 0 ? undefined : entrySegments.join('/'),
    root: '../'.repeat(segments.length),
    query,
  })
}

/** Percent-decodes path segments. Returns an empty list if any segment is malformed. */
function decodeSegments(segments: readonly string[]): string[] {
  try {
    return segments.map(decodeURIComponent)
  } catch {
    return []
  }
}
