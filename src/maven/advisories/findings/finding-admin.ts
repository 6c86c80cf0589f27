/**
 * The admin methods behind `aether advisories list`, `aether advisories check` and the library
 * page.
 */

import type { AdvisorySetStatus } from '../../../api-types/advisories.ts'
import { type Contents, listGaps } from '../../../api-types/contents.ts'
import type { Infer } from '../../../api-types/endpoint.ts'
import * as api from '../../../api-types/findings.ts'
import { getLibrary } from '../../../api-types/library.ts'
import { concat, text } from '../../../base/bytes.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { Semaphore } from '../../../base/semaphore.ts'
import {
  type AdminCall,
  type AdminMethod,
  defineAdminMethod,
  type Principal,
} from '../../../slice/index.ts'
import { formatGav, parseGav } from '../../model/coordinates.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import { visibleBlockOn } from '../../policy/access/hidden-blocks.ts'
import { type Scope, scopeOf } from '../../policy/access/scope.ts'
import { orRefusal, orThrow } from '../../store/read-failure.ts'
import { isIndexable } from '../contents/names.ts'
import { describeLibrary, type LibraryParts } from '../library/library-versions.ts'
import type { Matcher } from '../osv/matcher.ts'
import { checkContents } from './checked.ts'
import { findFamilies } from './families.ts'
import { type FindingList, type FindingQuery, findAll } from './finding-list.ts'
import { FindingSummaries } from './finding-summaries.ts'

export type FindingsOptions = Pick<LibraryParts, 'advisories' | 'contents' | 'repositories'>

/** `closed` is aborted when the service stops. */
export type FindingParts = LibraryParts & { readonly closed: AbortSignal }

type AsyncResult<T> = Promise<Result<T, Refusal>>

/**
 * Size limit of an uploaded inventory. The inventory of a war with a thousand jars is about 1 MB.
 */
const INVENTORY_BYTES_MAX = 16 * 1_024 * 1_024

/**
 * Limits on listings. Each reads every hosted artifact with a finding, and any reader may request
 * one.
 */
const CONCURRENT_LISTINGS_MAX = 1
const LISTINGS_WAITING_MAX = 16

const BUSY = refusal('unavailable', 'Too many concurrent requests to list findings. Try again.')

const NOT_CHECKED = { findings: [], components: 0, doubts: [] }

