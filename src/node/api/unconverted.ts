import type { RequestId } from '../../base/ids.ts'
import type { ControlStore } from '../../base/port.ts'
import type { PlatformCalls } from '../../platform/calls/calls.driver.ts'
import type { Platform } from '../../platform/platform.driver.ts'
import type { AuditRecorder, Exchange } from '../../slice/index.ts'
import type { TokenStore } from '../access/token-store.ts'
import type { Answered } from './api-refusal.ts'

export type UnconvertedParts = {
  readonly platform: Platform
  readonly auditor: AuditRecorder
  readonly control: ControlStore
  readonly tokens: TokenStore
  readonly calls: PlatformCalls
  readonly newRequestId: () => RequestId
}

/** The routes that have no declarations yet. */
export function unconvertedRoutes(
  parts: UnconvertedParts,
  otherwise: (exchange: Exchange) => Answered,
): (exchange: Exchange) => Answered {
  return (exchange) => {
    const path = pathOf(exchange.request.url ?? '')
    return otherwise(exchange)
  }
}


/** A target in absolute form (RFC 9112 §3.2.2) has an authority in front, which the guard has checked. */
function pathOf(target: string): string {
  return target.startsWith('/') ? target : target.replace(/^https?:\/\/[^/]*/i, '')
}
