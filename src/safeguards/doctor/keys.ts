import type { ClusterStatus } from '../../api-types/cluster.ts'

type Keys = NonNullable<ClusterStatus['keys']>

/** Returns a status line on encryption at rest, and another while the cluster secret is rotated. */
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
  const current = keyId === undefined ? 'OFF' : `on with the key ${keyId}`
  if (nextKeyId !== undefined) {
    const action = keyId === undefined ? 'will be enabled with' : 'will change to'
    const change = `${current}, ${action} the key ${nextKeyId}`
    if (waitingFor.length === 0) return `${change} shortly`
    return `${change} once every member has the key; currently ${describePendingNodes(waitingFor)}`
  }
  if (keyId === undefined) {
    return 'OFF, secrets are stored unencrypted; give every node an encryption_key_file'
  }
  if (waitingFor.length > 0)
    return `${current}, but some disks may still hold values that are not encrypted with this key: ${describePendingNodes(waitingFor)}`
  if (withPreviousKey.length === 0) return current
  return `${current}; the previous key is no longer needed: remove it from ${withPreviousKey.join(', ')}`
}

/**
 * Describes a rotation of the cluster secret. Returns undefined if no member has the old secret.
 */
export function describeSecretChange({
  waitingFor,
  withPreviousSecret,
}: Keys['secret']): string | undefined {
  if (withPreviousSecret.length === 0) return undefined
  if (waitingFor.length > 0)
    return `changing, keep previous_secret_file: ${describePendingNodes(waitingFor)}`
  const nodes = withPreviousSecret.join(', ')
  return `every member has the new secret; the old secret works until you remove previous_secret_file from ${nodes}`
}

function describePendingNodes(pendingNodes: Keys['secret']['waitingFor']): string {
  return pendingNodes.map(({ node, reason }) => `${node} ${reason}`).join(', ')
}
