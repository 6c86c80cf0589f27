/** Types that the library's modules share. The package does not export them. */
import type { Socket } from 'node:net'
import type { ServiceView } from './feed.js'
import type { Schema, SchemaIssue } from './index-types.js'
import type { Route } from './route-types.js'
import type { ConnectOptions, PeerConnection } from './service-types.js'

/** Both cases of a `SchemaResult` merged into one type, for destructuring. */
export type Validation = { value?: unknown; issues?: readonly SchemaIssue[] | undefined }

/** A schema whose library may implement Standard JSON Schema. */
export type ConvertibleSchema = Schema & {
  '~standard': {
    jsonSchema?: Record<'input' | 'output', (options: { target: string }) => { $schema?: string }>
  }
}

export type RouteKey = Pick<Route, 'method' | 'host' | 'path'>

export type RequestPart = 'params' | 'query' | 'headers' | 'cookies' | 'body'

export type PartReader = (
  request: Request,
  route: { params: Record<string, string>; bodyBytesMax: number | undefined },
) => unknown

export type MaybeTlsSocket = Socket & { encrypted?: boolean; authorized?: boolean }

export type PeerView = Pick<ServiceView, 'tls' | 'links'> & { peerSecret?: string | undefined }

export type ConnectEcho = (signal: AbortSignal) => Promise<PeerConnection & { isRelay: boolean }>

/** `through` is an open connection to a relay, and the node that it shall connect to. */
export type AttemptOptions = ConnectOptions & {
  hello?: Buffer
  through?: { socket: Socket; node: string }
}

export type RelayAddress = { node: string; address: string }

/** The way to `node` through a relay. */
export type Tunnel = { relay: RelayAddress; node: string }

export type PathOptions = {
  /** Lists the relays that may reach the peer, always in the same order. */
  relays(): readonly RelayAddress[]
  connectEcho(relay: RelayAddress, signal: AbortSignal): ReturnType<ConnectEcho>
}

export type WatchedConnection = {
  answersRegularly: boolean | undefined
  bytesRead: number
  quietTicks: number
  /** Ticks that the bytes may need that were waiting to be sent when the silence began. */
  sendTicks: number
}
