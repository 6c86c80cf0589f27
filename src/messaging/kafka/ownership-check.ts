import type { Broker, BrokerResult, Refusal } from '../broker.ts'

/**
 * Builds the errors for topics and partitions that a request does not find. A process that was
 * replaced without noticing must return "unavailable" instead of "unknown", or consumers would
 * start over. Ownership is therefore confirmed with a majority, once per request.
 */
export class OwnershipCheck {
  readonly #broker: Broker
  #confirmed: Promise<BrokerResult<void>> | undefined

  constructor(broker: Broker) {
    this.#broker = broker
  }

  missingTopicError(name: string): Promise<Refusal> {
    return this.#confirm(`there is no topic ${name}`)
  }

  missingPartitionError(topic: string, index: number): Promise<Refusal> {
    return this.#confirm(`${topic} has no partition ${index}`)
  }

  async #confirm(detail: string): Promise<Refusal> {
    this.#confirmed ??= this.#broker.confirm()
    const confirmed = await this.#confirmed
    if (confirmed.ok) return { kind: 'unknown-topic', detail }
    return { kind: 'unavailable', detail: confirmed.error.detail }
  }
}
