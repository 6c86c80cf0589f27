import { type Digest, isDigest, type NodeId } from '../../base/ids.ts'
import type { Unavailable } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { type BlobMap, MANIFEST_SPACE } from '../blob/index.ts'
import { UNREADABLE_MAX } from '../blob/repair/replica-counter.driver.ts'
import { Calls } from '../wire/calls.driver.ts'
import { type PeerNetwork, VERIFY_CHANNEL } from '../wire/index.ts'
import { HolderSearch } from './holder-search.driver.ts'
import { LocalCheck, type LocalCheckOptions } from './local-check.driver.ts'
import type { MemberCheck, Unreadable, Verifier } from './verifier.ts'
import {
  type CallName,
  decodeAnswer,
  decodeRequest,
  encodeAnswer,
  encodeRequest,
  type Input,
  type Output,
} from './verify-call.ts'

export type ClusterVerifierOptions = LocalCheckOptions & {
  readonly map: BlobMap
  readonly network: PeerNetwork
  /** Whether all members know the feature `chunk-references`. */
  readonly isEnabled: () => boolean
}

/** Progress is at hand. The other calls read; both together stay within a client's patience. */
const TIMEOUTS_MS = { check: 5_000, findings: 12_000, holders: 12_000 }

const OLDER_MEMBERS = err({
  kind: 'unavailable',
  reason: 'all members must first be upgraded to a release that supports data verification',
} as const)

type Handlers = { readonly [N in CallName]: (input: Input<N>) => Promise<Output<N>> }

/**
 * Asks all members, this node included, and answers their requests. It keeps no state of theirs.
 */
export class ClusterVerifier implements Verifier {
  readonly #options: ClusterVerifierOptions
  readonly #closing = new AbortController()
  readonly #check: LocalCheck
  readonly #handlers: Handlers
  readonly #calls: Calls
  readonly #working = new Set<Promise<unknown>>()

  /** Listens to `VERIFY_CHANNEL` from now on. */
  constructor(options: ClusterVerifierOptions) {
    const { map, placement, network } = options
    const { signal } = this.#closing
    const search = new HolderSearch(map, placement)
    this.#options = options
    this.#check = new LocalCheck(options)
    this.#handlers = {
      check: async (starts) => {
        if (starts) this.#check.start(signal)
        return this.#check.progress
      },
      findings: (isRecounted) => this.#findings(isRecounted),
      holders: (query) => search.find(query, signal),
    }
    this.#calls = new Calls({
      network,
      channel: VERIFY_CHANNEL,
      serve: (_, bytes) => {
        const request = decodeRequest(bytes)
        if (request === undefined) return undefined
        const { name, input } = request
        return this.#handle(name, input).then((output) => encodeAnswer(name, output))
      },
    })
  }

  start(): Promise<Result<readonly MemberCheck[], Unavailable>> {
    return this.#checks(true)
  }

  progress(): Promise<Result<readonly MemberCheck[], Unavailable>> {
    return this.#checks(false)
  }

  async unreadable(
    spaces: readonly string[],
    isRecounted: boolean,
  ): Promise<Result<Unreadable, Unavailable>> {
    if (!this.#options.isEnabled()) return OLDER_MEMBERS
    const findings = await this.#askAll('findings', isRecounted)
    const records = findings.flatMap(({ output }) => output?.records ?? [])
    // A blob whose manifest is damaged cannot be read either.
    const manifests = records.filter(({ space }) => space === MANIFEST_SPACE)
    const all = new Set<Digest>([
      ...findings.flatMap(({ output }) => output?.blobs ?? []),
      ...manifests.map(({ partitionKey }) => partitionKey).filter(isDigest),
    ])
    const blobs = [...all].sort().slice(0, UNREADABLE_MAX)
    const found = blobs.length === 0 ? [] : await this.#askAll('holders', { spaces, blobs })
    return ok({
      blobs,
      holders: found.flatMap(({ output }) => output?.holders ?? []),
      records: records.filter(({ space }) => space !== MANIFEST_SPACE),
      isComplete:
        blobs.length === all.size &&
        [...findings, ...found].every(({ output }) => output?.isComplete === true),
    })
  }

  /** Resolves when nothing reads this node's data any more. */
  async close(): Promise<void> {
    this.#closing.abort()
    this.#calls.close()
    await Promise.allSettled([this.#check.ended(), ...this.#working])
  }

  async #checks(starts: boolean): Promise<Result<readonly MemberCheck[], Unavailable>> {
    if (!this.#options.isEnabled()) return OLDER_MEMBERS
    const answers = await this.#askAll('check', starts)
    return ok(answers.map(({ node, output }) => ({ node, check: output })))
  }

  async #findings(isRecounted: boolean): Promise<Output<'findings'>> {
    const { replicaCounter, isIndexed } = this.#options.maintenance
    const counted =
      isRecounted && isIndexed
        ? replicaCounter.recount(this.#closing.signal)
        : replicaCounter.latest
    const blobs = [...(await counted).unreadable]
    const isComplete = isIndexed && blobs.length < UNREADABLE_MAX
    return { blobs, records: this.#check.damagedKeys, isComplete }
  }

  #askAll<N extends CallName>(name: N, input: Input<N>) {
    const members = this.#options.placement.members()
    return Promise.all(
      members.map(async (node) => ({ node, output: await this.#ask(node, name, input) })),
    )
  }

  /** Undefined without an answer in time. */
  async #ask<N extends CallName>(
    node: NodeId,
    name: N,
    input: Input<N>,
  ): Promise<Output<N> | undefined> {
    const timeoutMs = TIMEOUTS_MS[name]
    if (node === this.#options.placement.self) {
      const { promise: late, resolve } = Promise.withResolvers<undefined>()
      const timer = setTimeout(() => resolve(undefined), timeoutMs)
      const answer = this.#handle(name, input).catch(() => undefined)
      return Promise.race([answer, late]).finally(() => clearTimeout(timer))
    }
    const decode = (bytes: Uint8Array) => decodeAnswer(name, bytes)
    const answer = await this.#calls.call(node, encodeRequest(name, input), { timeoutMs, decode })
    return answer.ok ? answer.value : undefined
  }

  async #handle<N extends CallName>(name: N, input: Input<N>): Promise<Output<N>> {
    this.#closing.signal.throwIfAborted()
    const working = this.#handlers[name](input)
    this.#working.add(working)
    return working.finally(() => this.#working.delete(working))
  }
}
