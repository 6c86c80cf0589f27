import { readFileSync, unwatchFile, watchFile } from 'node:fs'
import { createSecureContext } from 'node:tls'
import type { Logger } from 'pino'
import { AetherError } from '../../base/fault.ts'
import { errorMessage } from '../../base/text.ts'

/** How often the files are checked. Certificates are renewed weeks before they expire. */
const POLL_INTERVAL_MS = 60_000

export type Tls = { readonly cert: Buffer; readonly key: Buffer }

type TlsFiles = { readonly certificate: string; readonly key: string }

/**
 * The certificate for clients, reloaded when its file changes, so that a renewal needs no restart.
 */
export class TlsIdentity {
  readonly #files: TlsFiles
  readonly #logger: Logger
  #current: Tls
  #follower: () => void = () => {}

  /**
   * Rejects with `tls-refused` when the files are unusable. `pollMs`: how often they are checked.
   */
  constructor(files: TlsFiles, logger: Logger, pollMs = POLL_INTERVAL_MS) {
    this.#files = files
    this.#logger = logger
    this.#current = read(files)
    for (const path of [files.certificate, files.key]) {
      watchFile(path, { interval: pollMs, persistent: false }, () => this.#renew())
    }
  }

  get current(): Tls {
    return this.#current
  }

  /** Calls `follower` whenever the certificate changes. */
  follow(follower: () => void): void {
    this.#follower = follower
  }

  close(): void {
    for (const path of [this.#files.certificate, this.#files.key]) unwatchFile(path)
  }

  /**
   * One file may be replaced before the other; the old certificate stays in use until both match.
   */
  #renew(): void {
    const { certificate } = this.#files
    try {
      this.#current = read(this.#files)
      this.#follower()
      this.#logger.info({ certificate }, 'the renewed certificate is in use')
    } catch (cause) {
      const reason = errorMessage(cause)
      this.#logger.warn({ reason }, 'the changed certificate is unusable; the old one stays in use')
    }
  }
}

function read({ certificate, key }: TlsFiles): Tls {
  try {
    const tls = { cert: readFileSync(certificate), key: readFileSync(key) }
    createSecureContext(tls)
    return tls
  } catch (cause) {
    throw new AetherError(
      'tls-refused',
      `tls_certificate ${certificate} and tls_key ${key} cannot be used: ${errorMessage(cause)}`,
      'Name a PEM file with the certificate chain and one with its key, without a passphrase.',
      cause,
    )
  }
}
