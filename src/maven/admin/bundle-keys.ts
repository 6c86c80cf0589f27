import type { ControlOperation, OutcomeUnknown, Unavailable } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { shellWord } from '../../base/shell-word.ts'
import { BUNDLE_SIGNING_KEY } from '../../base/stored-names.ts'
import { readSigningKey, type SigningKey } from '../../bundle-format/index.ts'
import type { AdminRefusal, InlineContext } from '../../slice/index.ts'

export type BundleKeysParts = {
  readonly context: Pick<InlineContext, 'bundleKeys' | 'cluster' | 'control' | 'newRequestId'>
  readonly readFile: (path: string) => Promise<string>
  /** Generates a private key in PEM format. */
  readonly generateKey: () => string
}

/** Prefix of the control state keys of trusted keys. The public key follows the prefix. */
const TRUSTED_PREFIX = 'mirror/trusted/'

/**
 * The key with which this cluster signs bundle parts, and the public keys that it trusts on import.
 */
export class BundleKeys {
  readonly #parts: BundleKeysParts

  constructor(parts: BundleKeysParts) {
    this.#parts = parts
  }

  /**
   * Returns the key from the configured key file, or otherwise the cluster's own key, which is
   * generated on first use.
   */
  async signingKey(): Promise<Result<SigningKey, AdminRefusal>> {
    const { bundleKeys, control, newRequestId } = this.#parts.context
    if (bundleKeys.signingKey !== undefined) return this.#readKeyFile(bundleKeys.signingKey)
    let stored = await control.get(BUNDLE_SIGNING_KEY)
    if (stored.ok && stored.value === undefined) {
      const value = this.#parts.generateKey()
      const written = await control.write([{ kind: 'put', key: BUNDLE_SIGNING_KEY, value }], {
        preconditions: [{ key: BUNDLE_SIGNING_KEY, revision: 'absent' }],
        requestId: newRequestId(),
      })
      // A conflict means that another node has stored a key first. That key is used.
      if (!written.ok && written.error.kind !== 'conflict') {
        return err(controlStateError(written.error))
      }
      stored = await control.get(BUNDLE_SIGNING_KEY)
    }
    if (!stored.ok) return err(controlStateError(stored.error))
    const key = readSigningKey(stored.value?.value ?? '')
    return key.ok ? key : err(unusableKeyError("the cluster's key", key.error.detail, 'mirror.key'))
  }

  /** Returns the trusted public keys: the configured keys, then the keys added by `trust`. */
  async trusted(): Promise<Result<readonly string[], AdminRefusal>> {
    const listed = await this.#parts.context.control.list(TRUSTED_PREFIX)
    if (!listed.ok) return err(controlStateError(listed.error))
    const added = listed.value.map(({ key }) => key.slice(TRUSTED_PREFIX.length))
    return ok([...new Set([...this.#parts.context.bundleKeys.trustedKeys, ...added])])
  }

  /** Adds a trusted public key. The key is in effect on all nodes when the promise resolves. */
  async trust(publicKey: string): Promise<Result<void, AdminRefusal>> {
    return this.#write({ kind: 'put', key: TRUSTED_PREFIX + publicKey, value: '' })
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
      return this.#write({ kind: 'delete', key: TRUSTED_PREFIX + publicKey })
    }
    const detail = 'This key is not trusted. List the trusted keys: aether mirror trust'
    return err({ kind: 'not-found', detail })
  }

  async #readKeyFile(path: string): Promise<Result<SigningKey, AdminRefusal>> {
    const pem = await this.#parts.readFile(path).then(ok, (cause: Error) => err(cause))
    if (!pem.ok) return err(unusableKeyError(path, pem.error.message, path))
    const key = readSigningKey(pem.value)
    return key.ok ? key : err(unusableKeyError(path, key.error.detail, path))
  }

  async #write(operation: ControlOperation): Promise<Result<void, AdminRefusal>> {
    const { control, newRequestId } = this.#parts.context
    const written = await control.write([operation], { requestId: newRequestId() })
    // A write without preconditions never conflicts. The check only narrows the error type.
    if (written.ok || written.error.kind === 'conflict') return ok(undefined)
    return err(controlStateError(written.error))
  }
}

function controlStateError({ kind, reason }: Unavailable | OutcomeUnknown): AdminRefusal {
  const detail =
    kind === 'unavailable' ? reason : `The operation may or may not have completed: ${reason}`
  return { kind, detail: `${detail}.`, next: 'Try again.' }
}

function unusableKeyError(name: string, problem: string, path: string): AdminRefusal {
  const detail = `The node cannot sign with ${name}: ${problem}.`
  const next = `Create the key file for signing_key in [mirror]: aether mirror key ${shellWord(path)}`
  return { status: 500, title: 'Signing key unusable', detail, next }
}
