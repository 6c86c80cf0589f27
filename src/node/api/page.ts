import * as z from 'zod'
import type { Result } from '../../base/result.ts'
import type { ClusterAdmin } from '../../cluster/membership/index.ts'
import type { BlueprintStatus } from '../../platform/index.ts'
import type { Platform } from '../../platform/platform.driver.ts'
import { challengeOf } from '../../slice/challenge.http.ts'
import type { Exchange, HttpHandler, Principal } from '../../slice/index.ts'
import type { Authenticator } from '../access/authenticator.ts'
import { POLICY } from './page-style.ts'
import { deniedPage, type Shown, type Start, searchPage, startPage } from './page-view.ts'
import { summarise } from './remote-summary.ts'
import type { RepositoryRefusal } from './repository-api.ts'
import { type PublicAddress, shownUrl } from './shown-url.ts'
import { snippetsOf } from './welcome.ts'

export type PageParts = PublicAddress & {
  readonly authenticator: Authenticator
  /** Why the node cannot serve now; undefined when it can. */
  readonly notReady: () => string | undefined
  readonly members: Pick<ClusterAdmin, 'status'>
  readonly platform: Pick<Platform, 'remotes' | 'statuses'>
  readonly repositories: SearchClient & { readonly list: () => Promise<Result<unknown, unknown>> }
}

/** What the repository's slice finds. */
export type SearchClient = {
  readonly search: (text: string) => Promise<Result<unknown, RepositoryRefusal>>
}

/** Serves the start page to browsers: rendered here, for what the reader's role may see. */
export function pageHandler(parts: PageParts): HttpHandler {
  return async (exchange) => {
    const { request, response, principal } = exchange
    // Browsers ask for credentials only when they are refused something.
    const { pathname, searchParams } = new URL(urlOf(request))
    const isSignIn = pathname === '/sign-in'
    const query = pathname === '/search' ? searchParams.get('q')?.trim() : undefined
    if (isSignIn ? principal.isAnonymous : !principal.may('read')) {
      const { problem, headers } = challengeOf(principal)
      send(exchange, problem.status, await deniedPage(principal), headers)
    } else if (isSignIn) {
      response.writeHead(303, { Location: './', 'Cache-Control': 'no-store' }).end()
    } else if (query !== undefined && query !== '') {
      const found = await parts.repositories.search(query)
      send(exchange, 200, await searchPage(query, Found.safeParse(found.ok && found.value).data))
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
    // It is made for one reader.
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
  const [listed, reports] = await Promise.all([parts.repositories.list(), parts.platform.remotes()])
  return {
    principal,
    snippets: snippetsOf({ baseUrl, anonymous }),
    needsToken: !anonymous.may('deploy'),
    obstacle: parts.notReady(),
    repositories: shownTo(principal, listed),
    remotes: summarise(reports, nowMs),
    cluster: parts.members.status(),
    applications: applicationsFor(principal, parts.platform),
    nowMs,
  }
}

/** The guard has checked the host. */
function urlOf({ headers, socket, url = '/' }: Exchange['request']): string {
  const origin = `${'encrypted' in socket ? 'https' : 'http'}://${headers.host ?? 'localhost'}`
  return url.startsWith('/') ? `${origin}${url}` : url
}

const Found = z.object({
  artifacts: z.array(
    z.object({
      groupId: z.string(),
      artifactId: z.string(),
      version: z.string(),
      versions: z.number(),
      repositories: z.array(z.string()),
    }),
  ),
  isComplete: z.boolean(),
})

const Repositories = z.array(
  z.object({
    name: z.string(),
    type: z.string(),
    members: z.array(z.string()).optional(),
    adminOnly: z.boolean().optional(),
  }),
)

function shownTo(principal: Principal, listed: Result<unknown, unknown>): readonly Shown[] {
  const all = Repositories.safeParse(listed.ok ? listed.value : []).data ?? []
  const shown = all.filter(({ adminOnly }) => !adminOnly || principal.may('administer'))
  // Builds resolve from groups, and nobody looks for artifacts in those for administrators.
  const rankOf = ({ type, adminOnly }: (typeof all)[number]) =>
    type === 'group' ? 0 : adminOnly ? 2 : 1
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
