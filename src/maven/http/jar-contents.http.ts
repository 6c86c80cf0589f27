/** `/javadoc/` and `/sources/`, then `<groupId>/<artifactId>/<version>/[<ticket>/]<entry>`. */
import { err, ok, type Result } from '../../base/result.ts'
import { type Exchange, maySomewhere } from '../../slice/index.ts'
import { artifactPath, parseCoordinates } from '../model/coordinates.ts'
import { parseLayout } from '../model/layout.ts'
import { encodePath } from '../model/path.ts'
import { forbidden, type Refusal, refusal } from '../model/refusal.ts'
import { withoutHiddenBlock } from '../policy/access/hidden-blocks.ts'
import { needsCredentials } from '../policy/access/readable.ts'
import { artifactDirectoryOf, scopeOf } from '../policy/access/scope.ts'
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
  /** Empty, or with a slash at its end, for a directory. Undefined lacks the version's slash. */
  readonly entry: string | undefined
  /** The relative URL of the server's root. */
  readonly root: string
  readonly query: string
}

/** Stands for the highest release. */
const LATEST = 'latest'

export class JarContentsHttp {
  readonly #parts: JarContentsParts
  readonly #jars: OpenJars

  constructor(parts: JarContentsParts) {
    this.#parts = parts
    this.#jars = new OpenJars(parts.jars, parts.sleep)
  }

  /**
   * Answers, or returns why not. The jar is read like any file: blocks apply, and proxies fetch.
   */
  async answer(exchange: Exchange): Promise<Refusal | undefined> {
    const { principal, request } = exchange
    const { tickets, repositories, store } = this.#parts
    const target = parseTarget(request.url ?? '')
    if (!target.ok) return maySomewhere(principal, 'read') ? target.error : forbidden()
    const { jar, ticket, entry } = target.value
    const granted = ticket === undefined ? ok(undefined) : await tickets.verify(jar, ticket)
    if (!granted.ok) return granted.error
    const usesCredentials = granted.value === undefined && !principal.isAnonymous
    // Otherwise another site could load a script of the jar with the credentials that a browser
    // remembers. Sandboxed pages count as another site too, so they are opened with a ticket.
    if (usesCredentials) exchange.response.setHeader('Cross-Origin-Resource-Policy', 'same-origin')
    const repository =
      granted.value === undefined ? this.#readable(exchange, jar) : repositories.find(granted.value)
    if (!repository.ok) return repository.error
    if (jar.version === LATEST && granted.value === undefined) {
      return this.#toLatest(exchange, repository.value, target.value)
    }
    const file = await this.#fileOf(exchange, repository.value, jar)
    if (!file.ok) {
      const isHidden = !granted.value && this.#hidesMembers(exchange, repository.value)
      return isHidden && file.error.kind === 'not-found' ? forbidden() : file.error
    }
    const isPage = isNavigation(exchange)
    const needsTicket = usesCredentials || (jar.classifier === 'javadoc' && !granted.value)
    if (isPage && needsTicket) {
      const issued = await tickets.issue(jar, file.value.repository)
      if (issued.ok) return redirect(exchange, { ...target.value, ticket: issued.value })
      if (usesCredentials) return issued.error
    }
    // A sandboxed page has no origin, so it can fetch only what every origin may. Without a ticket
    // that would let any site read what anonymous may, through the browser of a visitor.
    if (granted.value) exchange.response.setHeader('Access-Control-Allow-Origin', '*')
    if (entry === undefined) return redirect(exchange, target.value)
    const opened = await this.#jars.open(file.value)
    if (!opened.ok) return opened.error
    return sendEntry(exchange, store.blobs, { name: jar, jar: opened.value, path: entry, isPage })
  }

  #readable({ principal }: Exchange, jar: JarName): Result<Repository, Refusal> {
    const scope = scopeOf(this.#parts.repositories, principal, undefined)
    if (!scope.ok) return scope
    const members = scope.value.membersFor(artifactDirectoryOf(jar))
    if (members.length === 0) return err(forbidden({ action: 'read', groupId: jar.groupId }))
    return ok({ type: 'group', name: 'public', members })
  }

  #hidesMembers({ principal }: Exchange, readable: Repository): boolean {
    return needsCredentials(this.#parts.repositories, principal, readable)
  }

  async #fileOf(
    exchange: Exchange,
    repository: Repository,
    jar: JarName,
  ): Promise<Result<FoundFile, Refusal>> {
    const layout = parseLayout(artifactPath({ ...jar, extension: 'jar' }))
    const { principal } = exchange
    const counted = useOf(exchange)
    const use = counted && { ...counted, isDownload: false }
    const read =
      layout.kind === 'artifact'
        ? await this.#parts.reader.file(repository, layout, use)
        : undefined
    const request = { name: repository.name, layout }
    const found =
      read?.ok === false
        ? err(await withoutHiddenBlock(this.#parts, principal, request, read.error))
        : read
    // The reader's own words may name repositories that the caller cannot see.
    const isMissing = !found || (!found.ok && /^(?:not-found|withheld)$/.test(found.error.kind))
    const name = `${jar.groupId}:${jar.artifactId}:${jar.version}`
    return isMissing ? err(refusal('not-found', `${name} has no ${jar.classifier} jar.`)) : found
  }

  async #toLatest(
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
    if (this.#hidesMembers(exchange, repository)) return forbidden()
    return refusal('not-found', `No hosted repository has ${jar.groupId}:${jar.artifactId}.`)
  }
}

/** Whether a browser opens a page. Over plain HTTP it sends only the second header. */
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
  const segments = decoded(path.split('/'))
  const [groupId = '', artifactId = '', version = '', ...rest] = segments
  const file = parseCoordinates(`${groupId}:${artifactId}:jar:${classifier}:${version}`)
  if (!file.ok) return err(refusal('not-found', usage))
  const ticket = TICKET.test(rest[0] ?? '') ? rest.shift() : undefined
  return ok({
    jar: { classifier, groupId, artifactId, version },
    ticket,
    entry: rest.length === 0 ? undefined : rest.join('/'),
    root: '../'.repeat(segments.length),
    query,
  })
}

/** None if one is malformed. */
function decoded(segments: readonly string[]): string[] {
  try {
    return segments.map(decodeURIComponent)
  } catch {
    return []
  }
}
