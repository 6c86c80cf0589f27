/** Types that the library's modules share. The package does not export them. */
import type { Socket } from 'node:net'
import type { ServiceView } from './feed.js'
import type { Schema, SchemaIssue } from './index-types.js'
import type { Route } from './route-types.js'
import type { PeerConnection } from './service-types.js'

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

export type ConnectEcho = (signal: AbortSignal) => Promise<PeerConnection>

export type WatchedConnection = {
  answersRegularly: boolean | undefined
  bytesRead: number
  quietTicks: number
}
