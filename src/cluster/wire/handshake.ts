/**
 * The handshake, without I/O. Two nodes prove that they know the secret, exchange their identities,
 * and derive the keys for their frames. The accepting node sends first:
 *
 *     greeting       acceptor → dialer   version, nonce
 *     introduction   dialer → acceptor   version, nonce, expected id and incarnation, hello, proof
 *     answer         acceptor → dialer   verdict, hello, proof
 *
 * The introduction of a connection that serves a tunnel has a `Purpose` after its hello.
 *
 * Rule 1  A proof is an HMAC of the transcript so far, keyed with the secret, so it is valid for
 *         this connection only. Inside TLS it also covers the channel binding (RFC 9266), which
 *         detects a man in the middle.
 * Rule 2  Only the version and the nonce are used before the proof has been checked. The check
 *         takes constant time.
 * Rule 3  Dialer and acceptor use different labels for their proofs and keys, which prevents
 *         reflection attacks.
 * Rule 4  The keys are derived from the secret and the whole transcript, so no two connections
 *         share a key.
 */
import { timingSafeEqual } from 'node:crypto'
import { assert } from '../../base/assert.ts'
import { BinaryReader, encodeBinary } from '../../base/binary.ts'
import { concat, utf8 } from '../../base/bytes.ts'
import { hmacSha256, sha256 } from '../../base/hash.ts'
import type { NodeId } from '../../base/ids.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { parseAddress } from './address.ts'
import { PROTOCOL_VERSION } from './frame.ts'
import { type Admission, type Hello, REFUSAL_REASONS } from './transport.ts'

/** Length of the nonce that each side generates for each connection. */
export const NONCE_BYTES = 32

/**
 * Maximum size of a handshake message. It exceeds the longest introduction, and limits the memory
 * that an unauthenticated peer can occupy.
 */
export const HANDSHAKE_BYTES_MAX = 4_096

export type HandshakeOptions = {
  readonly secret: Uint8Array
  /** A nonce of `NONCE_BYTES` that no earlier connection has used. */
  readonly nonce: Uint8Array
  /** A value that only the two ends of the TLS session share. Empty without TLS. */
  readonly channelBinding: Uint8Array
}

/**
 * The reason why a handshake failed. `unauthenticated` means that the other side does not know the
 * secret, or that a message was altered in transit.
 */
export type HandshakeFault = 'malformed' | 'unauthenticated'

/** The keys of the frames that a node sends and receives on one connection. */
export type SessionKeys = { readonly sending: Uint8Array; readonly receiving: Uint8Array }

/**
 * The dialer's identity, and the node that it expects. A different node may have taken over the
 * dialed address.
 */
export type Introduction = {
  readonly to: NodeId
  /** The expected node's committed incarnation, if any. The node's disk may have been replaced. */
  readonly sought: string | undefined
  readonly hello: Hello
  /** Absent for an ordinary, direct connection. */
  readonly purpose?: Purpose | undefined
}

/**
 * The part that a connection plays in a tunnel. Earlier releases reject it, so it is gated.
 *
 * - `relay`: asks the acceptor to connect the dialer to the member `node`.
 * - `tunnelled`: is an ordinary connection, inside a tunnel through the member `node`.
 * - `probe`: tests the direct link, while the dialer's traffic goes through the member `node`.
 */
export type Purpose = { readonly kind: (typeof PURPOSES)[number]; readonly node: NodeId }

/** The index in this list is sent over the wire. */
const PURPOSES = ['relay', 'tunnelled', 'probe'] as const

/** The accepting side of the handshake. Call its three methods in order, each once. */
export class AcceptingHandshake {
  readonly #options: HandshakeOptions
  /** Hash of all handshake messages so far. */
  #transcript: Uint8Array
  /** The accepted secrets. After `verifyIntroduction`, only the secret that the dialer proved. */
  #secrets: readonly [Uint8Array, ...Uint8Array[]]

  constructor(options: HandshakeOptions, previousSecret?: Uint8Array) {
    this.#options = options
    this.#secrets = previousSecret ? [options.secret, previousSecret] : [options.secret]
    this.#transcript = startTranscript(options, this.greet())
  }

