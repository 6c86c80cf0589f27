import { ok, type Result } from '../../base/result.ts'
import { SingleFlight } from '../../base/single-flight.ts'
import { type Exchange, maySomewhere, type Principal } from '../../slice/index.ts'
import { encodePath, type RequestPath } from '../model/path.ts'
import { forbidden, type Refusal, refusal } from '../model/refusal.ts'
import { findBrowsable, visibleRepositories } from '../policy/access/readable.ts'
import { type Child, type ListingParts, listDirectory, renderListing } from '../read/listing.ts'
import type { Repositories, Repository } from '../repositories/repository.ts'
import { generatedHead, type Head } from './head.http.ts'
import { sendBytes } from './response.http.ts'

type DirectoryParts = ListingParts & { readonly repositories: Repositories }

type Page = { readonly head: Head; readonly bytes: Uint8Array }

/**
 * Serves HTML directory listings. Each method sends the response, or returns an error for the
 * caller to send.
 */
export class DirectoryHttp {
  readonly #parts: DirectoryParts
  readonly #listings = new SingleFlight<Result<Page | undefined, Refusal>>()

  constructor(parts: DirectoryParts) {
    this.#parts = parts
  }

  listRepositories(exchange: Exchange): Refusal | undefined {
    if (!maySomewhere(exchange.principal, 'read')) return forbidden()
    const visible = visibleRepositories(this.#parts.repositories, exchange.principal)
    const names = visible.map(({ name }) => name).sort()
    const children = names.map((name) => ({ name, isDirectory: true }))
    const { head, bytes } = renderPage([], children)
    sendBytes(exchange, head, bytes)
    return undefined
  }

  async list(exchange: Exchange, target: RequestPath): Promise<Refusal | undefined> {
    const { principal } = exchange
    const { repository: name, path } = target
    const repository = findBrowsable(this.#parts.repositories, principal, name, path)
    if (!repository.ok) return repository.error
    const render = () => this.#render(repository.value, path, principal)
    // Concurrent requests share one rendering only if their principals can read everything.
    const listed = await (principal.may('read')
      ? this.#listings.run(`${name}/${path}`, render)
      : render())
    if (!listed.ok) return listed.error
    if (listed.value === undefined) {
      return refusal('not-found', `'${name}' has no directory ${path}/.`)
    }
    sendBytes(exchange, listed.value.head, listed.value.bytes)
    return undefined
  }

  async #render(
    repository: Repository,
    path: string,
    principal: Principal,
  ): Promise<Result<Page | undefined, Refusal>> {
    const children = await listDirectory(this.#parts, repository, path, principal)
    if (!children.ok) return children
    if (children.value === undefined && path !== '') return ok(undefined)
    const names = path.split('/').filter(Boolean)
    return ok(renderPage([repository.name, ...names], children.value ?? []))
  }
}

/**
 * Redirects to the directory URL with a trailing slash, which the listing's relative links need.
 */
export function redirectToListing({ response }: Exchange, name: string): undefined {
  response.writeHead(301, { Location: `${encodePath(name)}/`, 'Content-Length': 0 }).end()
  return undefined
}

function renderPage(path: readonly string[], children: readonly Child[]): Page {
  const bytes = Buffer.from(renderListing(path, children))
  return { head: generatedHead('text/html; charset=utf-8', bytes), bytes }
}
