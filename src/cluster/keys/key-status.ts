/**
 * Rollout status of the encryption key and the cluster secret, derived from the members' vitals.
 */
import type { NodeId } from '../../base/ids.ts'
import type { MemberHealth } from '../membership/index.ts'

export type KeyStatus = { readonly encryption: EncryptionStatus; readonly secret: SecretStatus }

/** A member that delays the rollout. `reason` is a clause that follows its name: `is down`. */
type PendingMember = { readonly node: NodeId; readonly reason: string }

type EncryptionStatus = {
  /** Id of the key in use; undefined while values are stored unencrypted. */
  readonly keyId: string | undefined
  /** Id of a new key that some members have. It takes effect once all members have it. */
  readonly nextKeyId: string | undefined
  /**
   * Members that are missing the next key. If there is no next key, members whose disks may still
   * hold values from before the current key.
   */
  readonly waitingFor: readonly PendingMember[]
  readonly withPreviousKey: readonly NodeId[]
}

type SecretStatus = {
  /** During a secret rotation, the members that are not known to have the new secret. */
  readonly waitingFor: readonly PendingMember[]
  readonly withPreviousSecret: readonly NodeId[]
}

type Member = Pick<MemberHealth, 'id' | 'state' | 'vitals'>
type Keys = NonNullable<NonNullable<Member['vitals']>['keys']>

/** Returns the rollout status. `keyId` is the encryption key id in the control state. */
export function keyStatus(members: readonly Member[], keyId: string | undefined): KeyStatus {
  return { encryption: encryptionStatus(members, keyId), secret: secretStatus(members) }
}

function encryptionStatus(members: readonly Member[], keyId: string | undefined): EncryptionStatus {
  const nextKeyId = members
    .filter(({ state }) => state !== 'down')
    .map(({ vitals }) => vitals?.keys?.encryptionKey)
    .find((memberKeyId) => memberKeyId !== undefined && memberKeyId !== keyId)
  const withPreviousKey = memberIdsWhere(members, (keys) => keys.hasPreviousEncryptionKey)
  const missingKeyReason = ({ encryptionKey }: Keys) => {
    if (encryptionKey === nextKeyId) return undefined
    return encryptionKey === undefined ? 'has no key' : `has the key ${encryptionKey}`
  }
  const olderValuesReason = ({ keyOnDisk }: Keys) =>
    keyOnDisk === keyId ? undefined : 'is still re-encrypting its consensus log'
  const isEncryptionOff = keyId === undefined && nextKeyId === undefined
  const reasonOf = nextKeyId ? missingKeyReason : olderValuesReason
  const waitingFor = isEncryptionOff ? [] : pendingMembers(members, reasonOf)
  return { keyId, nextKeyId, waitingFor, withPreviousKey }
}

function secretStatus(members: readonly Member[]): SecretStatus {
  const withPreviousSecret = memberIdsWhere(members, (keys) => keys.hasPreviousSecret)
  // During a rotation, the current secret of a member with a previous secret is the new secret.
  const rotatedMember = members.find(({ vitals }) => vitals?.keys?.hasPreviousSecret)
  const nextSecret = rotatedMember?.vitals?.keys?.secret
  const otherSecretReason = ({ secret }: Keys) =>
    secret === nextSecret ? undefined : 'has a different secret'
  const waitingFor = nextSecret === undefined ? [] : pendingMembers(members, otherSecretReason)
  return { waitingFor, withPreviousSecret }
}

/**
 * Returns the members that delay the rollout. A member that is not up may return with different
 * settings, so its last vitals are ignored.
 */
function pendingMembers(
  members: readonly Member[],
  reasonOf: (keys: Keys) => string | undefined,
): PendingMember[] {
  return members.flatMap(({ id: node, state, vitals }) => {
    if (state !== 'up') return { node, reason: `is ${state}` }
    if (vitals?.keys === undefined) return { node, reason: 'has not reported yet' }
    const reason = reasonOf(vitals.keys)
    return reason === undefined ? [] : { node, reason }
  })
}

/** Returns the ids of the members whose reported keys match. */
function memberIdsWhere(members: readonly Member[], matches: (keys: Keys) => boolean): NodeId[] {
  return members.filter(({ vitals }) => vitals?.keys && matches(vitals.keys)).map(({ id }) => id)
}
