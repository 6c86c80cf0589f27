import { readFile } from 'node:fs/promises'
import { resolve } from 'node:path'
import { ALL_SETTINGS } from '../../../api-types/repository-settings.ts'
import { extractCertificates } from '../../../base/pem.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { badUsage, type Failure, fileFailure, refused } from '../../../client/failure.ts'
import type { CliEnvironment } from '../../session/session.ts'
import { readSecret } from '../blueprint/secret.ts'

/**
 * The flags of `aether repo add` and `set`. Most are repository settings, keyed by setting name.
 * The server validates their types.
 */
export type RepoFlags = Readonly<Record<string, string | boolean | undefined>> & {
  readonly all?: true
  readonly dryRun?: true
  readonly public?: boolean
  readonly inherit?: true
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

/**
 * Converts flags to the settings to send, and prompts for a password or token if one is needed. An
 * empty flag becomes null, which restores the default, or an empty list for a setting that accepts
 * one.
 */
export async function readSettingFlags(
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
  for (const [key, value] of Object.entries(flags)) settings[key] = settingValue(key, value)
  if (certificateAuthority !== undefined) {
    const text = await readCertificates(certificateAuthority, environment.cwd)
    if (!text.ok) return text
    settings['certificateAuthority'] = text.value
  }
  const isToken = Boolean(settings['bearer'] || settings['header'])
  const hasPasswordSource = PASSWORD_SOURCES.some((key) => settings[key])
  if (password === true || (isToken && !hasPasswordSource)) {
    const noun = isToken ? 'token' : 'password'
    const value = await readSecret(`the ${noun} for ${name}`, environment)
    if (value === '') {
      return err(badUsage(`no ${noun} was entered`, 'Type it at the prompt, or pipe it to stdin.'))
    }
    settings['password'] = value
  }
  clearReplacedCredentials(settings)
  return ok(settings)
}

/**
 * Sets the credential settings that this change replaces to null. A proxy has only one password
 * source and one authentication method. Removing the method also removes the password.
 */
function clearReplacedCredentials(settings: Record<string, unknown>): void {
  const changesPassword = PASSWORD_SOURCES.some((key) => key in settings)
  const setsMethod = AUTH_METHODS.some((key) => settings[key])
  const removesMethod = !setsMethod && AUTH_METHODS.some((key) => key in settings)
  if (changesPassword) {
    for (const key of PASSWORD_SOURCES) settings[key] ??= null
  }
  if (setsMethod) {
    for (const key of AUTH_METHODS) settings[key] ??= null
  }
  if (removesMethod) {
    for (const key of PASSWORD_SOURCES) settings[key] = null
  }
}

const LIST_SETTINGS = ALL_SETTINGS.filter(({ type }) => type === 'list').map(
  ({ name }): string => name,
)
const EMPTY_LIST_SETTINGS = ALL_SETTINGS.filter(({ keepsEmpty }) => keepsEmpty).map(
  ({ name }): string => name,
)
const AUTH_METHODS = ['username', 'bearer', 'header']
const PASSWORD_SOURCES = ['password', 'passwordFile', 'passwordVariable']

function settingValue(key: string, value: string | boolean | undefined): unknown {
  if (value === '') return EMPTY_LIST_SETTINGS.includes(key) ? [] : null
  if (key === 'bearer' && !value) return null
  if (key === 'checksumOverrides') return [value]
  if (!LIST_SETTINGS.includes(key)) return value
  const items = String(value).split(',')
  return items.map((item) => item.trim())
}

/**
 * Reads the PEM certificates in a local file. Their content is sent, because the nodes cannot read
 * the file.
 */
async function readCertificates(
  file: string,
  cwd: string,
): Promise<Result<string | null, Failure>> {
  if (file === '') return ok(null)
  try {
    const text = await readFile(resolve(cwd, file), 'utf8')
    const certificates = extractCertificates(text)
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
