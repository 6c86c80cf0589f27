import * as z from 'zod'
import type { Author, PlatformRefusal } from '../../platform/index.ts'
import type { Platform } from '../../platform/platform.driver.ts'
import { challengeOf } from '../../slice/challenge.http.ts'
import type { Exchange } from '../../slice/index.ts'
import { sendJson } from '../http/json.ts'
import { RETRY_SOON } from '../http/refusal.ts'
import { announcesMore, readBody, readJson } from '../http/request-body.ts'
import { type ApiRefusal, badRequest, notFound } from './api-refusal.ts'
import { decodedKey } from './client-write.ts'
import { serveRoutes } from './route-api.ts'

/** The HTTP interface for applications: blueprints, instances, logs, services, secrets and audit. */
export class PlatformApi {
  readonly #platform: Platform

  constructor(platform: Platform) {
    this.#platform = platform
  }

  /** Answers a request for what is at `path` below `/api/v1`; undefined also when nothing is there that belongs here. */
  async serve(exchange: Exchange, path: string): Promise<ApiRefusal | undefined> {
    const { pathname, searchParams } = new URL(path, 'http://platform')
    const [, kind = '', encoded = '', part = ''] = pathname.split('/')
    const decoded = decodedKey(encoded)
    if (!decoded.ok) return decoded.error
    const name = decoded.value
    const { principal, request } = exchange
    if (kind === 'routes') return serveRoutes(exchange, name, searchParams, this.#platform)
    const isReleaser = kind === 'blueprints' && principal.releases !== undefined
    if (!principal.may('administer') && !isReleaser) return challengeOf(principal)
    const method = request.method === 'HEAD' ? 'GET' : request.method
    const place = [kind, ...(name === '' ? [] : ['*']), ...(part === '' ? [] : [part])].join('/')
    const route = ROUTES[`${method} ${place}`]
    if (route === undefined) return notFound(`There are ${PLACES}.`)
    const isOther = name !== '' && name !== principal.releases
    if (isReleaser && (isOther || !RELEASER_ROUTES.has(`${method} ${place}`))) {
      return challengeOf(principal)
    }
    return route({ exchange, name, search: searchParams, platform: this.#platform })
  }
}

type Call = {
  readonly exchange: Exchange
  readonly name: string
  readonly search: URLSearchParams
  readonly platform: Platform
}

type Noted = Pick<Call, 'exchange' | 'platform'>

type Route = (call: Call) => Promise<ApiRefusal | undefined>

const ROUTES: Readonly<Record<string, Route>> = {
  'GET blueprints': async ({ exchange, platform }) => {
    const blueprints = platform.statuses().map(({ name, revision, state, slices, routes }) => {
      return { name, revision, state, slices, routes }
    })
    return answer(exchange, { blueprints })
  },
  'POST blueprints': apply,
  'GET blueprints/*': async ({ exchange, name, platform }) => {
    const found = platform.statuses().find((it) => it.name === name)
    if (found === undefined) return unknown(name, platform)
    // Who hears that it is healthy sends requests at once.
    if (found.state === 'healthy') await platform.routes.untilTaken()
    const instances = found.instances.map(async (instance) => {
      if (!TROUBLED.has(instance.state)) return instance
      const { id, reason } = instance
      return { ...instance, log: await platform.logs.excerpt(id, LINES_OF_TROUBLE, reason) }
    })
    return answer(exchange, { ...found, instances: await Promise.all(instances) })
  },
  'DELETE blueprints/*': async ({ exchange, name, search, platform }) => {
    const withData = search.get('data') === 'true'
    const deleted = await platform.deployments.delete(name, authorOf(exchange), withData)
    return deleted.ok ? answer(exchange, summaryOf(deleted.value)) : refusalOf(deleted.error)
  },
  'GET blueprints/*/history': async ({ exchange, name, platform }) => {
    const versions = await platform.history.versions(name)
    if (!versions.ok) return refusalOf({ kind: 'unavailable', detail: versions.error.reason })
    if (versions.value.length === 0) return unknown(name, platform)
    const failed = new Set(platform.state.records.blueprints.get(name)?.record.failed)
    return answer(exchange, {
      versions: versions.value.map((past) => {
        return { ...summaryOf(past), hasFailed: failed.has(past.revision), text: past.text }
      }),
    })
  },
  'POST blueprints/*/promote': async ({ exchange, name, platform }) => {
    const done = await platform.deployments.promote(name, authorOf(exchange))
    return done.ok ? answer(exchange, summaryOf(done.value), 202) : refusalOf(done.error)
  },
  'POST blueprints/*/rollback': async ({ exchange, name, platform }) => {
    const body = await readJson(exchange, Rollback)
    if (body === 'cut') return undefined
    if (body === undefined) return badRequest('The body names the revision or is {}.')
    const done = await platform.deployments.rollback(name, body.revision, authorOf(exchange))
    return done.ok ? answer(exchange, summaryOf(done.value), 202) : refusalOf(done.error)
  },
  'GET blueprints/*/log': log,
  'GET instances': async ({ exchange, platform }) =>
    answer(exchange, { instances: platform.instances() }),
  'GET services': async ({ exchange, platform }) => {
    const services = await platform.services.list()
    if (!services.ok) return refusalOf(services.error)
    const installable = await platform.services.installable(services.value)
    return answer(exchange, { services: services.value, installable })
  },
  'POST services': async (call) => {
    const { exchange, platform } = call
    const body = await readJson(exchange, Named)
    if (body === 'cut') return undefined
    if (body === undefined) return badRequest('The body names the service: {"name":"caching"}.')
    const installed = await platform.services.install(body.name)
    if (!installed.ok) return refusalOf(installed.error)
    await noted(call, 'install', `service ${body.name}`)
    return answer(exchange, installed.value, 201)
  },
  'PUT services/*': async (call) => {
    const { exchange, name, platform } = call
    const body = await readJson(exchange, Versioned)
    if (body === 'cut') return undefined
    if (body === undefined) return badRequest('The body names the version: {"version":"1.2.0"}.')
    const changed = await platform.services.change(name, body.version)
    if (!changed.ok) return refusalOf(changed.error)
    await noted(call, 'upgrade', `service ${name} to ${body.version}`)
    return answer(exchange, changed.value, 202)
  },
  'GET secrets': async ({ exchange, platform }) =>
    answer(exchange, { secrets: platform.secrets.list() }),
  'PUT secrets/*': async (call) => {
    const { exchange, name, platform } = call
    const value = await readBytes(exchange, SECRET_BYTES_MAX)
    if (!(value instanceof Uint8Array)) return value
    const set = await platform.secrets.set(name, value)
    if (!set.ok) return refusalOf(set.error)
    await noted(call, 'set', `secret ${name}`)
    return answer(exchange, set.value)
  },
  'DELETE secrets/*': async (call) => {
    const { exchange, name, platform } = call
    const removed = await platform.secrets.remove(name)
    if (!removed.ok) return refusalOf(removed.error)
    await noted(call, 'delete', `secret ${name}`)
    return answer(exchange, removed.value)
  },
  'GET audit': async ({ exchange, search, platform }) => {
    const count = Number(search.get('count') ?? ENTRIES)
    const wanted = Math.max(1, Math.min(count || ENTRIES, ENTRIES_MAX))
    const entries = await platform.history.audit(wanted, Date.now())
    return entries.ok
      ? answer(exchange, { entries: entries.value })
      : refusalOf({ kind: 'unavailable', detail: entries.error.reason })
  },
}

/** An instance in one of these states is shown with the end of its log. */
const TROUBLED: ReadonlySet<string> = new Set(['waiting', 'failed'])
const LINES_OF_TROUBLE = 10

/** The requests for tokens that are bound to a blueprint. The name of one that is applied is in its file. */
const RELEASER_ROUTES = new Set([
  'POST blueprints',
  'POST blueprints/*/promote',
  'POST blueprints/*/rollback',
  'GET blueprints/*',
  'GET blueprints/*/log',
])

const PLACES =
  '/api/v1/blueprints, …/<name>, …/<name>/history, …/<name>/promote, …/<name>/rollback, …/<name>/log, /api/v1/instances, /api/v1/services/<name>, /api/v1/secrets/<name>, /api/v1/routes and /api/v1/audit'

async function apply({ exchange, search, platform }: Call): Promise<ApiRefusal | undefined> {
  const bytes = await readBytes(exchange, BLUEPRINT_BYTES_MAX)
  if (!(bytes instanceof Uint8Array)) return bytes
  const isDryRun = search.get('dry-run') === 'true'
  const share = search.get('canary')
  const percent = share === null ? undefined : Number(share)
  if (percent !== undefined && !(Number.isInteger(percent) && percent >= 1 && percent <= 100)) {
    return badRequest('The share of a canary is a whole number of percent, 1 to 100.')
  }
  const applied = await platform.deployments.apply(bytes, authorOf(exchange), { isDryRun, percent })
  if (!applied.ok) return refusalOf(applied.error)
  const { changes, superfluous, notes, settings } = applied.value
  const told = {
    changes,
    superfluous,
    settings,
    notes: [...notes, ...platform.statusReports.notes()],
  }
  const summary = { ...summaryOf(applied.value), ...told }
  return answer(exchange, summary, isDryRun ? 200 : 202)
}

/** Sends log lines as JSON documents, one a line; with `follow` until the client disconnects. */
async function log({ exchange, name, search, platform }: Call): Promise<ApiRefusal | undefined> {
  const { response, request } = exchange
  const owner = [name, search.get('slice'), search.get('instance')].filter(Boolean).join('.')
  const count = Math.max(0, Math.min(Number(search.get('lines') ?? LINES) || 0, LINES_MAX))
  const isFollowing = search.get('follow') === 'true'
  const lines = isFollowing ? [] : await platform.logs.last(owner, count)
  // What was deleted has left its logs.
  if (lines.length === 0 && (await platform.logs.last(owner, 1)).length === 0) {
    const found = platform.statuses().find((it) => it.name === name)
    if (found === undefined) return unknown(name, platform)
    const slice = search.get('slice')
    const names = found.slices.map((it) => it.name)
    if (slice !== null && !names.includes(slice)) {
      return notFound(`${name} has no slice '${slice}'. There are ${names.join(', ') || 'none'}.`)
    }
  }
  response.writeHead(200, { 'Content-Type': 'application/x-ndjson' })
  if (request.method === 'HEAD') {
    response.end()
    return undefined
  }
  if (!isFollowing) {
    response.end(lines.map((line) => `${JSON.stringify(line)}\n`).join(''))
    return undefined
  }
  const left = new AbortController()
  response.on('close', () => left.abort())
  response.flushHeaders()
  // Clients and proxies give up a connection on which nothing comes.
  const beat = setInterval(() => response.write('\n'), BEAT_MS)
  response.on('close', () => clearInterval(beat))
  const over = AbortSignal.any([left.signal, platform.stopping])
  for await (const line of platform.logs.follow(owner, count, over)) {
    if (over.aborted) break
    if (response.write(`${JSON.stringify(line)}\n`)) continue
    await new Promise((resolve) => {
      response.once('drain', resolve)
      response.once('close', resolve)
    })
  }
  response.end()
  return undefined
}

/** A blueprint names dozens of slices at most, and is kept as control state, whose values have 64 KiB. */
const BLUEPRINT_BYTES_MAX = 16 * 1_024
/** A certificate with its key. */
const SECRET_BYTES_MAX = 32 * 1_024
const BEAT_MS = 20_000
const LINES = 100
const LINES_MAX = 10_000
const ENTRIES = 50
const ENTRIES_MAX = 1_000

const Rollback = z.strictObject({ revision: z.int().min(1).optional() })
const Named = z.strictObject({ name: z.string().min(1) })
const Versioned = z.strictObject({ version: z.string().min(1) })

async function readBytes(
  exchange: Exchange,
  bytesMax: number,
): Promise<Buffer | ApiRefusal | undefined> {
  const { request } = exchange
  const tooLarge = badRequest(`This takes at most ${bytesMax / 1_024} KiB.`)
  if (announcesMore(request, bytesMax)) return tooLarge
  exchange.acceptBody()
  const body = await readBody(request, bytesMax)
  if (!body.ok) return body.error.kind === 'cut' ? undefined : tooLarge
  return body.value
}

function authorOf({ principal, request }: Exchange): Author {
  const { name: by, releases } = principal
  return { by, releases, from: request.socket.remoteAddress ?? '' }
}

function summaryOf({ name, revision, appliedMs, by, slices }: Summarized) {
  const told = slices.map((it) => ({
    name: it.name,
    artifact: it.artifact,
    instances: it.instances,
  }))
  return { name, revision, appliedMs, by, slices: told }
}

type Summarized = {
  readonly name: string
  readonly revision: number
  readonly appliedMs: number
  readonly by: string
  readonly slices: readonly {
    readonly name: string
    readonly artifact: string
    readonly instances: number
  }[]
}

function answer({ request, response }: Exchange, value: object, status = 200): undefined {
  sendJson(response, status, value, request.method)
}

function unknown(name: string, platform: Platform): ApiRefusal {
  return refusalOf(platform.deployments.unknown(name))
}

/** Tells who has changed `subject`. That it was changed matters more than the note. */
export async function noted(
  { exchange, platform }: Noted,
  action: string,
  subject: string,
): Promise<void> {
  await platform.history.note({ ...authorOf(exchange), action, subject, timeMs: Date.now() })
}

const STATUS: Readonly<Record<PlatformRefusal['kind'], readonly [number, string]>> = {
  invalid: [422, 'Invalid'],
  'not-found': [404, 'Not found'],
  forbidden: [403, 'Forbidden'],
  conflict: [409, 'Conflict'],
  unavailable: [503, 'Unavailable'],
  'outcome-unknown': [504, 'Outcome unknown'],
}

const WHO_ANSWERS = 'aether cluster status shows which nodes answer.'

export function refusalOf({ kind, detail, faults, ...more }: PlatformRefusal): ApiRefusal {
  const [status, title] = STATUS[kind]
  const next = more.next ?? (status >= 500 ? WHO_ANSWERS : undefined)
  const problem = { status, title, detail, kind, ...(next && { next }), ...(faults && { faults }) }
  return status === 503 ? { problem, headers: RETRY_SOON } : { problem }
}
