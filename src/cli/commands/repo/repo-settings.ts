import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { ALL_SETTINGS } from '../../../api-types/repository-settings.ts'
import { certificatesIn } from '../../../base/pem.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { badUsage, type Failure, fileFailure, refused } from '../../../client/failure.ts'
import type { CliEnvironment } from '../../session/session.ts'
import { readSecret } from '../blueprint/secret.ts'

/**
 * The flags of `aether repo add` and `set`: settings by their names, of which the server knows the
 * types.
 */
export type RepoFlags = Readonly<Record<string, string | boolean | undefined>> & {
  readonly all?: true
  readonly dryRun?: true
  readonly public?: boolean
  readonly type?: string
  readonly url?: string
  readonly offline?: boolean
  readonly members?: string
  readonly size?: string
  readonly password?: true
  readonly header?: string
  readonly checksumOverrides?: string
  readonly minAgeExempt?: string
  readonly certificateAuthority?: string
}

/** What the server is to set. An empty value is null, which restores the default, or an empty list. */
export async function settingsOf(
  { all: _, dryRun: __, password, certificateAuthority, ...flags }: RepoFlags,
  name: string,
  environment: CliEnvironment,
): Promise<Result<Readonly<Record<string, unknown>>, Failure>> {
  if (flags.header?.includes(':')) {
    const next =
      'Specify only the header name, such as --header Private-Token. You will be prompted for the value.'
    return err(badUsage('--header must not include the header value', next))
  }
  const settings: Record<string, unknown> = {}
  for (const [key, value] of Object.entries(flags)) {
    if (value === '' && KEPT_EMPTY.includes(key)) settings[key] = []
    else if (value === '' || (key === 'bearer' && !value)) settings[key] = null
    else if (key === 'checksumOverrides') settings[key] = [value]
    else settings[key] = LISTS.includes(key) ? String(value).split(',').map(trimmed) : value
  }
  if (certificateAuthority !== undefined) {
    const text = await readCertificates(certificateAuthority, environment.cwd)
    if (!text.ok) return text
    settings['certificateAuthority'] = text.value
  }
  const isToken = Boolean(settings['bearer'] || settings['header'])
  if (password === true || (isToken && !PASSWORDS.some((key) => settings[key]))) {
    const value = await readSecret(`the ${isToken ? 'token' : 'password'} for ${name}`, environment)
    if (value === '')
      return err(
        badUsage(
          `no ${isToken ? 'token' : 'password'} was entered`,
          'Type it at the prompt, or pipe it to stdin.',
        ),
      )
    settings['password'] = value
  }
  // One source of the password replaces the others, and so does one way to send it.
  if (PASSWORDS.some((key) => key in settings)) for (const key of PASSWORDS) settings[key] ??= null
  if (LOGINS.some((key) => settings[key])) for (const key of LOGINS) settings[key] ??= null
  else if (LOGINS.some((key) => key in settings)) for (const key of PASSWORDS) settings[key] = null
  return ok(settings)
}

const LISTS = ALL_SETTINGS.filter(({ type }) => type === 'list').map(({ name }): string => name)
const KEPT_EMPTY = ALL_SETTINGS.filter((it) => it.keepsEmpty).map(({ name }): string => name)
const LOGINS = ['username', 'bearer', 'header']
const PASSWORDS = ['password', 'passwordFile', 'passwordVariable']

function trimmed(text: string): string {
  return text.trim()
}

/** The nodes get the certificates themselves, since the file is on this machine. */
async function readCertificates(
  file: string,
  cwd: string,
): Promise<Result<string | null, Failure>> {
  if (file === '') return ok(null)
  try {
    const text = await readFile(resolve(cwd, file), 'utf8')
    const certificates = certificatesIn(text)
    if (certificates !== undefined) return ok(certificates)
    return err(
      refused(
        `${file} contains no PEM certificate`,
        'A PEM certificate begins with -----BEGIN CERTIFICATE-----.',
      ),
    )
  } catch (error) {
    return err(fileFailure(file, error))
  }
}
