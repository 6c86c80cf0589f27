import type { Broker } from '../broker.ts'
import { alterConfigs, describeConfigs, incrementalAlterConfigs } from './configs.ts'
import type { Endpoint } from './endpoint.ts'
import { ERROR } from './errors.ts'
import { fetchRecords } from './fetch.driver.ts'
import { encodeApiVersions, encodeResponse, type RequestFrame } from './frame.ts'
import type { GroupRequests } from './group/requests.driver.ts'
import { describeLogDirs } from './log-dirs.ts'
import { deleteRecords, listOffsets } from './log-offsets.ts'
import type { Response } from './messages.ts'
import { describeCluster, findCoordinator, metadata } from './metadata.ts'
import { initProducerId, produce } from './produce.ts'
import { createPartitions, createTopics, deleteTopics } from './topic-admin.ts'
import { NO_NEW_GROUP_PROTOCOL, rejectFeature } from './unsupported.ts'

/** Connection details from the node that accepted the client. */
export type Origin = { readonly endpoint: Endpoint; readonly clientHost: string }

/** The pieces of a response frame (empty with `acks=0`), or a reason to close the connection. */
export type SessionResponse = readonly Uint8Array[] | { readonly closeBecause: string }

/** Dispatches the requests of one authenticated connection. */
export class Session {
  readonly #broker: Broker
  readonly #groups: GroupRequests
  readonly #origin: Origin

  constructor(broker: Broker, groups: GroupRequests, origin: Origin) {
    this.#broker = broker
    this.#groups = groups
    this.#origin = origin
  }

  /**
   * Handles a request. `signal` cancels a long poll. A Produce request is queued in the log before
   * the promise is returned, which preserves the order.
   */
  async handle(request: RequestFrame, signal: AbortSignal): Promise<SessionResponse> {
    const broker = this.#broker
    const groups = this.#groups
    const { endpoint, clientHost } = this.#origin
    const { version, clientId } = request
    switch (request.name) {
      case 'Produce': {
        const response = await produce(broker, request.body)
        return request.body.acks === 0
          ? outcomeWithoutAcks(response)
          : encodeResponse(request, response)
      }
      case 'InitProducerId':
        return encodeResponse(request, initProducerId(broker, request.body))
      case 'Fetch':
        return encodeResponse(request, await fetchRecords(broker, request.body, version, signal))
      case 'ListOffsets':
        return encodeResponse(request, await listOffsets(broker, request.body))
      case 'DeleteRecords':
        return encodeResponse(request, await deleteRecords(broker, request.body))

      case 'ApiVersions':
        return encodeApiVersions(request)
      case 'Metadata':
        return encodeResponse(request, await metadata(broker, endpoint, request.body, version))
      case 'DescribeCluster':
        return encodeResponse(request, describeCluster(broker, endpoint, request.body))
      case 'FindCoordinator':
        return encodeResponse(request, findCoordinator(broker, endpoint, request.body, request))
      case 'SaslHandshake':
      case 'SaslAuthenticate':
        return encodeResponse(request, { errorCode: ERROR.illegalSaslState })

      case 'JoinGroup': {
        const client = { version, clientId, clientHost }
        return encodeResponse(request, await groups.join(request.body, client))
      }
      case 'SyncGroup':
        return encodeResponse(request, await groups.sync(request.body))
      case 'Heartbeat':
        return encodeResponse(request, await groups.heartbeat(request.body))
      case 'LeaveGroup':
        return encodeResponse(request, await groups.leave(request.body, version))
      case 'OffsetCommit':
        return encodeResponse(request, await groups.commitOffsets(request.body))
      case 'OffsetFetch':
        return encodeResponse(request, await groups.fetchOffsets(request.body, version))
      case 'DescribeGroups':
        return encodeResponse(request, await groups.describe(request.body))
      case 'ListGroups':
        return encodeResponse(request, await groups.list(request.body))
      case 'DeleteGroups':
        return encodeResponse(request, await groups.delete(request.body))
      case 'OffsetDelete':
        return encodeResponse(request, await groups.deleteOffsets(request.body))
      case 'ConsumerGroupHeartbeat':
        return encodeResponse(request, rejectFeature(broker, clientId, NO_NEW_GROUP_PROTOCOL))

      case 'CreateTopics':
        return encodeResponse(request, await createTopics(broker, request.body))
      case 'DeleteTopics':
        return encodeResponse(request, await deleteTopics(broker, request.body))
      case 'CreatePartitions':
        return encodeResponse(request, await createPartitions(broker, request.body))
      case 'DescribeConfigs':
        return encodeResponse(request, await describeConfigs(broker, request.body))
      case 'DescribeLogDirs':
        return encodeResponse(request, await describeLogDirs(broker, request.body))
      case 'AlterConfigs':
        return encodeResponse(request, await alterConfigs(broker, request.body))
      case 'IncrementalAlterConfigs':
        return encodeResponse(request, await incrementalAlterConfigs(broker, request.body))
    }
  }
}

/**
 * Returns the outcome of a Produce request with `acks=0`, which gets no response. Closing the
 * connection is the only way to report an error to such a producer.
 */
function outcomeWithoutAcks({ responses = [] }: Response<'Produce'>): SessionResponse {
  const failed = responses
    .flatMap(({ partitionResponses = [] }) => partitionResponses)
    .find(({ errorCode }) => errorCode)
  return failed === undefined ? [] : { closeBecause: `with acks=0: ${failed.errorMessage}` }
}
