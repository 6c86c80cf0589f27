/** Derives the parts of a service's feed that come from the control state. */
import { decodeHex } from '../../base/bytes.ts'
import { sha256Hex } from '../../base/hash.ts'
import {
  fillTemplate,
  type ServiceDescriptor,
  type ServiceView,
  validSettings,
} from '../../slice/service/index.ts'
import { deriveSecret, makeInstanceToken, serviceOwner } from '../agent/instance-token.ts'
import { builtInSettingsFor } from '../blueprint/index.ts'
import { credentialKeyOf } from '../state/generations.ts'
import {
  type BlueprintRecord,
  type ClientKeyRecord,
  type Deployment,
  type Records,
  type RevisionOutline,
  versionsIn,
} from '../state/records.ts'
import { revisionsInUse, stableRevisionOf } from '../state/revisions.ts'

/**
 * Returns the credentials and settings of each blueprint with a revision that requires the service.
 */
export function clientsOf(
  service: string,
  { blueprintSettings }: ServiceDescriptor,
  records: Pick<Records, 'blueprints' | 'assignments' | 'key' | 'clientKeys' | 'generations'>,
): ServiceView['blueprints'] {
  const { blueprints, clientKeys } = records
  const isClient = ({ requires }: RevisionOutline) => requires.some((it) => it.service === service)
  const clients = [...blueprints].flatMap(([name, { record }]) => {
    if (!revisionsInUse(name, records).some(isClient)) return []
    const version = versionsIn(record).find(isClient) ?? record.desired
    const key = credentialKeyOf(name, records)
    const { salt, previous } = clientKeyOf(clientKeys, service, name)
    const { token, secret } = credentialsOf(key, service, name, salt)
    const previousSecret = previous && serviceSecretOf(key, service, name, previous.salt)
    const { stable, trial } = stableAndTrialOf(record, isClient)
    const summaries = { stable: summaryOf(stable), ...(trial && { trial: summaryOf(trial) }) }
    const baseline = trial ? stable : version
    const settings = {
      ...settingsOf(service, blueprintSettings, version, baseline),
      ...builtInSettingsFor(version, service, summaries),
    }
    return [[name, { tokenSha256: sha256Hex(token), secret, previousSecret, settings }] as const]
  })
  return Object.fromEntries(clients)
}

/**
 * Returns the `[services]` settings of `version`, whose instances may need them to start. Sizes and
 * durations keep their `stable` value unless they grow: a lower retention deletes data, which a
 * rollback cannot restore.
 */
function settingsOf(
  service: string,
  declared: ServiceDescriptor['blueprintSettings'],
  version: Deployment,
  stable: Deployment,
) {
  const next = validSettings(declared, version.services?.[service] ?? {})
  if (version === stable) return next
  const previous = validSettings(declared, stable.services?.[service] ?? {})
  const values = Object.entries(declared).map(([name, { type }]) => {
    const isLimit = type === 'bytes' || type === 'duration'
    // The comparison is false if either value is unset, since only the service knows its default.
    const isRaised = Number(next[name]) > Number(previous[name])
    return [name, isLimit && !isRaised ? previous[name] : next[name]] as const
  })
  return Object.fromEntries(values)
}

/**
 * Returns the revision whose cache options and limits apply, and the revision that is on trial. A
 * change without a new build applies immediately, since instances may need it to become healthy.
 */
function stableAndTrialOf(record: BlueprintRecord, isClient: (version: Deployment) => boolean) {
  const previous = stableRevisionOf(record)
  const latest = record.canary?.version ?? record.desired
  const hasNewBuild = latest.slices.some(({ build }) =>
    previous.slices.every((it) => it.build !== build),
  )
  const isOnTrial = isClient(previous) && (hasNewBuild || !isClient(latest))
  return isOnTrial ? { stable: previous, trial: latest } : { stable: latest }
}

function summaryOf({ caches = {}, slices }: Deployment) {
  return { caches, digests: slices.map(({ jar }) => jar.digest) }
}

/** Returns the environment variables that a service provides to a blueprint's instances. */
export function variablesFor(
  blueprint: string,
  service: string,
  { variables }: ServiceDescriptor,
  {
    key,
    salt,
    ports,
  }: {
    readonly key: string
    readonly salt?: string
    readonly ports: Readonly<Record<string, number>>
  },
): Readonly<Record<string, string>> {
  const values = {
    blueprint,
    ...credentialsOf(key, service, blueprint, salt),
    ...Object.fromEntries(Object.entries(ports).map(([name, port]) => [`port:${name}`, `${port}`])),
  }
  const filled = Object.entries(variables).map(([name, it]) => [name, fillTemplate(it, values)])
  return Object.fromEntries(filled)
}

/** Returns the secret with which a service's processes authenticate each other. */
export function peerSecretOf(service: string, key = ''): string {
  return makeInstanceToken(decodeHex(key), serviceOwner(`${service}.peers`))
}

/**
 * Returns the secret with which a blueprint signs in to a service. `key` is the blueprint's
 * `credentialKeyOf`.
 */
export function serviceSecretOf(
  key: string,
  service: string,
  blueprint: string,
  salt = '',
): string {
  const suffix = salt === '' ? '' : ` ${salt}`
  return deriveSecret(decodeHex(key), `${service} for ${blueprint}${suffix}`)
}

/** Returns a blueprint's key record for a service. Until the first rotation, the salt is empty. */
export function clientKeyOf(
  clientKeys: Records['clientKeys'],
  service: string,
  blueprint: string,
): ClientKeyRecord {
  return clientKeys.get(`${service}/${blueprint}`)?.record ?? { salt: '' }
}

function credentialsOf(key: string, service: string, blueprint: string, salt = '') {
  const bytes = decodeHex(key)
  return {
    token: makeInstanceToken(bytes, blueprint),
    secret: serviceSecretOf(key, service, blueprint, salt),
  }
}