  greet(): Uint8Array {
    return encodeGreeting(this.#options.nonce)
  }

  verifyIntroduction(introduction: Uint8Array): Result<Introduction, HandshakeFault> {
    if (introduction[0] !== PROTOCOL_VERSION) return err('malformed')
    for (const secret of this.#secrets) {
      const body = verifyProof(secret, DIALER_PROOF, this.#transcript, introduction)
      if (body === undefined) continue
      this.#secrets = [secret]
      this.#transcript = sha256(concat([this.#transcript, introduction]))
      return decodeIntroduction(body.subarray(GREETING_BYTES))
    }
    return err('unauthenticated')
  }

  answer(ownHello: Hello, admission: Admission): { answer: Uint8Array; keys: SessionKeys } {
    const [secret] = this.#secrets
    const verdict = encodeVerdict(admission)
    const body = concat([Uint8Array.of(verdict), encodeHello(ownHello)])
    const answer = appendProof(secret, ACCEPTOR_PROOF, this.#transcript, body)
    const { dialer, acceptor } = deriveSessionKeys(
      secret,
      sha256(concat([this.#transcript, answer])),
    )
    return { answer, keys: { sending: acceptor, receiving: dialer } }
  }
}

/** The dialing side of the handshake. Call its two methods in order, each once. */
export class DialingHandshake {
  readonly #options: HandshakeOptions
  #transcript: Uint8Array = new Uint8Array(0)

  constructor(options: HandshakeOptions) {
    this.#options = options
  }

  introduce(
    greeting: Uint8Array,
    { to, sought, hello, purpose }: Introduction,
  ): Result<Uint8Array, HandshakeFault> {
    const isGreeting = greeting.length === GREETING_BYTES && greeting[0] === PROTOCOL_VERSION
    if (!isGreeting) return err('malformed')
    const { secret, nonce } = this.#options
    const transcript = startTranscript(this.#options, greeting)
    const addressee = encodeBinary((writer) => writer.sizedText(to).sizedText(sought ?? ''))
    const body = concat([
      encodeGreeting(nonce),
      addressee,
      encodeHello(hello),
      encodePurpose(purpose),
    ])
    const introduction = appendProof(secret, DIALER_PROOF, transcript, body)
    this.#transcript = sha256(concat([transcript, introduction]))
    return ok(introduction)
  }

  /** Verifies the acceptor's answer, and returns its identity, its verdict and the session keys. */
  conclude(
    answer: Uint8Array,
  ): Result<{ hello: Hello; admission: Admission; keys: SessionKeys }, HandshakeFault> {
    const { secret } = this.#options
    const body = verifyProof(secret, ACCEPTOR_PROOF, this.#transcript, answer)
    if (body === undefined) return err('unauthenticated')
    const hello = decodeHello(body.subarray(1))
    const admission = decodeVerdict(body[0])
    if (!hello.ok || admission === undefined) return err('malformed')
    const { dialer, acceptor } = deriveSessionKeys(
      secret,
      sha256(concat([this.#transcript, answer])),
    )
    return ok({ hello: hello.value, admission, keys: { sending: dialer, receiving: acceptor } })
  }
}

/** Size of a greeting, which holds the version and the nonce. */
const GREETING_BYTES = 1 + NONCE_BYTES

const PROOF_BYTES = 32

/** Values of the verdict byte. The rejections follow in the order of `REFUSAL_REASONS`. */
const ADMITTED = 0
const FIRST_REFUSAL = 1

const DIALER_PROOF = utf8('aether dialer proof ')
const ACCEPTOR_PROOF = utf8('aether acceptor proof ')
const DIALER_KEY = utf8('aether dialer frames ')
const ACCEPTOR_KEY = utf8('aether acceptor frames ')

/**
 * Valid node ids and incarnations. They appear in log lines, so they must be printable, and the
 * whole hello must fit into `HANDSHAKE_BYTES_MAX`.
 */
const NAME = /^[!-~]{1,255}$/
/** Maximum length of a hello's `cluster` and `roster`, in UTF-16 code units. */
const TEXT_UNITS_MAX = 255

function encodeGreeting(nonce: Uint8Array): Uint8Array {
  return concat([Uint8Array.of(PROTOCOL_VERSION), nonce])
}

function startTranscript({ channelBinding }: HandshakeOptions, greeting: Uint8Array): Uint8Array {
  return sha256(concat([greeting, channelBinding]))
}

function appendProof(
  secret: Uint8Array,
  label: Uint8Array,
  transcript: Uint8Array,
  body: Uint8Array,
): Uint8Array {
  return concat([body, hmacSha256(secret, label, transcript, body)])
}

/** Verifies the proof at the end of `piece`, and returns the content before it if it is valid. */
function verifyProof(
  secret: Uint8Array,
  label: Uint8Array,
  transcript: Uint8Array,
  piece: Uint8Array,
): Uint8Array | undefined {
  if (piece.length < PROOF_BYTES) return undefined
  const body = piece.subarray(0, piece.length - PROOF_BYTES)
  const proof = piece.subarray(piece.length - PROOF_BYTES)
  return timingSafeEqual(proof, hmacSha256(secret, label, transcript, body)) ? body : undefined
}

function deriveSessionKeys(secret: Uint8Array, transcript: Uint8Array) {
  return {
    dialer: hmacSha256(secret, DIALER_KEY, transcript),
    acceptor: hmacSha256(secret, ACCEPTOR_KEY, transcript),
  }
}

function encodeVerdict(admission: Admission): number {
  return admission.admit ? ADMITTED : FIRST_REFUSAL + REFUSAL_REASONS.indexOf(admission.reason)
}

function decodeVerdict(verdict: number | undefined): Admission | undefined {
  if (verdict === undefined) return undefined
  if (verdict === ADMITTED) return { admit: true }
  const reason = REFUSAL_REASONS[verdict - FIRST_REFUSAL]
  return reason && { admit: false, reason }
}

function encodeHello(hello: Hello): Uint8Array {
  assert(isValidHello(hello), "this node's handshake contains values that peers do not accept")
  return encodeBinary((writer) =>
    writer
      .sizedText(hello.cluster)
      .uint8(hello.roster === undefined ? 0 : 1)
      .sizedText(hello.roster ?? '')
      .sizedText(hello.node)
      .sizedText(hello.incarnation)
      .sizedText(hello.address)
      .uint48(hello.epoch)
      .uint8(hello.isJoining ? 1 : 0),
  )
}

function decodeIntroduction(bytes: Uint8Array): Result<Introduction, 'malformed'> {
  try {
    const reader = new BinaryReader(bytes)
    const to = reader.sizedText() as NodeId
    const sought = reader.sizedText() || undefined
    const hello = readHello(reader)
    const rest = reader.rest()
    if (hello === undefined) return err('malformed')
    if (rest.length === 0) return ok({ to, sought, hello })
    const purpose = decodePurpose(rest)
    return purpose ? ok({ to, sought, hello, purpose }) : err('malformed')
  } catch {
    return err('malformed')
  }
}

function encodePurpose(purpose: Purpose | undefined): Uint8Array {
  if (purpose === undefined) return new Uint8Array(0)
  const { kind, node } = purpose
  return encodeBinary((writer) => writer.uint8(PURPOSES.indexOf(kind)).sizedText(node))
}

/** Returns undefined for an invalid purpose, and throws if it is truncated. */
function decodePurpose(bytes: Uint8Array): Purpose | undefined {
  const reader = new BinaryReader(bytes)
  const kind = PURPOSES[reader.uint8()]
  const node = reader.sizedText() as NodeId
  return kind && NAME.test(node) && reader.rest().length === 0 ? { kind, node } : undefined
}

function decodeHello(bytes: Uint8Array): Result<Hello, 'malformed'> {
  try {
    const reader = new BinaryReader(bytes)
    const hello = readHello(reader)
    return hello && reader.rest().length === 0 ? ok(hello) : err('malformed')
  } catch {
    // The hello is truncated, or contains invalid text.
    return err('malformed')
  }
}

/** Returns undefined for an invalid hello, and throws if it is truncated. */
function readHello(reader: BinaryReader): Hello | undefined {
  const cluster = reader.sizedText()
  const hasRoster = reader.uint8() === 1
  const roster = reader.sizedText()
  const hello = {
    cluster,
    roster: hasRoster ? roster : undefined,
    node: reader.sizedText() as NodeId,
    incarnation: reader.sizedText(),
    address: reader.sizedText(),
    epoch: reader.uint48(),
    isJoining: reader.uint8() === 1,
  }
  return isValidHello(hello) ? hello : undefined
}

function isValidHello({ cluster, roster, node, incarnation, address }: Hello): boolean {
  return (
    [node, incarnation].every((name) => NAME.test(name)) &&
    [cluster, roster ?? ''].every((text) => text.length <= TEXT_UNITS_MAX) &&
    parseAddress(address) !== undefined
  )
}
