import { createPrivateKey, createPublicKey, hash, sign, verify } from 'node:crypto'
import * as z from 'zod/mini'
import { concat, utf8 } from '../base/bytes.ts'
import { parseJson } from '../base/json.ts'
import { err, ok, type Result } from '../base/result.ts'
import { MANIFEST, malformed, type PartRefusal } from './manifest.ts'

/** Signs parts: an Ed25519 key in the form of `openssl genpkey -algorithm ed25519`. */
export type SigningKey = {
  /**
   * The public key, as `trusted_keys` names it: the one line between the first and the last of a
   * PEM file.
   */
  readonly publicKey: string
  sign(bytes: Uint8Array): Uint8Array
}

export type KeyRefusal = { readonly kind: 'no-key'; readonly detail: string }

/** Reads the PEM file of a private key. */
export function readSigningKey(pem: string): Result<SigningKey, KeyRefusal> {
  try {
    const key = createPrivateKey(pem)
    if (key.asymmetricKeyType !== 'ed25519') return noKey('it has no Ed25519 key')
    const publicKey = lineOf(createPublicKey(key).export({ type: 'spki', format: 'pem' }))
    return ok({ publicKey, sign: (bytes) => sign(null, bytes, key) })
  } catch {
    return noKey('it must be a private key in PEM format, without a passphrase')
  }
}

/** The public key as one line, from that line or from a PEM file; undefined for anything else. */
export function readPublicKey(given: string): string | undefined {
  const line = lineOf(given)
  try {
    const key = createPublicKey(pemOf(line))
    return key.asymmetricKeyType === 'ed25519' ? line : undefined
  } catch {
    return undefined
  }
}

/**
 * A DSSE envelope (github.com/secure-systems-lab/dsse) around an in-toto statement that names the
 * manifest by its digest, so that other tools can check it too. `keyid` is the public key itself:
 * whoever has no list of keys can still see who signed.
 */
const Envelope = z.object({
  payloadType: z.literal('application/vnd.in-toto+json'),
  payload: z.string(),
  signatures: z.array(z.object({ keyid: z.string(), sig: z.string() })),
})
type Envelope = z.output<typeof Envelope>

const Statement = z.object({
  _type: z.literal('https://in-toto.io/Statement/v1'),
  subject: z.tuple([
    z.object({ name: z.literal(MANIFEST), digest: z.object({ sha256: z.string() }) }),
  ]),
  predicateType: z.literal('urn:aether:mirror:part:1'),
})

/** The envelope of a manifest, as text. */
export function signManifest(manifest: Uint8Array, key: SigningKey): string {
  const statement: z.input<typeof Statement> = {
    _type: 'https://in-toto.io/Statement/v1',
    subject: [{ name: MANIFEST, digest: { sha256: hash('sha256', manifest, 'hex') } }],
    predicateType: 'urn:aether:mirror:part:1',
  }
  const payload = utf8(JSON.stringify({ ...statement, predicate: {} })).toBase64()
  const payloadType = 'application/vnd.in-toto+json'
  return withSignature({ payloadType, payload, signatures: [] }, key)
}

/** The same envelope with one more signature; those of the same key are replaced. */
export function countersign(envelope: Uint8Array, key: SigningKey): Result<string, PartRefusal> {
  const { data } = z.safeParse(Envelope, parseJson(envelope))
  return data === undefined ? malformed(NO_ENVELOPE) : ok(withSignature(data, key))
}

function withSignature(envelope: Envelope, key: SigningKey): string {
  const others = envelope.signatures.filter(({ keyid }) => keyid !== key.publicKey)
  const sig = key.sign(signedBytes(envelope)).toBase64()
  return JSON.stringify({
    ...envelope,
    signatures: [...others, { keyid: key.publicKey, sig }],
  })
}

/**
 * The public keys that have signed this manifest. Refuses an envelope for another one, and one with
 * a signature that does not hold. Whether any of the keys is trusted is up to the caller.
 */
export function signersOf(
  envelope: Uint8Array,
  manifest: Uint8Array,
): Result<readonly string[], PartRefusal> {
  const { data } = z.safeParse(Envelope, parseJson(envelope))
  if (data === undefined) return malformed(NO_ENVELOPE)
  const signers: string[] = []
  for (const { keyid, sig } of data.signatures) {
    const key = readPublicKey(keyid)
    if (key === undefined) continue
    const signature = fromBase64(sig)
    if (!signature || !verify(null, signedBytes(data), createPublicKey(pemOf(key)), signature)) {
      return malformed(`its signature is not valid for the key ${keyid}`)
    }
    signers.push(key)
  }
  const statement = z.safeParse(Statement, parseJson(fromBase64(data.payload) ?? utf8(''))).data
  const [subject] = statement?.subject ?? []
  if (subject?.digest.sha256 !== hash('sha256', manifest, 'hex')) {
    return malformed('its signature is for another manifest')
  }
  return ok(signers)
}

const NO_ENVELOPE = 'its signature is not a DSSE envelope'

/** The pre-authentication encoding of DSSE, version 1. */
function signedBytes({ payloadType, payload }: Envelope): Uint8Array {
  const body = fromBase64(payload) ?? utf8('')
  const head = `DSSEv1 ${utf8(payloadType).length} ${payloadType} ${body.length} `
  return concat([utf8(head), body])
}

function fromBase64(given: string): Uint8Array | undefined {
  try {
    return Uint8Array.fromBase64(given)
  } catch {
    return undefined
  }
}

function lineOf(pem: string): string {
  return pem.replace(/-----[^-]+-----/g, '').replace(/\s+/g, '')
}

function pemOf(line: string): string {
  return `-----BEGIN PUBLIC KEY-----\n${line}\n-----END PUBLIC KEY-----\n`
}

function noKey(detail: string): { readonly ok: false; readonly error: KeyRefusal } {
  return err({ kind: 'no-key', detail })
}
