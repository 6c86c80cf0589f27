import { createPrivateKey, createPublicKey, type KeyObject, X509Certificate } from 'node:crypto'
import type { Stats } from 'node:fs'
import { readdir, readFile, stat } from 'node:fs/promises'
import { dirname, join } from 'node:path'
import { createSecureContext } from 'node:tls'
import { errorMessage } from '../../base/text.ts'
import type { Certificate } from '../../slice/service/index.ts'

/** A certificate with its key, as they were found. */
export type FoundCertificate = Certificate & { readonly path: string; readonly keyPath: string }

export type FoundCertificates = {
  readonly certificates: readonly FoundCertificate[]
  /** What is wrong with a file, by its path. */
  readonly faults: ReadonlyMap<string, string>
}

/** A file that may have certificates, or only their keys. */
export type PemFile = { readonly path: string; readonly isNamed: boolean; readonly version: string }

/**
 * The files of `place`, which is one or a folder of them, with those in its folders. Beside a
 * single file there may be its key. Rejects when it cannot be read.
 */
export async function pemFilesIn(place: string): Promise<readonly PemFile[]> {
  if ((await stat(place)).isDirectory()) {
    const found = await filesIn(place, true)
    const below = found.folders.map(async (folder) => (await filesIn(folder, true)).files)
    return [...found.files, ...(await Promise.all(below)).flat()]
  }
  const { files } = await filesIn(dirname(place), false)
  const keys = files.filter(({ path }) => /key[^/]*$/i.test(path) && path !== place)
  return [await pemFileAt(place), ...keys]
}

/** One file, without looking into its folder. Rejects when it is not there. */
export async function pemFileAt(path: string): Promise<PemFile> {
  return describe(path, true, await stat(path))
}

/**
 * Finds the key of each certificate by their contents, since every program gives these files other
 * names: `fullchain.pem` and `privkey.pem`, `shop.crt` and `shop.key`, or one file with both.
 */
export async function readCertificates(files: readonly PemFile[]): Promise<FoundCertificates> {
  const faults = new Map<string, string>()
  const texts = await Promise.all(
    files.map(async ({ path, isNamed }) => {
      const text = await readFile(path, 'latin1').catch((cause: Error) => {
        if (isNamed) faults.set(path, `it cannot be read: ${cause.message}`)
        return ''
      })
      return { path, isNamed, text }
    }),
  )
  const keys = new Map<string, Key>()
  for (const { path, isNamed, text } of texts) {
    for (const key of text.match(KEYS) ?? []) {
      try {
        keys.set(nameOf(createPublicKey(createPrivateKey(key))), { path, key })
      } catch {
        if (isNamed) faults.set(path, BAD_KEY)
      }
    }
  }
  const certificates: FoundCertificate[] = []
  for (const { path, isNamed, text } of texts) {
    const blocks = text.match(CERTIFICATES)
    if (!isNamed || blocks === null) continue
    try {
      const found = pairIn(path, blocks, keys)
      if (typeof found === 'string') faults.set(path, found)
      else if (found !== undefined) certificates.push(found)
    } catch (cause) {
      faults.set(path, `it cannot be used: ${errorMessage(cause)}`)
    }
  }
  return { certificates, faults }
}

type Key = { readonly path: string; readonly key: string }

function pairIn(
  path: string,
  blocks: readonly string[],
  keys: ReadonlyMap<string, Key>,
): FoundCertificate | string | undefined {
  const all = blocks.map((block) => ({ block, certificate: new X509Certificate(block) }))
  const own = all.find(({ certificate }) => keys.has(nameOf(certificate.publicKey)))
  const found = own && keys.get(nameOf(own.certificate.publicKey))
  // A file with nothing but authorities is a part of the chain.
  if (own === undefined || found === undefined)
    return all.every(({ certificate }) => isAuthority(certificate)) ? undefined : NO_KEY
  const { certificate } = own
  const chain = [own, ...all.filter((each) => each !== own)].map(({ block }) => block).join('\n')
  const { key, path: keyPath } = found
  createSecureContext({ cert: chain, key })
  const kind = certificate.publicKey.asymmetricKeyType ?? ''
  const untilMs = certificate.validToDate.getTime()
  return { path, keyPath, names: namesIn(certificate), kind, chain, key, untilMs }
}

/** Old certificates have no list of names. */
function namesIn({ subjectAltName, subject }: X509Certificate): readonly string[] {
  const names = subjectAltName?.split(', ').flatMap((name) => /^DNS:(.+)$/.exec(name)?.[1] ?? [])
  return (names ?? /^CN=(.+)$/m.exec(subject)?.slice(1) ?? []).map((name) => name.toLowerCase())
}

/** What people sign for themselves may pass for one too, but names a host. */
function isAuthority({ ca, subjectAltName }: X509Certificate): boolean {
  return ca && !subjectAltName?.includes('DNS:')
}

/** Equal for a private key and the certificate that belongs to it. */
function nameOf(key: KeyObject): string {
  return key.export({ type: 'spki', format: 'der' }).toString('latin1')
}

async function filesIn(
  folder: string,
  isNamed: boolean,
): Promise<{ readonly files: readonly PemFile[]; readonly folders: readonly string[] }> {
  const files: PemFile[] = []
  const folders: string[] = []
  for (const name of (await readdir(folder)).sort()) {
    // Kubernetes has the files of a secret a second time in a hidden folder.
    if (name.startsWith('.')) continue
    const path = join(folder, name)
    const found = await stat(path).catch(() => undefined)
    if (found?.isDirectory()) folders.push(path)
    else if (found?.isFile() && found.size <= PEM_BYTES_MAX)
      files.push(describe(path, isNamed, found))
  }
  return { files, folders }
}

/** The version changes with the contents, also behind a link. */
function describe(path: string, isNamed: boolean, { ino, size, mtimeMs }: Stats): PemFile {
  return { path, isNamed, version: [ino, size, mtimeMs].join() }
}

const CERTIFICATES = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g
const KEYS = /-----BEGIN (?:[A-Z]+ )*PRIVATE KEY-----[\s\S]+?-----END (?:[A-Z]+ )*PRIVATE KEY-----/g

/** A chain has some kilobytes; the bundle with all authorities of a system 200 KB. */
const PEM_BYTES_MAX = 64 * 1_024

const NO_KEY = 'its private key was not found in the certificate file or its directory'
const BAD_KEY =
  'its private key cannot be read. If the key has a passphrase, remove it with: openssl pkey -in <file> -out <new file>'
