/** The authority in a node's settings, which orders for the repository and for routes share. */
import { readFileSync } from 'node:fs'
import { err, ok, type Result } from '../../base/result.ts'
import type { Config } from '../config/config.ts'
import { acmeDirectoryOf, routerSettingOf } from '../config/router-setting.ts'
import { LETS_ENCRYPT_DIRECTORY } from './lets-encrypt.ts'

export type Authority = {
  readonly directory: string
  readonly email?: string | undefined
  readonly binding?: Binding | undefined
}

/** An external account binding (RFC 8555, section 7.3.4). */
export type Binding = { readonly keyId: string; readonly keyFile: string }

/** Returns the authority of validated settings. */
export function authorityOf(config: Config): Authority {
  const { acmeEmail: email, acmeEabKeyId: keyId, acmeEabKeyFile: keyFile } = config
  return {
    directory: new URL(`${acmeDirectoryOf(config) ?? LETS_ENCRYPT_DIRECTORY}`).href,
    email,
    binding: keyId === undefined || keyFile === undefined ? undefined : { keyId, keyFile },
  }
}

/** Reads a binding's key. An error omits the path, which may be the key itself by mistake. */
export function readBindingKey(path: string): Result<Uint8Array, string> {
  try {
    const text = readFileSync(path, 'utf8').trim()
    if (/^[\w+/-]{2,}=*$/.test(text)) return ok(Buffer.from(text, 'base64url'))
    return err('acme_eab_key_file must contain only the HMAC key, in base64url')
  } catch (cause) {
    const { code } = cause as NodeJS.ErrnoException
    const problem = code === 'ENOENT' ? 'does not exist' : `the node's user cannot read (${code})`
    return err(`acme_eab_key_file names a file that ${problem}`)
  }
}

/** Returns a warning if an authority is set, but nothing uses it. */
export function findUnusedAuthority(config: Config): string | undefined {
  const { given, autoHttps } = config
  const [key] = Object.keys(given.pick(['acme_directory', 'acme_email', 'acme_eab_key_id']))
  if (key === undefined || autoHttps) return undefined
  if (`${routerSettingOf(config, 'acme')}`.toLowerCase() === 'true') return undefined
  const sentence = `${key} has no effect without auto_https = true, or acme = true in [routing]`
  return given.locate(sentence, [key])
}
