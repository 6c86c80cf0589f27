import type { RequestId } from '../../base/ids.ts'
import type { ControlStore } from '../../base/port.ts'
import type { PlatformCalls } from '../../platform/calls/calls.driver.ts'
import type { Platform } from '../../platform/platform.driver.ts'
import type { AuditRecorder, Exchange } from '../../slice/index.ts'
import type { TokenStore } from '../access/token-store.ts'
import type { Answered } from './api-refusal.ts'
import { type SourceClient, serveArtifact } from './artifact-api.ts'
import { MirrorApi, type MirrorClient } from './mirror-api.ts'
import type { KeySettings } from './mirror-keys.ts'
import { RepositoryApi, type RepositoryClient } from './repository-api.ts'

export type UnconvertedParts = {
  readonly platform: Platform
  readonly auditor: AuditRecorder
  readonly control: ControlStore
  readonly tokens: TokenStore
  readonly calls: PlatformCalls
  readonly mirror: MirrorClient
  readonly keys: KeySettings
  readonly repositories: RepositoryClient & SourceClient
  readonly newRequestId: () => RequestId
}

/** The routes that have no declarations yet. */
export function unconvertedRoutes(
  parts: UnconvertedParts,
  otherwise: (exchange: Exchange) => Answered,
): (exchange: Exchange) => Answered {
  const audit = async ({ principal, request }: Exchange, action: string, subject: string) => {
    const author = { by: principal.name, from: request.socket.remoteAddress ?? '' }
    await parts.auditor.record({ ...author, action, subject })
  }
  const mirror = new MirrorApi(parts, audit)
  const repositories = new RepositoryApi(parts.repositories, audit)
  return (exchange) => {
    const path = pathOf(exchange.request.url ?? '')
    if (path === REPOSITORIES || path.startsWith(`${REPOSITORIES}/`)) {
      return repositories.serve(exchange, path.slice(REPOSITORIES.length))
    }
    if (path.startsWith(ARTIFACTS)) {
      return serveArtifact(exchange, path.slice(ARTIFACTS.length - 1), parts.repositories)
    }
    if (path.startsWith(MIRROR)) return mirror.serve(exchange, path.slice(MIRROR.length - 1))
    return otherwise(exchange)
  }
}

const REPOSITORIES = '/api/v1/repositories'
const ARTIFACTS = '/api/v1/artifacts/'
const MIRROR = '/api/v1/mirror/'

/** A target in absolute form (RFC 9112 §3.2.2) has an authority in front, which the guard has checked. */
function pathOf(target: string): string {
  return target.startsWith('/') ? target : target.replace(/^https?:\/\/[^/]*/i, '')
}
