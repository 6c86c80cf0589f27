/** Types of the messaging service's HTTP API, and types that the client's modules share. */
import type {
  ConsumeOptions,
  Consumer,
  FormatOption,
  Message,
  Position,
} from './messaging-types.js'

export type Format = FormatOption['format']

export type EncodedMessage = {
  value: string | null
  key?: string | undefined
  headers?: Record<string, string> | undefined
  encoding?: 'base64'
  replyTo?: string
}

export type MessagePosition = { partition: number; offset: number }
export type StoredMessage = EncodedMessage &
  MessagePosition & { timestampMs: number; attempt?: number }
export type DeliveredMessage = StoredMessage & { receipt: string }
export type DeadMessage = StoredMessage & { error: string; attempts: number }
export type EncodedPosition = Exclude<Position, Date> | { timestampMs: number }
export type ServiceError = { kind: string; detail: string }
export type SendPath = `${string}/${'send' | 'publish' | 'append'}`

/** The fields of all operations. A request has only the fields of its own operation. */
export type RequestFields = Pick<ConsumeOptions, 'delivery' | 'maxAttempts'> & {
  messages: EncodedMessage[]
  message: EncodedMessage
  replyTo: string
  receipts: string[]
  error: string
  from: EncodedPosition
  to: EncodedPosition
  max: number
  waitMs: number
  timeoutMs?: number
  backoffMs?: number
}

type Responses = Record<'send' | 'publish' | 'append', { positions: MessagePosition[] }> & {
  request: { message: StoredMessage }
  receive: { messages: DeliveredMessage[] }
  create: { partitions: { endOffset: number }[] }
  read: { messages: StoredMessage[]; nextOffset: number }
  'dead-letters': { messages: DeadMessage[] }
  redrive: { count: number }
}

/** The response type for a path, whose last segment names the operation. */
export type ResponseTo<Path> = {
  [Name in keyof Responses]: Path extends `${string}/${Name}` ? Responses[Name] : never
}[keyof Responses]

export type RawTransport = {
  consumers: Set<Consumer>
  post(path: string, body: object, signal?: AbortSignal): Promise<unknown>
}

/** A transport whose responses are trusted to match their operations. */
export type Transport = Pick<RawTransport, 'consumers'> & {
  post<Path extends string>(
    path: Path,
    body: object,
    signal?: AbortSignal,
  ): Promise<ResponseTo<Path>>
}

export type PendingSend = {
  message: EncodedMessage
  confirm: boolean
  length: number
  transport: Transport
  resolve(position: MessagePosition | undefined): void
  reject(cause: unknown): void
}

export type ConsumerSource<Value = unknown> = {
  path: string
  format: Format
  handle(
    value: Value,
    message: Message,
    reply: { replyTo: string | undefined; transport: Transport },
  ): unknown
  options: (ConsumeOptions & { from?: Position }) | undefined
  isTemporary?: boolean
  isOrdered?: boolean
}

export type MessageHandler<Value> = ConsumerSource<Value>['handle']
