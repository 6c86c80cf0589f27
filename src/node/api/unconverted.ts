import type { RequestId } from '../../base/ids.ts'
import type { ControlStore, DistributedMap } from '../../base/port.ts'
import type { PlatformCalls } from '../../platform/calls/calls.driver.ts'
import type { Exchange } from '../../slice/index.ts'
import type { TokenStore } from '../access/token-store.ts'
import type { Answered } from './api-refusal.ts'
import { type SourceClient, serveArtifact } from './artifact-api.ts'
import { serveCaches } from './cache-api.ts'
import { serveCall } from './call-api.ts'
import { controlApi } from './control-api.ts'
import { mapApi } from './map-api.ts'
import { MirrorApi, type MirrorClient } from './mirror-api.ts'
import type { KeySettings } from './mirror-keys.ts'
import { noted, PlatformApi } from './platform-api.ts'
import { RepositoryApi, type RepositoryClient } from './repository-api.ts'
import { type SelfParts, serveSelf } from './self-api.ts'
import { SliceMapApi } from './slice-map-api.ts'

export type UnconvertedParts = SelfParts & {
  readonly control: ControlStore
  readonly map: DistributedMap
  readonly tokens: TokenStore
  readonly backups: { serve(exchange: Exchange, rest: string): Answered }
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
  const control = controlApi(parts.control, parts.newRequestId)
  const map = mapApi(parts.map, parts.newRequestId)
  const platform = new PlatformApi(parts.platform)
  const sliceMaps = new SliceMapApi(parts.platform.maps, parts.newRequestId)
  const audit = (exchange: Exchange, action: string, subject: string) =>
    noted({ exchange, platform: parts.platform }, action, subject)
  const mirror = new MirrorApi(parts, audit)
  const repositories = new RepositoryApi(parts.repositories, audit)
  return (exchange) => {
    const path = pathOf(exchange.request.url ?? '')
    if (path.startsWith(CONTROL)) return control.serve(exchange, path.slice(CONTROL.length))
    if (path.startsWith(MAP)) return map.serve(exchange, path.slice(MAP.length))
    if (path === REPOSITORIES || path.startsWith(`${REPOSITORIES}/`)) {
      return repositories.serve(exchange, path.slice(REPOSITORIES.length))
    }
    if (path.startsWith(ARTIFACTS)) {
      return serveArtifact(exchange, path.slice(ARTIFACTS.length - 1), parts.repositories)
    }
    if (path === CALL || path.startsWith(`${CALL}/`)) {
      return serveCall(exchange, path.slice(CALL.length), parts.calls)
    }
    if (path.startsWith(BACKUP)) return parts.backups.serve(exchange, path.slice(BACKUP.length))
    if (path.startsWith(MAPS)) return sliceMaps.serve(exchange, path.slice(MAPS.length))
    if (path.startsWith(SELF)) {
      return serveSelf(exchange, path.slice(SELF.length), parts)
    }
    if (path.startsWith(MIRROR)) return mirror.serve(exchange, path.slice(MIRROR.length - 1))
    if (CACHES.test(path)) return serveCaches(exchange, path.replace(CACHES, ''), parts)
    if (PLATFORM.test(path)) return platform.serve(exchange, path.slice(VERSION_1.length))
    return otherwise(exchange)
  }
}

const CONTROL = '/api/v1/control/'
const MAP = '/api/v1/map/'
const REPOSITORIES = '/api/v1/repositories'
const ARTIFACTS = '/api/v1/artifacts/'
const BACKUP = '/api/v1/backup/'
const CALL = '/api/v1/call'
const MAPS = '/api/v1/maps/'
const SELF = '/api/v1/self'
const MIRROR = '/api/v1/mirror/'
const CACHES = /^\/api\/v1\/caches(?![\w-])/
const VERSION_1 = '/api/v1'
const PLATFORM =
  /^\/api\/v1\/(blueprints|instances|services(?!\/[^/?]+\/)|secrets|audit|routes)(?![\w-])/

/** A target in absolute form (RFC 9112 §3.2.2) has an authority in front, which the guard has checked. */
function pathOf(target: string): string {
  return target.startsWith('/') ? target : target.replace(/^https?:\/\/[^/]*/i, '')
}
