/** The rules of `auto_https` and of the settings of the ACME authority. */
import { isIP } from 'node:net'
import * as z from 'zod'
import { isLoopback } from '../../base/loopback.ts'
import { canonicalHost } from '../access/guard.ts'

export const HTTP_PORT = 80
export const HTTPS_PORT = 443

export const DIRECTORY_RULE = 'must be a URL such as "https://ca.example/acme/directory"'

export const AcmeDirectory = z.string().refine(isDirectoryUrl, DIRECTORY_RULE)

/** One address that needs no escaping in a `mailto:` URL. */
export const EMAIL = /^[\w.+'-]+@[\w.-]+$/

export function isDirectoryUrl(text: string): boolean {
  const url = URL.parse(text)
  return url?.protocol === 'https:' && url.username === '' && url.password === ''
}

type HttpsSettings = {
  readonly host: string
  readonly port: number
  readonly publicUrl?: string | undefined
  readonly autoHttps: boolean
  readonly acmeEabKeyId?: string | undefined
  readonly acmeEabKeyFile?: string | undefined
}

/** Where the node serves `public_url`. */
export type HttpsAddress = {
  /** The host of `public_url`. */
  readonly name: string
  /** The address to listen on, or undefined for all addresses. */
  readonly host: string | undefined
  readonly port: number
}

/** Returns the address of the listener of `auto_https`, or undefined if that is off. */
export function httpsAddressOf(settings: HttpsSettings): HttpsAddress | undefined {
  const { autoHttps, publicUrl, host } = settings
  if (!autoHttps || publicUrl === undefined) return undefined
  const { hostname, port } = new URL(publicUrl)
  return {
    name: hostname,
    host: isLoopback(host) ? undefined : host,
    port: Number(port || HTTPS_PORT),
  }
}

/** Returns the names in `hosts`, besides that of `public_url`, that `auto_https` serves. */
export function aliasesOf(
  settings: HttpsSettings & { readonly hosts: readonly string[] },
): string[] {
  const address = httpsAddressOf(settings)
  if (address === undefined) return []
  const names = [...new Set(settings.hosts.map(canonicalHost))]
  return names.filter((it) => it !== address.name && isHostName(it) && !isLoopback(it))
}

/** Returns why these settings cannot take effect together, if that is so. */
export function findHttpsFault(
  settings: HttpsSettings,
): { readonly setting: string; readonly detail: string } | undefined {
  const { autoHttps, publicUrl, port, acmeEabKeyId, acmeEabKeyFile } = settings
  if ((acmeEabKeyId === undefined) !== (acmeEabKeyFile === undefined)) {
    const setting = acmeEabKeyId === undefined ? 'acme_eab_key_file' : 'acme_eab_key_id'
    return { setting, detail: 'acme_eab_key_id and acme_eab_key_file must be set together' }
  }
  if (!autoHttps) return undefined
  const address = httpsAddressOf(settings)
  if (!publicUrl?.startsWith('https:') || !address?.port || !isHostName(address.name)) {
    const detail =
      'auto_https needs a public_url with https and a host name, like "https://repo.example.com"'
    return { setting: 'auto_https', detail }
  }
  if (address.port !== port) return undefined
  const detail = `auto_https serves public_url on port ${port}, which is also the node's own port: give the setting port another value`
  return { setting: 'auto_https', detail }
}

function isHostName(name: string): boolean {
  return isIP(name) === 0 && /^[a-z\d-]+(?:\.[a-z\d-]+)*$/.test(name)
}
