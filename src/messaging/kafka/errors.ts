import type { BrokerResult, Refusal, RefusalKind } from '../broker.ts'

/** The Kafka error codes that Aether uses. */
export const ERROR = {
  none: 0,
  offsetOutOfRange: 1,
  corruptMessage: 2,
  unknownTopicOrPartition: 3,
  leaderNotAvailable: 5,
  notLeaderOrFollower: 6,
  requestTimedOut: 7,
  messageTooLarge: 10,
  offsetMetadataTooLarge: 12,
  coordinatorNotAvailable: 15,
  invalidTopic: 17,
  notEnoughReplicas: 19,
  invalidRequiredAcks: 21,
  illegalGeneration: 22,
  inconsistentGroupProtocol: 23,
  invalidGroupId: 24,
  unknownMemberId: 25,
  invalidSessionTimeout: 26,
  rebalanceInProgress: 27,
  topicAuthorizationFailed: 29,
  invalidTimestamp: 32,
  unsupportedSaslMechanism: 33,
  illegalSaslState: 34,
  unsupportedVersion: 35,
  topicAlreadyExists: 36,
  invalidPartitions: 37,
  invalidReplicationFactor: 38,
  invalidReplicaAssignment: 39,
  invalidConfig: 40,
  invalidRequest: 42,
  policyViolation: 44,
  outOfOrderSequenceNumber: 45,
  invalidProducerEpoch: 47,
  transactionalIdAuthorizationFailed: 53,
  kafkaStorageError: 56,
  saslAuthenticationFailed: 58,
  nonEmptyGroup: 68,
  groupIdNotFound: 69,
  fetchSessionIdNotFound: 70,
  memberIdRequired: 79,
  groupMaxSizeReached: 81,
  fencedInstanceId: 82,
  groupSubscribedToTopic: 86,
  invalidRecord: 87,
  unknownTopicId: 100,
  mismatchedEndpointType: 114,
  unsupportedEndpointType: 115,
} as const

/**
 * Kafka error codes by broker error kind. Clients retry the first three codes. Only after
 * `requestTimedOut` may the write have happened.
 */
const CODES: Readonly<Record<RefusalKind, number>> = {
  unavailable: ERROR.notLeaderOrFollower,
  overloaded: ERROR.notEnoughReplicas,
  'outcome-unknown': ERROR.requestTimedOut,
  'unknown-topic': ERROR.unknownTopicOrPartition,
  'topic-exists': ERROR.topicAlreadyExists,
  'invalid-name': ERROR.invalidTopic,
  'invalid-partitions': ERROR.invalidPartitions,
  'invalid-config': ERROR.invalidConfig,
  invalid: ERROR.invalidRequest,
  'too-large': ERROR.messageTooLarge,
  'quota-exceeded': ERROR.policyViolation,
  forbidden: ERROR.topicAuthorizationFailed,
  'offset-out-of-range': ERROR.offsetOutOfRange,
  'out-of-order-sequence': ERROR.outOfOrderSequenceNumber,
  'stale-producer-epoch': ERROR.invalidProducerEpoch,
  corrupt: ERROR.kafkaStorageError,
}

export type Failure = { readonly errorCode: number; readonly errorMessage: string }

export const SUCCESS = { errorCode: ERROR.none, errorMessage: null }

/**
 * Converts a broker error to a Kafka error. If `transientCode` is given, it replaces the code of a
 * transient error, because the codes that clients retry differ between request types.
 */
export function failureOf(refusal: Refusal, transientCode?: number): Failure {
  const usesTransientCode = isTransient(refusal) && transientCode !== undefined
  const errorCode = usesTransientCode ? transientCode : CODES[refusal.kind]
  return { errorCode, errorMessage: refusal.detail }
}

/** Converts a result to the status fields of a topic administration response. */
export function statusOf(outcome: BrokerResult<unknown>) {
  return outcome.ok ? SUCCESS : failureOf(outcome.error, ERROR.requestTimedOut)
}

function isTransient({ kind }: Refusal): boolean {
  return kind === 'unavailable' || kind === 'overloaded' || kind === 'outcome-unknown'
}
