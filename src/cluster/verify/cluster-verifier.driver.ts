import { type Digest, isDigest, type NodeId } from '../../base/ids.ts'
import type { Unavailable } from '../../base/port.ts'
import { ok, type Result } from '../../base/result.ts'
import { type BlobMap, MANIFEST_SPACE } from '../blob/index.ts'
import { UNREADABLE_MAX } from '../blob/repair/replica-counter.driver.ts'
import { Calls } from '../wire/calls.driver.ts'
import { type PeerNetwork, VERIFY_CHANNEL } from '../wire/index.ts'
import { HolderSearch } from './holder-search.driver.ts'
import { LocalCheck, type LocalCheckOptions } from './local-check.driver.ts'
import type { MemberCheck, Unreadable, Verifier } from './verifier.ts'
import {
  type CallName,
  decodeRequest,
  decodeResponse,
  encodeRequest,
  encodeResponse,
  type Input,
  type Output,
} from './verify-call.ts'

export type ClusterVerifierOptions = LocalCheckOptions & {
  readonly map: BlobMap
  readonly network: PeerNetwork
}

/**
 * Timeout for each call. `check` returns progress from memory. The other two calls read data, and
 * their sum stays below a client's timeout.
 */
const TIMEOUTS_MS = { check: 5_000, findings: 12_000, holders: 12_000 }

type Handlers = { readonly [N in CallName]: (input: Input<N>) => Promise<Output<N>> }

/**
 * Sends verification calls to all members, including this node, and serves their calls. It keeps no
 * state about other members.
 */
export class ClusterVerifier implements Verifier {
  readonly #options: ClusterVerifierOptions
  readonly #closing = new AbortController()
  readonly #localCheck: LocalCheck
  readonly #handlers: Handlers
  readonly #calls: Calls
  readonly #inFlight = new Set<Promise<unknown>>()

  /** Starts listening on `VERIFY_CHANNEL`. */
  constructor(options: ClusterVerifierOptions) {
    const { map, placement, network } = options
    const { signal } = this.#closing
    const search = new HolderSearch(map, placement)
    this.#options = options
    this.#localCheck = new LocalCheck(options)
    this.#handlers = {
      check: async (shouldStart) => {
        if (shouldStart) this.#localCheck.start(signal)
        return this.#localCheck.progress
      },
      findings: (shouldRecount) => this.#findings(shouldRecount),
      holders: (query) => search.find(query, signal),
    }
    this.#calls = new Calls({
      network,
      channel: VERIFY_CHANNEL,
      serve: (_, bytes) => {
        const request = decodeRequest(bytes)
        if (request === undefined) return undefined
        const { name, input } = request
        return this.#handle(name, input).then((output) => encodeResponse(name, output))
      },
    })
  }

  start(): Promise<Result<readonly MemberCheck[], Unavailable>> {
    return this.#collectChecks({ shouldStart: true })
  }

  progress(): Promise<Result<readonly MemberCheck[], Unavailable>> {
    return this.#collectChecks({ shouldStart: false })
  }

  async unreadable(
    spaces: readonly string[],
    shouldRecount: boolean,
  ): Promise<Result<Unreadable, Unavailable>> {
    const findings = await this.#callAll('findings', shouldRecount)
    const records = findings.flatMap(({ output }) => output?.records ?? [])
    // A blob with a damaged manifest is also unreadable.
    const manifests = records.filter(({ space }) => space === MANIFEST_SPACE)
    const allBlobs = new Set<Digest>([
      ...findings.flatMap(({ output }) => output?.blobs ?? []),
      ...manifests.map(({ partitionKey }) => partitionKey).filter(isDigest),
    ])
    const blobs = [...allBlobs].sort().slice(0, UNREADABLE_MAX)
    const searches = blobs.length === 0 ? [] : await this.#callAll('holders', { spaces, blobs })
    const responses = [...findings, ...searches]
    const areAllComplete = responses.every(({ output }) => output?.isComplete === true)
    return ok({
      blobs,
      holders: searches.flatMap(({ output }) => output?.holders ?? []),
      records: records.filter(({ space }) => space !== MANIFEST_SPACE),
      isComplete: blobs.length === allBlobs.size && areAllComplete,
    })
  }

  /** Aborts all verification work, and resolves when it has stopped reading this node's data. */
  async close(): Promise<void> {
    this.#closing.abort()
    this.#calls.close()
    await Promise.allSettled([this.#localCheck.ended(), ...this.#inFlight])
  }

  async #collectChecks({
    shouldStart,
  }: {
    shouldStart: boolean
  }): Promise<Result<readonly MemberCheck[], Unavailable>> {
    const responses = await this.#callAll('check', shouldStart)
    return ok(responses.map(({ node, output }) => ({ node, check: output })))
  }

  async #findings(shouldRecount: boolean): Promise<Output<'findings'>> {
    const { replicaCounter, isIndexed } = this.#options.maintenance
    const counts =
      shouldRecount && isIndexed
        ? replicaCounter.recount(this.#closing.signal)
        : replicaCounter.latest
    const { unreadable } = await counts
    const blobs = [...unreadable]
    const isComplete = isIndexed && blobs.length < UNREADABLE_MAX
    return { blobs, records: this.#localCheck.damagedKeys, isComplete }
  }

  #callAll<N extends CallName>(name: N, input: Input<N>) {
    const members = this.#options.placement.members()
    return Promise.all(
      members.map(async (node) => ({ node, output: await this.#call(node, name, input) })),
    )
  }

  /** Calls one member. Resolves with undefined if the call fails or times out. */
  async #call<N extends CallName>(
    node: NodeId,
    name: N,
    input: Input<N>,
  ): Promise<Output<N> | undefined> {
    const timeoutMs = TIMEOUTS_MS[name]
    if (node === this.#options.placement.self) {
      const { promise: timedOut, resolve } = Promise.withResolvers<undefined>()
      const timer = setTimeout(() => resolve(undefined), timeoutMs)
      const response = this.#handle(name, input).catch(() => undefined)
      return Promise.race([response, timedOut]).finally(() => clearTimeout(timer))
    }
    const decode = (bytes: Uint8Array) => decodeResponse(name, bytes)
    const response = await this.#calls.call(node, encodeRequest(name, input), { timeoutMs, decode })
    return response.ok ? response.value : undefined
  }

  async #handle<N extends CallName>(name: N, input: Input<N>): Promise<Output<N>> {
    this.#closing.signal.throwIfAborted()
    const result = this.#handlers[name](input)
    this.#inFlight.add(result)
    return result.finally(() => this.#inFlight.delete(result))
  }
}
