import { createPrivateKey, createPublicKey, type KeyObject, X509Certificate } from 'node:crypto'
import type { Stats } from 'node:fs'
import { readdir, readFile, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { createSecureContext } from 'node:tls'
import { errorMessage } from '../../base/text.ts'
import type { Certificate } from '../../slice/service/index.ts'

/** A certificate and its key, with the files that they were read from. */
export type FoundCertificate = Certificate & { readonly path: string; readonly keyPath: string }

export type FoundCertificates = {
  readonly certificates: readonly FoundCertificate[]
  /** Error messages, keyed by file path. */
  readonly faults: ReadonlyMap<string, string>
  /** Whether a read failed that may succeed later, even if the file does not change. */
  readonly needsRetry: boolean
}

/**
 * A candidate PEM file. If `isConfigured` is false, the file is only in the same directory as a
 * configured file, and is searched only for keys.
 */
export type PemFile = {
  readonly path: string
  readonly isConfigured: boolean
  readonly version: string
}

/**
 * Lists the PEM files at `location`. For a directory, these are its files and the files in its
 * direct subdirectories. For a file, they are the file and any key files beside it. Rejects if
 * `location` cannot be read.
 */
export async function listPemFiles(location: string): Promise<readonly PemFile[]> {
  if ((await stat(location)).isDirectory()) {
    const { files, folders } = await listDirectory(location, { isConfigured: true })
    const nested = await Promise.all(
      folders.map((folder) => listDirectory(folder, { isConfigured: true })),
    )
    return [...files, ...nested.flatMap((listing) => listing.files)]
  }
  const { files } = await listDirectory(dirname(location), { isConfigured: false })
  const keys = files.filter(({ path }) => /key[^/]*$/i.test(path) && path !== location)
  return [await statPemFile(location), ...keys]
}

/** Describes a single file without scanning its directory. Rejects if the file does not exist. */
export async function statPemFile(path: string): Promise<PemFile> {
  return { path, isConfigured: true, version: fileVersion(await stat(path)) }
}

/**
 * Reads the certificates and pairs each with its key by content, because file names vary between
 * tools: `fullchain.pem` and `privkey.pem`, `shop.crt` and `shop.key`, or one file with both.
 */
export async function readCertificates(files: readonly PemFile[]): Promise<FoundCertificates> {
  const faults = new Map<string, string>()
  let needsRetry = false
  const texts = await Promise.all(
    files.map(async ({ path, isConfigured }) => {
      const text = await readFile(path, 'latin1').catch((cause: NodeJS.ErrnoException) => {
        // Fixing a file's permissions changes its version.
        if (cause.code !== 'EACCES') needsRetry = true
        if (isConfigured) faults.set(path, `it cannot be read: ${cause.message}`)
        return ''
      })
      return { path, isConfigured, text }
    }),
  )
  const keys = parseKeys(texts, faults)
  const certificates: FoundCertificate[] = []
  for (const { path, isConfigured, text } of texts) {
    const blocks = text.match(CERTIFICATES)
    if (!isConfigured || blocks === null) continue
    try {
      const found = pairWithKey(path, blocks, keys)
      if (typeof found === 'string') faults.set(path, found)
      else if (found !== undefined) certificates.push(found)
    } catch (cause) {
      faults.set(path, `it cannot be used: ${errorMessage(cause)}`)
    }
  }
  return { certificates, faults, needsRetry }
}

type PemText = { readonly path: string; readonly isConfigured: boolean; readonly text: string }

type Key = { readonly path: string; readonly key: string }

/**
 * Returns the private keys in the files, by `publicKeyId`. Adds an error to `faults` for each
 * configured file with an unreadable key.
 */
function parseKeys(texts: readonly PemText[], faults: Map<string, string>): Map<string, Key> {
  const keys = new Map<string, Key>()
  for (const { path, isConfigured, text } of texts) {
    for (const key of text.match(KEYS) ?? []) {
      try {
        const publicKey = createPublicKey(createPrivateKey(key))
        keys.set(publicKeyId(publicKey), { path, key })
      } catch {
        if (isConfigured) faults.set(path, BAD_KEY)
      }
    }
  }
  return keys
}

/** Returns the file's certificate with its key, an error message, or undefined for a CA file. */
function pairWithKey(
  path: string,
  blocks: readonly string[],
  keys: ReadonlyMap<string, Key>,
): FoundCertificate | string | undefined {
  const all = blocks.map((block) => ({ block, certificate: new X509Certificate(block) }))
  const leaf = all.find(({ certificate }) => keys.has(publicKeyId(certificate.publicKey)))
  const found = leaf && keys.get(publicKeyId(leaf.certificate.publicKey))
  // A file with only CA certificates is part of a chain, and needs no key.
  if (leaf === undefined || found === undefined) {
    return all.every(({ certificate }) => isAuthority(certificate)) ? undefined : NO_KEY
  }
  const { certificate } = leaf
  const chain = [leaf, ...all.filter((each) => each !== leaf)].map(({ block }) => block).join('\n')
  const { key, path: keyPath } = found
  // Throws if TLS cannot use the chain with this key.
  createSecureContext({ cert: chain, key })
  const kind = certificate.publicKey.asymmetricKeyType ?? ''
  const untilMs = certificate.validToDate.getTime()
  return { path, keyPath, names: hostNamesOf(certificate), kind, chain, key, untilMs }
}

/**
 * Returns the certificate's DNS names. Old certificates have no SAN list, so the CN is used
 * instead.
 */
function hostNamesOf({ subjectAltName, subject }: X509Certificate): readonly string[] {
  if (subjectAltName === undefined) {
    const [, commonName] = /^CN=(.+)$/m.exec(subject) ?? []
    return commonName === undefined ? [] : [commonName.toLowerCase()]
  }
  return subjectAltName
    .split(', ')
    .flatMap((entry) => /^DNS:(.+)$/.exec(entry)?.[1] ?? [])
    .map((name) => name.toLowerCase())
}

/**
 * Reports whether this is a CA certificate. A self-signed server certificate may have the CA flag
 * too, but names a host.
 */
function isAuthority({ ca, subjectAltName }: X509Certificate): boolean {
  return ca && !subjectAltName?.includes('DNS:')
}

/** Returns an id that is the same for a private key and its certificate. */
function publicKeyId(key: KeyObject): string {
  return key.export({ type: 'spki', format: 'der' }).toString('latin1')
}

async function listDirectory(
  folder: string,
  { isConfigured }: Pick<PemFile, 'isConfigured'>,
): Promise<{ readonly files: readonly PemFile[]; readonly folders: readonly string[] }> {
  const files: PemFile[] = []
  const folders: string[] = []
  for (const name of (await readdir(folder)).sort()) {
    // Skip hidden entries. Kubernetes keeps a second copy of a secret's files in a hidden
    // directory.
    if (name.startsWith('.')) continue
    const path = join(folder, name)
    const found = await stat(path).catch(() => undefined)
    if (found?.isDirectory()) folders.push(path)
    else if (found?.isFile() && found.size <= PEM_BYTES_MAX) {
      files.push({ path, isConfigured, version: fileVersion(found) })
    }
  }
  return { files, folders }
}

/**
 * Returns a version that changes with the file's content, even if its path is a symbolic link. It
 * also changes with the owner and permissions, so an unreadable file is loaded once it is fixed.
 */
function fileVersion({ ino, size, mtimeMs, ctimeMs }: Stats): string {
  return [ino, size, mtimeMs, ctimeMs].join()
}

const CERTIFICATES = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g
const KEYS = /-----BEGIN (?:[A-Z]+ )*PRIVATE KEY-----[\s\S]+?-----END (?:[A-Z]+ )*PRIVATE KEY-----/g

/**
 * Size limit for the files found in a directory. It admits a chain, which takes a few kilobytes,
 * and excludes a system's CA bundle, which takes 200 KB.
 */
const PEM_BYTES_MAX = 64 * 1_024

const NO_KEY = 'its private key was not found in the certificate file or its directory'
const BAD_KEY =
  'its private key cannot be read. If the key has a passphrase, remove it with: openssl pkey -in <file> -out <new file>'
