import { err, ok, type Result } from '../../base/result.ts'
import { type SliceSpec, secretOf } from '../blueprint/index.ts'
import type { InstanceSpec } from '../runner/index.ts'
import type { Read, SecretRecord } from '../state/records.ts'
import { binarySecretMessage, secretsIn } from './checks.ts'

export type InstanceSettings = {
  readonly env: Readonly<Record<string, string>>
  /**
   * Names of the variables that hold secrets. Placeholders such as `{port}` are not expanded in
   * them.
   */
  readonly verbatimEnv: readonly string[]
  readonly files: InstanceSpec['files']
}

/** Returns a slice's environment variables and files, with secret references resolved. */
export function resolveInstanceSettings(
  slice: SliceSpec,
  secrets: ReadonlyMap<string, Read<SecretRecord>>,
): Result<InstanceSettings, { readonly detail: string }> {
  for (const { secret, setting } of secretsIn(slice)) {
    const found = secrets.get(secret)?.record
    if (found === undefined) return err({ detail: `there is no secret "${secret}"` })
    if (setting !== 'files' && found.base64 !== undefined)
      return err({ detail: binarySecretMessage(secret) })
  }
  const secretFor = (value: string) => referencedSecret(value, secrets)
  const ports = (slice.ports ?? []).map((name) => [`PORT_${name.toUpperCase()}`, `{port:${name}}`])
  const declared = Object.entries(slice.env)
  const variables = declared.map(([name, value]) => [name, secretFor(value)?.value ?? value])
  const files = Object.entries(slice.files ?? {}).map(([path, text]) => {
    const secret = secretFor(text)
    if (secret === undefined) return { path, text, isVerbatim: false }
    if (secret.base64 !== undefined) return { path, base64: secret.base64 }
    return { path, text: secret.value, isVerbatim: true }
  })
  return ok({
    env: Object.fromEntries([...ports, ...variables]),
    verbatimEnv: declared
      .filter(([, value]) => secretFor(value) !== undefined)
      .map(([name]) => name),
    files,
  })
}

/** Returns a slice's `config`, with secret references resolved. */
export function resolveSliceConfig(
  { config, hasConfigSecrets }: SliceSpec,
  secrets: ReadonlyMap<string, Read<SecretRecord>>,
): SliceSpec['config'] {
  if (!hasConfigSecrets) return config
  return JSON.parse(JSON.stringify(config), (_, value: unknown) => {
    if (typeof value !== 'string') return value
    return referencedSecret(value, secrets)?.value ?? value
  })
}

/** Returns the secret that a `secret:<name>` reference names, or undefined for other text. */
function referencedSecret(
  text: string,
  secrets: ReadonlyMap<string, Read<SecretRecord>>,
): SecretRecord | undefined {
  const name = secretOf(text)
  return name === undefined ? undefined : secrets.get(name)?.record
}
