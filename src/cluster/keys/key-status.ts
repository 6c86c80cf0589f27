/** How far the members are with the encryption key and the cluster's secret, by their vitals. */
import type { NodeId } from '../../base/ids.ts'
import type { MemberHealth } from '../membership/index.ts'

export type KeyStatus = { readonly encryption: EncryptionStatus; readonly secret: SecretStatus }

/** A member, and a clause that follows its name: `is down`. */
type Awaited = { readonly node: NodeId; readonly reason: string }

type EncryptionStatus = {
  /** The key in use; undefined while values are stored in the clear. */
  readonly keyId: string | undefined
  /** The key that some members have been given instead. It is used once all have it. */
  readonly nextKeyId: string | undefined
  /** Members that lack the next key or, without one, whose disks may still have older values. */
  readonly waitingFor: readonly Awaited[]
  readonly withPreviousKey: readonly NodeId[]
}

type SecretStatus = {
  /** While the secret changes: the members that are not known to have the new one. */
  readonly waitingFor: readonly Awaited[]
  readonly withPreviousSecret: readonly NodeId[]
}

type Member = Pick<MemberHealth, 'id' | 'state' | 'vitals'>
type Keys = NonNullable<NonNullable<Member['vitals']>['keys']>

/** `keyId` is the key that the control state names. */
export function keyStatus(members: readonly Member[], keyId: string | undefined): KeyStatus {
  return { encryption: encryptionStatus(members, keyId), secret: secretStatus(members) }
}

function encryptionStatus(members: readonly Member[], keyId: string | undefined): EncryptionStatus {
  const nextKeyId = members
    .filter(({ state }) => state !== 'down')
    .map(({ vitals }) => vitals?.keys?.encryptionKey)
    .find((given) => given !== undefined && given !== keyId)
  const withPreviousKey = idsWith(members, (keys) => keys.hasPreviousEncryptionKey)
  const lacksNext = ({ encryptionKey }: Keys) => {
    if (encryptionKey === nextKeyId) return undefined
    return encryptionKey === undefined ? 'has no key' : `has the key ${encryptionKey}`
  }
  const hasOlderValues = ({ keyOnDisk }: Keys) =>
    keyOnDisk === keyId ? undefined : 'is still re-encrypting its consensus log'
  const isOff = keyId === undefined && nextKeyId === undefined
  const waitingFor = isOff ? [] : awaited(members, nextKeyId ? lacksNext : hasOlderValues)
  return { keyId, nextKeyId, waitingFor, withPreviousKey }
}

function secretStatus(members: readonly Member[]): SecretStatus {
  const withPreviousSecret = idsWith(members, (keys) => keys.hasPreviousSecret)
  const next = members.find(({ id }) => id === withPreviousSecret[0])?.vitals?.keys?.secret
  const hasOther = ({ secret }: Keys) => (secret === next ? undefined : 'has a different secret')
  return { waitingFor: next === undefined ? [] : awaited(members, hasOther), withPreviousSecret }
}

/** A member that is not up may return with other settings, so its last vitals do not count. */
function awaited(
  members: readonly Member[],
  reasonOf: (keys: Keys) => string | undefined,
): Awaited[] {
  return members.flatMap(({ id: node, state, vitals }) => {
    if (state !== 'up') return { node, reason: `is ${state}` }
    if (vitals === undefined) return { node, reason: 'has not reported yet' }
    const reason = vitals.keys === undefined ? 'runs an older version' : reasonOf(vitals.keys)
    return reason === undefined ? [] : { node, reason }
  })
}

function idsWith(members: readonly Member[], has: (keys: Keys) => boolean): NodeId[] {
  return members.filter(({ vitals }) => vitals?.keys && has(vitals.keys)).map(({ id }) => id)
}
