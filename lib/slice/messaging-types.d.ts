/**
 * Queues, topics and streams, for a slice whose blueprint has `requires = ["messaging"]`. Each is
 * created on first use. In unit tests, they are in memory from `startSlices` until its `stop`.
 *
 * Calls wait up to 15 s for the service, and reject with a `CallError`. Its kind is
 * `outcome-unknown` if a message may have been stored, and `refused-input` if a message is too
 * large or exceeds the quota.
 */
import type { Duration } from './index-types.js'

export type FormatOption = {
  /** The value format: `json` by default, `text` for strings, or `bytes` for Uint8Arrays. */
  readonly format?: 'json' | 'text' | 'bytes'
}

export type Queue<Value, Reply> = {
  send: Send<Value>
  /**
   * Sends a request, and resolves with the reply. Rejects with `timeout`, by default after 10 s.
   */
  request(value: Value, options?: MessageOptions & { readonly timeout?: Duration }): Promise<Reply>
  /** Starts a consumer. A message is acknowledged if the handler resolves, or else redelivered. */
  consume(handler: Handler<Value>, options?: ConsumeOptions): Promise<Consumer>
  /**
   * Starts a consumer that replies to requests. If the handler throws, the request rejects with
   * `failed`. The error's message is passed on only if it is a `CallError`.
   */
  respond(
    handler: (value: Value, message: Message) => Reply | Promise<Reply>,
    options?: ConsumeOptions,
  ): Promise<Consumer>
  /** Returns the oldest dead letters without removing them. */
  deadLetters(): Promise<readonly DeadLetter<Value>[]>
  /** Redelivers all dead letters, and resolves with their count. */
  redrive(): Promise<number>
}

export type Topic<Value> = {
  publish: Send<Value>
  /**
   * Subscribes to the messages that are published after this resolves. A subscription with a `name`
   * is durable: it collects messages while no consumer runs, and its consumers share them like a
   * queue.
   */
  subscribe(
    handler: Handler<Value>,
    options?: ConsumeOptions & { readonly name?: string },
  ): Promise<Consumer>
  /** Deletes a durable subscription and its pending messages. */
  unsubscribe(name: string): Promise<void>
  deadLetters(subscription: string): Promise<readonly DeadLetter<Value>[]>
  redrive(subscription: string): Promise<number>
}

export type Stream<Value> = {
  /** Creates the stream with settings that override the blueprint's. Does nothing if it exists. */
  create(options: {
    readonly partitions?: number
    /** Settings with Kafka's names, such as `{ 'cleanup.policy': 'compact' }`. */
    readonly config?: Readonly<Record<string, string>>
  }): Promise<void>
  /**
   * Appends a message. Messages with the same key go to the same partition. In a compacted stream,
   * a null value deletes the key.
   */
  append: Send<Value | null>
  /** Replays the existing messages, one partition at a time. By default it reads all of them. */
  read(options?: {
    readonly from?: Position
    readonly partition?: number
  }): AsyncIterable<Message & { readonly value: Value }>
  /**
   * Starts a consumer in a group. The group's consumers share the partitions, and handle each
   * partition's messages in order. If the handler throws, the message is retried, and blocks its
   * partition until it succeeds.
   */
  consume(
    group: string,
    handler: Handler<Value>,
    options?: Pick<ConsumeOptions, 'prefetch' | 'ackTimeout' | 'backoff'> & {
      /** The start position of a new group, `earliest` by default. */
      readonly from?: Position
    },
  ): Promise<Consumer>
  /** Moves a group's position in one partition, or in all partitions. */
  seek(group: string, to: Position, options?: { readonly partition?: number }): Promise<void>
}

/** A position in a stream: an offset, a time, its start or its end. */
export type Position = number | Date | 'earliest' | 'latest'

/**
 * Sends a message, and resolves when a majority of the nodes has it on disk. Messages are stored in
 * call order, and concurrent calls share a request.
 */
export type Send<Value> = {
  (value: Value, options?: MessageOptions): Promise<{ partition: number; offset: number }>
  /** Sends without confirmation: resolves immediately, and the message may be lost. */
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
  /** The delivery attempt, starting at 1. */
  readonly attempt: number
}

export type DeadLetter<Value> = Pick<Message, 'key' | 'headers' | 'timestampMs'> & {
  /** The value, or undefined if it is not in the format of the queue or topic. */
  readonly value: Value | undefined
  /** The error of the last attempt. */
  readonly error: string
  readonly attempts: number
}

export type ConsumeOptions = {
  /**
   * How many messages the consumer fetches ahead, 16 by default. Queue messages are handled
   * concurrently. A single consumer with a prefetch of 1 preserves their order, and a failing
   * message then blocks the later messages.
   */
  readonly prefetch?: number
  /** The delivery guarantee. With `at-most-once`, a message is never redelivered. */
  readonly delivery?: 'at-least-once' | 'at-most-once'
  /** The time after which a dead consumer's messages are redelivered, 30 s by default. */
  readonly ackTimeout?: Duration
  /** The number of attempts after which a message becomes a dead letter, 5 by default. */
  readonly maxAttempts?: number
  /** The delay before the second attempt, 1 s by default. It doubles each time, up to 5 minutes. */
  readonly backoff?: Duration
}

export type Consumer = {
  /** Stops receiving messages, and resolves when the running handlers have finished. */
  stop(): Promise<void>
}
