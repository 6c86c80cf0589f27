import { sep } from 'node:path'
import { AetherError } from '../../base/fault.ts'
import { errorMessage } from '../../base/text.ts'
import type { Report } from '../../cluster/index.ts'
import {
  type FoundCertificate,
  type PemFile,
  pemFilesIn,
  readCertificates,
} from './certificate-files.ts'

/**
 * New files are in use when they were the same at two polls, since those of one certificate are
 * replaced one after the other.
 */
const POLL_INTERVAL_MS = 5_000

/**
 * The certificates of a service, which follow their files. One that becomes unusable is replaced
 * only by one that is not.
 */
export class Certificates {
  readonly #paths: readonly string[]
  readonly #report: Report
  readonly #timer: NodeJS.Timeout | undefined
  /** Of the files that are in use, and of those that were seen last. */
  #version: string
  #seenVersion: string
  #current: readonly FoundCertificate[]
  #faults: ReadonlyMap<string, string> = new Map()

  /**
   * `paths` are files and folders. Rejects with `tls-refused` when one of them has no usable
   * certificate.
   */
  static async open(
    paths: readonly string[],
    report: Report,
    pollMs = POLL_INTERVAL_MS,
  ): Promise<Certificates> {
    const files: PemFile[] = []
    for (const path of paths) files.push(...(await filesOf(path)))
    const { certificates, faults } = await readCertificates(files)
    for (const given of paths) {
      const isThere = (path: string) => path === given || path.startsWith(given + sep)
      if (certificates.some((it) => isThere(it.path) || isThere(it.keyPath))) continue
      const [reason = 'there is no certificate with its key'] = faults.values()
      throw refusal(given, reason, PEM_NEEDED)
    }
    const opened = new Certificates(paths, report, pollMs, versionOf(files), certificates)
    opened.#warnOnce(faults)
    return opened
  }

  private constructor(
    paths: readonly string[],
    report: Report,
    pollMs: number,
    version: string,
    current: readonly FoundCertificate[],
  ) {
    this.#paths = paths
    this.#report = report
    this.#version = version
    this.#seenVersion = version
    this.#current = current
    if (paths.length === 0) return
    this.#timer = setInterval(() => void this.#poll(), pollMs).unref()
  }

  get current(): readonly FoundCertificate[] {
    return this.#current
  }

  close(): void {
    clearInterval(this.#timer)
  }

  async #poll(): Promise<void> {
    try {
      const files = (await Promise.all(this.#paths.map(pemFilesIn))).flat()
      const version = versionOf(files)
      const isSettled = version === this.#seenVersion
      this.#seenVersion = version
      if (version === this.#version) this.#warnOnce(this.#faults)
      else if (isSettled) await this.#renew(files, version)
    } catch (cause) {
      this.#warnOnce(new Map([[this.#paths.join(), errorMessage(cause)]]))
    }
  }

  async #renew(files: readonly PemFile[], version: string): Promise<void> {
    const found = await readCertificates(files)
    const faults = new Map(found.faults)
    const usable = new Map(found.certificates.map((each) => [each.path, each]))
    for (const old of this.#current) {
      const next = usable.get(old.path)
      if (next !== undefined && (hasExpired(old) || !hasExpired(next))) continue
      if (next !== undefined) faults.set(old.path, EXPIRED)
      usable.set(old.path, old)
    }
    this.#current = files.flatMap(({ path }) => usable.get(path) ?? [])
    this.#version = version
    this.#warnOnce(faults)
    this.#report('info', 'changed certificates are in use', {
      names: [...new Set(this.#current.flatMap(({ names }) => names))],
    })
  }

  /** Says what is wrong, once. */
  #warnOnce(found: ReadonlyMap<string, string>): void {
    const expired = this.#current.filter(hasExpired).map(({ path }) => [path, EXPIRED] as const)
    const faults = new Map([...found, ...expired])
    for (const [file, reason] of faults) {
      if (this.#faults.get(file) !== reason) this.#report('warn', UNUSABLE, { file, reason })
    }
    this.#faults = faults
  }
}

async function filesOf(path: string): Promise<readonly PemFile[]> {
  try {
    return await pemFilesIn(path)
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException
    throw refusal(path, message, code === 'EACCES' ? RIGHTS_NEEDED : PEM_NEEDED)
  }
}

function refusal(path: string, reason: string, next: string): AetherError {
  return new AetherError('tls-refused', `certificates ${path} cannot be used: ${reason}`, next)
}

function versionOf(files: readonly PemFile[]): string {
  return files.map(({ path, version }) => `${path} ${version}`).join('\n')
}

function hasExpired({ untilMs }: FoundCertificate): boolean {
  return untilMs < Date.now()
}

const EXPIRED = 'it has expired'
const UNUSABLE = 'a certificate is unusable; if there was another one in its place, that is used'
const PEM_NEEDED =
  'Name PEM files with a certificate and its key, or folders with them, such as /etc/letsencrypt/live.'
const RIGHTS_NEEDED =
  'Start the node as root, or have the files copied to where its user may read them.'
