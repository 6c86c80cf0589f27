import type { ControlOperation, OutcomeUnknown, Unavailable } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import { readSigningKey, type SigningKey } from '../../bundle-format/index.ts'
import type { AdminRefusal, InlineContext } from '../../slice/index.ts'

export type BundleKeysParts = {
  readonly context: Pick<InlineContext, 'bundleKeys' | 'cluster' | 'control' | 'newRequestId'>
  readonly readFile: (path: string) => Promise<string>
  /** A new private key, as PEM. */
  readonly generateKey: () => string
}

/** The cluster's own private key, as PEM. */
const SIGNING_KEY = 'mirror/signing-key'

/** Followed by a public key. */
const TRUSTED = 'mirror/trusted/'

/** The key that signs parts here, and the keys whose parts are taken in. */
export class BundleKeys {
  readonly #parts: BundleKeysParts

  constructor(parts: BundleKeysParts) {
    this.#parts = parts
  }

  /**
   * The key of the settings, or else the cluster's own, which is made when it is first needed.
   * Undefined while older nodes keep the cluster from having one.
   */
  async signingKey(): Promise<Result<SigningKey | undefined, AdminRefusal>> {
    const { bundleKeys, cluster, control, newRequestId } = this.#parts.context
    if (bundleKeys.signingKey !== undefined) return this.#keyInFile(bundleKeys.signingKey)
    let stored = await control.get(SIGNING_KEY)
    if (stored.ok && stored.value === undefined) {
      if (!(await cluster.supports('mirror-keys'))) return ok(undefined)
      const value = this.#parts.generateKey()
      const written = await control.write([{ kind: 'put', key: SIGNING_KEY, value }], {
        preconditions: [{ key: SIGNING_KEY, revision: 'absent' }],
        requestId: newRequestId(),
      })
      // After a conflict the key that another node has made holds.
      if (!written.ok && written.error.kind !== 'conflict') {
        return err(unanswered(written.error))
      }
      stored = await control.get(SIGNING_KEY)
    }
    if (!stored.ok) return err(unanswered(stored.error))
    const key = readSigningKey(stored.value?.value ?? '')
    return key.ok ? key : err(unusable("the cluster's key", key.error.detail, 'mirror.key'))
  }

  /** The keys of the settings, then those that were added by command. */
  async trusted(): Promise<Result<readonly string[], AdminRefusal>> {
    const listed = await this.#parts.context.control.list(TRUSTED)
    if (!listed.ok) return err(unanswered(listed.error))
    const added = listed.value.map(({ key }) => key.slice(TRUSTED.length))
    return ok([...new Set([...this.#parts.context.bundleKeys.trustedKeys, ...added])])
  }

  /** Holds on all nodes when it resolves. */
  async trust(publicKey: string): Promise<Result<void, AdminRefusal>> {
    if (!(await this.#parts.context.cluster.supports('mirror-keys'))) return err(NO_CLUSTER_KEYS)
    return this.#write({ kind: 'put', key: TRUSTED + publicKey, value: '' })
  }

  async distrust(publicKey: string): Promise<Result<void, AdminRefusal>> {
    if (this.#parts.context.bundleKeys.trustedKeys.includes(publicKey)) {
      const detail = 'This key is listed in aether.toml, under [mirror] trusted_keys.'
      return err({
        kind: 'read-only',
        detail,
        next: 'Remove the key from aether.toml, and restart the nodes.',
      })
    }
    const trusted = await this.trusted()
    if (!trusted.ok) return trusted
    if (trusted.value.includes(publicKey)) {
      return this.#write({ kind: 'delete', key: TRUSTED + publicKey })
    }
    const detail = 'This key is not trusted. List the trusted keys: aether mirror trust'
    return err({ kind: 'not-found', detail })
  }

  async #keyInFile(path: string): Promise<Result<SigningKey, AdminRefusal>> {
    const pem = await this.#parts.readFile(path).catch((cause: Error) => cause)
    if (typeof pem !== 'string') return err(unusable(path, pem.message, path))
    const key = readSigningKey(pem)
    return key.ok ? key : err(unusable(path, key.error.detail, path))
  }

  async #write(operation: ControlOperation): Promise<Result<void, AdminRefusal>> {
    const { control, newRequestId } = this.#parts.context
    const written = await control.write([operation], { requestId: newRequestId() })
    if (written.ok || written.error.kind === 'conflict') return ok(undefined)
    return err(unanswered(written.error))
  }
}

/** The cluster keeps no keys before all its nodes know them. */
export const NO_CLUSTER_KEYS: AdminRefusal = {
  kind: 'unavailable',
  detail: 'Some nodes are down or have not been upgraded yet.',
  next: 'Until all nodes are up and upgraded, set signing_key and trusted_keys in the [mirror] section of aether.toml.',
}

function unanswered({ kind, reason }: Unavailable | OutcomeUnknown): AdminRefusal {
  const detail =
    kind === 'unavailable' ? reason : `The operation may or may not have completed: ${reason}`
  return { kind, detail: `${detail}.`, next: 'Try again.' }
}

function unusable(name: string, why: string, path: string): AdminRefusal {
  const detail = `The node cannot sign with ${name}: ${why}.`
  const next = `Create the key file for signing_key in [mirror]: aether mirror key ${shellWord(path)}`
  return { status: 500, title: 'Signing key unusable', detail, next }
}
