import type { Broker, Outcome, Refusal } from '../broker.ts'

/**
 * Refuses for one request what does not exist. A process that has been replaced without knowing
 * must say "unavailable" instead, or consumers would start over; so it asks a majority, once.
 */
export class OwnershipCheck {
  readonly #broker: Broker
  #confirmed: Promise<Outcome<void>> | undefined

  constructor(broker: Broker) {
    this.#broker = broker
  }

  ofTopic(name: string): Promise<Refusal> {
    return this.#confirm(`there is no topic ${name}`)
  }

  ofPartition(topic: string, index: number): Promise<Refusal> {
    return this.#confirm(`${topic} has no partition ${index}`)
  }

  async #confirm(detail: string): Promise<Refusal> {
    this.#confirmed ??= this.#broker.confirm()
    const confirmed = await this.#confirmed
    if (confirmed.ok) return { kind: 'unknown-topic', detail }
    return { kind: 'unavailable', detail: confirmed.error.detail }
  }
}