/** Defines the methods. `options` is called for each request, because the service may restart. */
export function findingMethods(options: () => FindingParts): AdminMethod[] {
  const listings = new Semaphore(CONCURRENT_LISTINGS_MAX, LISTINGS_WAITING_MAX)
  const summaries = new FindingSummaries(() => options().store.nowMs())

  /**
   * Runs `work` with the matcher and the caller's scope. Returns `unchecked` instead if no
   * advisories are loaded.
   */
  async function withMatcher<T extends object>(
    { principal, repository }: { principal: Principal; repository?: string | undefined },
    unchecked: T,
    work: (matcher: Matcher, scope: Scope) => AsyncResult<T>,
  ): AsyncResult<T & { advisories?: AdvisorySetStatus | undefined }> {
    const scope = scopeOf(options().repositories, principal, repository)
    if (!scope.ok) return scope
    const matcher = await options().advisories.current()
    if (!matcher.ok) return matcher
    const { status } = matcher.value
    const result = status === undefined ? ok(unchecked) : await work(matcher.value, scope.value)
    return result.ok ? ok({ ...result.value, advisories: status }) : result
  }

  async function list(matcher: Matcher, query: FindingQuery): AsyncResult<FindingList> {
    const find = () => orRefusal(findAll(options().contents, matcher, query))
    const found = await (query.parts.includes('hosted') ? listings.run(find) : find())
    if (query.signal.aborted) return err(refusal('unavailable', 'The node is stopping. Try again.'))
    return found ?? err(BUSY)
  }

  /** Returns a function that adds its family and its block to one of the upgrades. */
  async function completing(
    matcher: Matcher,
    { principal }: Scope,
    upgrades: readonly api.Upgrade[],
  ) {
    // Use all repositories, since the libraries are not in the one that a request names.
    const scope = orThrow(scopeOf(options().repositories, principal, undefined))
    const withFamily = await findFamilies(options(), scope, matcher, upgrades)
    const blocks = new Map<string, api.Upgrade['blocked']>()
    for (const { component } of upgrades) {
      blocks.set(
        component,
        orThrow(await visibleBlockOn(options(), principal, parseGav(component))),
      )
    }
    return (upgrade: api.Upgrade) => ({
      ...withFamily(upgrade),
      blocked: blocks.get(upgrade.component),
    })
  }

  async function check(matcher: Matcher, scope: Scope, contents: Contents) {
    const { upgrades = [], ...checked } = checkContents(matcher, contents)
    return { ...checked, upgrades: upgrades.map(await completing(matcher, scope, upgrades)) }
  }

  async function checkResult(matcher: Matcher, scope: Scope, contents: Result<Contents, Refusal>) {
    return contents.ok ? ok(await check(matcher, scope, contents.value)) : contents
  }

  return [
    defineAdminMethod(api.listFindings, (input, { principal, signal }) => {
      const { running, latest, severity, application, repository, limit } = input
      const emptyListing: Listing = { findings: [], total: 0, dismissed: 0, doubts: [] }
      const requester = { principal, repository }
      return withMatcher<Listing>(requester, emptyListing, async (matcher, scope) => {
        if (running && repository !== undefined) return err(CONFLICTING_FILTERS)
        const defaultParts = repository === undefined ? BOTH : HOSTED
        const parts = running ? RUNNING : defaultParts
        const query = { scope, parts, isLatestOnly: latest, severity, application, signal }
        const found = await list(matcher, query)
        if (!found.ok) return found
        const { findings, libraries } = found.value
        const complete = await completing(
          matcher,
          scope,
          libraries.flatMap((it) => it.upgrades),
        )
        return ok({
          ...found.value,
          findings: findings.slice(0, limit),
          total: findings.length,
          libraries: libraries
            .slice(0, limit)
            .map((it) => ({ ...it, upgrades: it.upgrades.map(complete) })),
          totalLibraries: libraries.length,
        })
      })
    }),

    defineAdminMethod(api.summarizeFindings, (_, { principal }) =>
      withMatcher<{ summary?: api.FindingSummary }>({ principal }, {}, async (matcher, scope) => {
        // Visitors share the listing, so it continues when the first one leaves the page.
        const query = { scope, parts: BOTH, isLatestOnly: true, signal: options().closed }
        const summary = await summaries.of(principal, () => list(matcher, query))
        return summary.ok ? ok({ summary: summary.value }) : summary
      }),
    ),

    defineAdminMethod(listGaps, async ({ repository, limit }, { principal }) => {
      const scope = scopeOf(options().repositories, principal, repository)
      if (!scope.ok) return scope
      return (await listings.run(() => options().contents.gaps(scope.value, limit))) ?? err(BUSY)
    }),

    defineAdminMethod(getLibrary, async (input, { principal }) => {
      // Use all repositories: the library's users are in hosted repositories, whichever is browsed.
      const scope = scopeOf(options().repositories, principal, undefined)
      return scope.ok ? describeLibrary(options(), scope.value, input) : scope
    }),

    defineAdminMethod(api.checkVersion, ({ repository, ...version }, { principal }) =>
      withMatcher<api.AdvisoryCheck>(
        { principal, repository },
        NOT_CHECKED,
        async (matcher, scope) =>
          checkResult(matcher, scope, await options().contents.ofCheckedVersion(scope, version)),
      ),
    ),

    defineAdminMethod(api.checkJar, async (_, call) => {
      const inventory = await readInventory(call)
      if (!inventory.ok) return inventory
      const { as: name, fetchMissing } = inventory.value
      if (name !== undefined && !isGavName(name)) {
        return err(refusal('invalid', `"${name}" is not group:artifact:version.`))
      }
      const as = name === undefined ? undefined : parseGav(name)
      return withMatcher<api.AdvisoryCheck>(call, NOT_CHECKED, async (matcher, scope) =>
        checkResult(
          matcher,
          scope,
          await options().contents.ofLocalFile(
            scope,
            { inventory: inventory.value, as },
            fetchMissing,
          ),
        ),
      )
    }),

    defineAdminMethod(api.checkApplication, ({ blueprint }, call) =>
      withMatcher<Application>(call, { slices: [] }, async (matcher, scope) => {
        const running = await options().contents.running(scope, blueprint)
        if (!running.ok) return running
        const slices = running.value.slices.map(async ({ contents, ...slice }) => {
          return { ...slice, ...(await check(matcher, scope, contents)) }
        })
        return ok({ slices: await Promise.all(slices) })
      }),
    ),
  ]
}

type Listing = Infer<typeof api.listFindings.output>
type Application = Infer<typeof api.checkApplication.output>

const RUNNING = ['running'] as const
const HOSTED = ['hosted'] as const
const BOTH = ['running', 'hosted'] as const

const CONFLICTING_FILTERS = refusal(
  'invalid',
  'Request findings for either running applications or a repository, not both.',
)

/** Reports whether `name` is a valid `g:a:v`, without further parts. */
function isGavName(name: string): boolean {
  const gav = parseGav(name)
  return isIndexable(gav) && formatGav(gav) === name
}

async function readInventory({ body }: AdminCall): AsyncResult<api.SentInventory> {
  const pieces: Uint8Array[] = []
  let sizeBytes = 0
  try {
    for await (const piece of body?.() ?? []) {
      sizeBytes += piece.length
      if (sizeBytes > INVENTORY_BYTES_MAX) {
        return err(refusal('too-large', 'The jar contains too many nested jars to be checked.'))
      }
      pieces.push(new Uint8Array(piece))
    }
    return ok(api.SentInventory.parse(JSON.parse(text(concat(pieces)))))
  } catch {
    return err(
      refusal(
        'invalid',
        'The request body must be a jar inventory, as sent by: aether advisories check <jar>',
      ),
    )
  }
}
