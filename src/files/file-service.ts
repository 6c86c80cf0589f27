import type { Log, ServiceView } from 'aether/slice'
import { ownValue } from '../base/own-value.ts'
import { ok } from '../base/result.ts'
import type { Reply } from './operations/call.ts'
import { route } from './operations/routing.ts'
import { Payload } from './protocol/payload.ts'
import { parseRequest, type RequestHead } from './protocol/request.ts'
import { verifySignature } from './protocol/signature.ts'
import type { Outcome } from './refusal.ts'
import { BlueprintStore, readOwners } from './store/blueprint-store.ts'
import type { Host } from './store/host.ts'
import { Transfers } from './store/transfers.ts'

/** As `service.toml` declares them for a blueprint: in bytes and milliseconds. */
export type BlueprintSettings = { readonly quota: number; readonly abortUploadsAfter: number }

/** `operation` is empty when the request was refused before that was known. */
export type Answer = { readonly operation: string; readonly outcome: Outcome<Reply> }

/** The S3 service without its sockets and timers. Every node's process can answer every request. */
export class FileService {
  readonly #host: Host
  readonly #domains: readonly string[]
  readonly #transfers = new Transfers()
  readonly #stores = new Map<string, BlueprintStore>()
  #blueprints: ServiceView['blueprints'] = {}

  /** In a host name, what precedes one of `domains` is a bucket. */
  constructor(host: Host, domains: readonly string[]) {
    this.#host = host
    this.#domains = domains
  }

  /** The blueprints that require the service. Only their keys are valid. */
  use(blueprints: ServiceView['blueprints']): void {
    this.#blueprints = blueprints
  }

  /** `body` is read only if the request needs it. It may end early, but does not throw. */
  async answer(head: RequestHead, body: AsyncIterable<Uint8Array>): Promise<Answer> {
    const parsed = parseRequest(head, this.#domains)
    if (!parsed.ok) return { operation: '', outcome: parsed }
    // First, since forms and the preflights of CORS have no signature, and deserve their 501.
    const routed = route(parsed.value)
    if (!routed.ok) return { operation: '', outcome: routed }
    const operation = routed.value.route.name
    const signed = verifySignature(parsed.value, (key) => this.secretOf(key), this.#host.nowMs())
    if (!signed.ok) return { operation, outcome: signed }
    const { request } = routed.value
    const outcome = await routed.value.route.run({
      request,
      store: this.storeOf(signed.value.accessKeyId),
      payload: (options) => Payload.open(request.headers, signed.value, body, options),
    })
    return { operation, outcome }
  }

  secretOf(blueprint: string): string | undefined {
    return ownValue(this.#blueprints, blueprint)?.secret
  }

  /** Undefined for a blueprint that does not require the service. */
  settingsOf(blueprint: string): BlueprintSettings | undefined {
    return ownValue(this.#blueprints, blueprint)?.settings as BlueprintSettings | undefined
  }

  storeOf(blueprint: string): BlueprintStore {
    const store =
      this.#stores.get(blueprint) ?? new BlueprintStore(this.#host, blueprint, this.#transfers)
    this.#stores.set(blueprint, store)
    store.quota.limitBytes = this.settingsOf(blueprint)?.quota ?? 0
    return store
  }

  /** Those that require the service, and those that have left buckets behind. Ascending. */
  async blueprints(): Promise<Outcome<readonly string[]>> {
    const owners = await readOwners(this.#host)
    if (!owners.ok) return owners
    return ok([...new Set([...Object.keys(this.#blueprints), ...owners.value])].sort())
  }

  /** Removes abandoned uploads and garbage. What fails is left for the next call. */
  async cleanUp(log: Log): Promise<void> {
    const blueprints = await this.blueprints()
    for (const blueprint of blueprints.ok ? blueprints.value : []) {
      // Without a key nobody can go on with an upload, but the blueprint may be applied again.
      const expiryMs = this.settingsOf(blueprint)?.abortUploadsAfter ?? ORPHANED_UPLOAD_MS
      const cleaned = await this.storeOf(blueprint).cleanUp(expiryMs)
      if (cleaned.ok) continue
      log.warn({ blueprint, reason: cleaned.error.detail }, 'unused data will be removed later')
    }
  }
}

const ORPHANED_UPLOAD_MS = 7 * 86_400_000
