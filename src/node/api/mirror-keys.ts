import { generateKeyPairSync } from 'node:crypto'
import { readFile } from 'node:fs/promises'
import type { RequestId } from '../../base/ids.ts'
import type { ControlOperation, ControlStore } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { readSigningKey, type SigningKey } from '../../bundle-format/index.ts'
import { type ApiRefusal, conflict, notFound, unanswered } from './api-refusal.ts'

/** `[mirror]` of aether.toml, and whether the cluster may keep keys itself. */
export type KeySettings = {
  /** The file of the key that signs parts. */
  readonly signingKey?: string | undefined
  /** Public keys; a part needs the signature of one of them. */
  readonly trustedKeys: readonly string[]
  readonly isKnownByAll: () => Promise<boolean>
}

export type MirrorKeysParts = {
  readonly keys: KeySettings
  readonly control: ControlStore
  readonly newRequestId: () => RequestId
}

/** The cluster's own private key, as PEM. */
const SIGNING_KEY = 'mirror/signing-key'

/** Followed by a public key. */
const TRUSTED = 'mirror/trusted/'

const AGAIN = 'Try again.'

/** The key that signs parts here, and the keys whose parts are taken in. */
export class MirrorKeys {
  readonly #parts: MirrorKeysParts

  constructor(parts: MirrorKeysParts) {
    this.#parts = parts
  }

  /**
   * The key of the settings, or else the cluster's own, which is made when it is first needed.
   * Undefined while older nodes keep the cluster from having one.
   */
  async signingKey(): Promise<Result<SigningKey | undefined, ApiRefusal>> {
    const { keys, control, newRequestId } = this.#parts
    if (keys.signingKey !== undefined) return keyInFile(keys.signingKey)
    let stored = await control.get(SIGNING_KEY)
    if (stored.ok && stored.value === undefined) {
      if (!(await keys.isKnownByAll())) return ok(undefined)
      const { privateKey } = generateKeyPairSync('ed25519')
      const value = privateKey.export({ type: 'pkcs8', format: 'pem' }).toString()
      const written = await control.write([{ kind: 'put', key: SIGNING_KEY, value }], {
        preconditions: [{ key: SIGNING_KEY, revision: 'absent' }],
        requestId: newRequestId(),
      })
      // After a conflict the key that another node has made holds.
      if (!written.ok && written.error.kind !== 'conflict') {
        return err(unanswered(written.error, AGAIN))
      }
      stored = await control.get(SIGNING_KEY)
    }
    if (!stored.ok) return err(unanswered(stored.error, AGAIN))
    const key = readSigningKey(stored.value?.value ?? '')
    return key.ok ? key : err(unusable("the cluster's key", key.error.detail, 'mirror.key'))
  }

  /** Those of the settings, then those that were added by command. */
  async trusted(): Promise<Result<readonly string[], ApiRefusal>> {
    const listed = await this.#parts.control.list(TRUSTED)
    if (!listed.ok) return err(unanswered(listed.error, AGAIN))
    const added = listed.value.map(({ key }) => key.slice(TRUSTED.length))
    return ok([...new Set([...this.#parts.keys.trustedKeys, ...added])])
  }

  /** Holds on all nodes when it resolves. */
  async trust(publicKey: string): Promise<Result<void, ApiRefusal>> {
    if (!(await this.#parts.keys.isKnownByAll())) return err(MIXED_CLUSTER)
    return this.#write({ kind: 'put', key: TRUSTED + publicKey, value: '' })
  }

  async distrust(publicKey: string): Promise<Result<void, ApiRefusal>> {
    if (this.#parts.keys.trustedKeys.includes(publicKey)) {
      const detail = 'This key is one of trusted_keys in [mirror] of aether.toml.'
      return err(conflict('read-only', detail, 'Remove it there, and restart the nodes.'))
    }
    const trusted = await this.trusted()
    if (!trusted.ok) return trusted
    if (trusted.value.includes(publicKey)) {
      return this.#write({ kind: 'delete', key: TRUSTED + publicKey })
    }
    return err(notFound('This key is not trusted. See those that are: aether mirror trust'))
  }

  async #write(operation: ControlOperation): Promise<Result<void, ApiRefusal>> {
    const { control, newRequestId } = this.#parts
    const written = await control.write([operation], { requestId: newRequestId() })
    if (written.ok || written.error.kind === 'conflict') return ok(undefined)
    return err(unanswered(written.error, AGAIN))
  }
}

/** The cluster keeps no keys before all its nodes know them. */
export const MIXED_CLUSTER = unanswered(
  { kind: 'unavailable', reason: 'Some nodes have yet to be updated, or are down' },
  'Until then, name the keys in [mirror] of aether.toml.',
)

async function keyInFile(path: string): Promise<Result<SigningKey, ApiRefusal>> {
  const pem = await readFile(path, 'utf8').catch((cause: Error) => cause)
  if (pem instanceof Error) return err(unusable(path, pem.message, path))
  const key = readSigningKey(pem)
  return key.ok ? key : err(unusable(path, key.error.detail, path))
}

function unusable(name: string, why: string, path: string): ApiRefusal {
  const detail = `The node cannot sign with ${name}: ${why}.`
  const next = `Make a key for signing_key in [mirror]: aether mirror key ${path}`
  return { problem: { status: 500, title: 'Signing key unusable', detail, next } }
}
