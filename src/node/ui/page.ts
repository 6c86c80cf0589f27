import type { BlueprintStatus } from '../../api-types/blueprints.ts'
import {
  listRepositories,
  listUpstreams,
  type Repository,
  searchArtifacts,
  storesBehind,
} from '../../api-types/repositories.ts'
import type { ClusterAdmin } from '../../cluster/membership/index.ts'
import type { Platform } from '../../platform/platform.driver.ts'
import { challengeOf } from '../../slice/challenge.http.ts'
import { type Exchange, type HttpHandler, maySomewhere, type Principal } from '../../slice/index.ts'
import type { Authenticator } from '../access/authenticator.ts'
import { type InlineService, readMethod } from '../api/admin/read-method.ts'
import { POLICY } from './page-style.ts'
import { deniedPage, type Start, searchPage, startPage } from './page-view.ts'
import { type PublicAddress, shownUrl } from './shown-url.ts'
import { snippetsOf } from './welcome.ts'

export type PageParts = PublicAddress & {
  readonly authenticator: Authenticator
  /** Why the node cannot serve now; undefined when it can. */
  readonly notReady: () => string | undefined
  readonly members: Pick<ClusterAdmin, 'status'>
  readonly platform: Pick<Platform, 'statuses'>
  readonly repository: InlineService
}

/** Serves the start page to browsers: rendered here, for what the reader's role may see. */
export function createPage(parts: PageParts): HttpHandler {
  return async (exchange) => {
    const { request, response, principal } = exchange
    // Browsers ask for credentials only when they are refused something.
    const { pathname, searchParams } = new URL(urlOf(request))
    const isSignIn = pathname === '/sign-in'
    const query = pathname === '/search' ? searchParams.get('q')?.trim() : undefined
    if (isSignIn ? principal.isAnonymous : !maySomewhere(principal, 'read')) {
      const { problem, headers } = challengeOf(principal)
      send(exchange, problem.status, await deniedPage(principal), headers)
    } else if (isSignIn) {
      response.writeHead(303, { Location: './', 'Cache-Control': 'no-store' }).end()
    } else if (query !== undefined && query !== '') {
      const found = await readMethod(parts.repository, searchArtifacts, { text: query }, principal)
      send(exchange, 200, await searchPage(query, found))
    } else {
      send(exchange, 200, await startPage(await startOf(exchange, parts)))
    }
  }
}

function send(
  { request, response }: Exchange,
  status: number,
  page: string,
  headers: Readonly<Record<string, string>> = {},
): void {
  response.writeHead(status, {
    'Content-Type': 'text/html; charset=utf-8',
    'Content-Length': Buffer.byteLength(page),
    'Content-Security-Policy': POLICY,
    'Referrer-Policy': 'same-origin',
    'X-Content-Type-Options': 'nosniff',
    // The page is made for one reader.
    'Cache-Control': 'no-store',
    ...headers,
  })
  response.end(request.method === 'HEAD' ? undefined : page)
}

async function startOf({ request, principal }: Exchange, parts: PageParts): Promise<Start> {
  const { headers } = request
  const baseUrl = shownUrl({ url: urlOf(request), headers }, parts)
  const anonymous = parts.authenticator.anonymous(headers)
  const nowMs = Date.now()
  const [listed, remotes = { remotes: [], silent: [] }] = await Promise.all([
    readMethod(parts.repository, listRepositories, {}, principal),
    readMethod(parts.repository, listUpstreams, {}, principal),
  ])
  return {
    principal,
    snippets: snippetsOf({ baseUrl, anonymous }),
    needsToken: !anonymous.may('deploy'),
    notReadyReason: parts.notReady(),
    repositories: shownTo(principal, listed?.repositories ?? []),
    remotes: principal.may('read') ? remotes : undefined,
    cluster: principal.may('read') ? parts.members.status() : undefined,
    applications: applicationsFor(principal, parts.platform),
    nowMs,
  }
}

/** The guard has checked the host. */
function urlOf({ headers, socket, url = '/' }: Exchange['request']): string {
  const origin = `${'encrypted' in socket ? 'https' : 'http'}://${headers.host ?? 'localhost'}`
  return url.startsWith('/') ? `${origin}${url}` : url
}

function shownTo(principal: Principal, all: readonly Repository[]): readonly Repository[] {
  const isVisible = (name: string) =>
    principal.may('read') ||
    storesBehind(all, name).some((repository) => maySomewhere(principal, 'read', { repository }))
  const shown = all
    .filter(({ name, adminOnly }) => (adminOnly ? principal.may('administer') : isVisible(name)))
    .map((repository) => ({ ...repository, members: repository.members?.filter(isVisible) }))
  // Builds resolve from groups, and nobody looks for artifacts in those for administrators.
  const rankOf = ({ type, adminOnly }: Repository) => (type === 'group' ? 0 : adminOnly ? 2 : 1)
  return shown.sort((a, b) => rankOf(a) - rankOf(b))
}

function applicationsFor(
  { may, releases }: Principal,
  platform: Pick<Platform, 'statuses'>,
): readonly BlueprintStatus[] | undefined {
  if (may('administer')) return platform.statuses()
  if (releases === undefined) return undefined
  return platform.statuses().filter(({ name }) => name === releases)
}
