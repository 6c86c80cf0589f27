/**
 * Queues, topics and streams, for a slice whose blueprint has `requires = ["messaging"]`. Each is
 * created by its first use. Between `startSlices` and its `stop` they are in memory.
 *
 * Calls wait up to 15 s for the service, and reject with a `CallError`: `outcome-unknown` when a
 * message may have been stored, `refused-input` for what is too large or over the quota.
 */
import type { Duration } from './index-types.js'

export type FormatOption = {
  /** Values are JSON, unless they are `text` (strings) or `bytes` (Uint8Arrays). */
  readonly format?: 'json' | 'text' | 'bytes'
}

export type Queue<Value, Reply> = {
  send: Send<Value>
  /** Resolves with what a responder returns. Rejects with `timeout`, by default after 10 s. */
  request(value: Value, options?: MessageOptions & { readonly timeout?: Duration }): Promise<Reply>
  /** A message is acknowledged when the handler resolves, and comes again when it throws. */
  consume(handler: Handler<Value>, options?: ConsumeOptions): Promise<Consumer>
  /**
   * Answers requests. When the handler throws, the request rejects with `failed`, and with the
   * error's message if that is a `CallError`.
   */
  respond(
    handler: (value: Value, message: Message) => Reply | Promise<Reply>,
    options?: ConsumeOptions,
  ): Promise<Consumer>
  /** The oldest ones, without removing them. */
  deadLetters(): Promise<readonly DeadLetter<Value>[]>
  /** Delivers all dead letters again, and resolves with their number. */
  redrive(): Promise<number>
}

export type Topic<Value> = {
  publish: Send<Value>
  /**
   * Gets what is published once this has resolved. A subscription with a `name` is durable: it
   * collects messages while no consumer runs, and its consumers share them as those of a queue do.
   */
  subscribe(
    handler: Handler<Value>,
    options?: ConsumeOptions & { readonly name?: string },
  ): Promise<Consumer>
  /** Deletes a durable subscription with the messages that wait for it. */
  unsubscribe(name: string): Promise<void>
  deadLetters(subscription: string): Promise<readonly DeadLetter<Value>[]>
  redrive(subscription: string): Promise<number>
}

export type Stream<Value> = {
  /** Creates it with other settings than the blueprint's. Does nothing if it exists. */
  create(options: {
    readonly partitions?: number
    /** By Kafka's names, such as `{ 'cleanup.policy': 'compact' }`. */
    readonly config?: Readonly<Record<string, string>>
  }): Promise<void>
  /** Messages with the same key are in one partition. Null deletes a key of a compacted stream. */
  append: Send<Value | null>
  /** Replays what is there now, one partition after the other; by default all from the start. */
  read(options?: {
    readonly from?: Position
    readonly partition?: number
  }): AsyncIterable<Message & { readonly value: Value }>
  /**
   * The consumers of a group share the partitions, and handle the messages of each in order. A
   * message whose handler throws is repeated, and holds up its partition until it succeeds.
   */
  consume(
    group: string,
    handler: Handler<Value>,
    options?: Pick<ConsumeOptions, 'prefetch' | 'ackTimeout' | 'backoff'> & {
      /** Where a new group begins; `earliest` if absent. */
      readonly from?: Position
    },
  ): Promise<Consumer>
  /** Moves a group in one partition, or in all. */
  seek(group: string, to: Position, options?: { readonly partition?: number }): Promise<void>
}

/** An offset, a time, or an end of the stream. */
export type Position = number | Date | 'earliest' | 'latest'

/**
 * Resolves when the message is on the disks of a majority. Messages are stored in the order of the
 * calls, and concurrent calls share a request.
 */
export type Send<Value> = {
  (value: Value, options?: MessageOptions): Promise<{ partition: number; offset: number }>
  /** Fire-and-forget: resolves at once, and the message may get lost. */
  (value: Value, options: MessageOptions & { readonly confirm: false }): Promise<undefined>
}

export type MessageOptions = {
  readonly key?: string
  readonly headers?: Readonly<Record<string, string>>
}

export type Handler<Value> = (value: Value, message: Message) => unknown

export type Message = {
  readonly key: string | undefined
  readonly headers: Readonly<Record<string, string>>
  readonly partition: number
  readonly offset: number
  readonly timestampMs: number
  /** 1 for its first delivery. */
  readonly attempt: number
}

export type DeadLetter<Value> = Pick<Message, 'key' | 'headers' | 'timestampMs'> & {
  /** Undefined if it is not in the format of the queue or topic. */
  readonly value: Value | undefined
  /** Of its last attempt. */
  readonly error: string
  readonly attempts: number
}

export type ConsumeOptions = {
  /**
   * How many messages the consumer holds: 16 if absent. Those of a queue run concurrently. A single
   * consumer with 1 keeps their order: a message that fails holds up the later ones.
   */
  readonly prefetch?: number
  /** With `at-most-once` a message never comes again. */
  readonly delivery?: 'at-least-once' | 'at-most-once'
  /** After how long the messages of a consumer that has died come again: 30 s if absent. */
  readonly ackTimeout?: Duration
  /** After so many a message becomes a dead letter: 5 if absent. */
  readonly maxAttempts?: number
  /** The pause before the second attempt, 1 s if absent. It doubles, up to 5 minutes. */
  readonly backoff?: Duration
}

export type Consumer = {
  /** Takes no more messages, and resolves when its handlers have ended. */
  stop(): Promise<void>
}
