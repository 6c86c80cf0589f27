import type { ClusterStatus } from '../../api-types/cluster.ts'

type Keys = NonNullable<ClusterStatus['keys']>

/** A line about encryption at rest, and one about the cluster's secret while that changes. */
export function describeKeys({ keys, members }: ClusterStatus): string[] {
  if (keys === undefined || members.length === 0) return []
  const secret = describeSecretChange(keys.secret)
  return [
    `encryption: ${describeEncryption(keys.encryption)}`,
    ...(secret ? [`secret: ${secret}`] : []),
  ]
}

export function describeEncryption(encryption: Keys['encryption']): string {
  const { keyId, nextKeyId, waitingFor, withPreviousKey } = encryption
  const now = keyId === undefined ? 'OFF' : `on with the key ${keyId}`
  if (nextKeyId !== undefined) {
    const change = `${now}, ${keyId === undefined ? 'will be enabled with' : 'will change to'} the key ${nextKeyId}`
    if (waitingFor.length === 0) return `${change} shortly`
    return `${change} once every member has the key; currently ${listOf(waitingFor)}`
  }
  if (keyId === undefined) {
    return 'OFF, secrets are stored unencrypted; give every node an encryption_key_file'
  }
  if (waitingFor.length > 0)
    return `${now}, but some disks may still hold values that are not encrypted with this key: ${listOf(waitingFor)}`
  if (withPreviousKey.length === 0) return now
  return `${now}; the previous key is no longer needed: remove it from ${withPreviousKey.join(', ')}`
}

/** Undefined unless a member accepts a previous secret. */
export function describeSecretChange({
  waitingFor,
  withPreviousSecret,
}: Keys['secret']): string | undefined {
  if (withPreviousSecret.length === 0) return undefined
  if (waitingFor.length > 0) return `changing, keep previous_secret_file: ${listOf(waitingFor)}`
  const nodes = withPreviousSecret.join(', ')
  return `every member has the new secret; the old secret works until you remove previous_secret_file from ${nodes}`
}

function listOf(awaited: Keys['secret']['waitingFor']): string {
  return awaited.map(({ node, reason }) => `${node} ${reason}`).join(', ')
}
