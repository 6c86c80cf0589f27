import { err, type Result } from '../../base/result.ts'
import type { PlatformRefusal } from '../../platform/index.ts'
import { type ApiRefusal, refusalOf } from './api-refusal.ts'
import { STATUS_BY_KIND } from './error-status.ts'

const PLATFORM_STATUS = { ...STATUS_BY_KIND, invalid: { status: 422, title: 'Invalid' } }

const SEE_CLUSTER_STATUS = 'aether cluster status shows which nodes are responding.'

export function platformRefusal(refusal: PlatformRefusal): ApiRefusal {
  const { kind, detail, faults } = refusal
  const { status, title } = PLATFORM_STATUS[kind]
  const defaultNext = status >= 500 ? SEE_CLUSTER_STATUS : undefined
  const next = refusal.next ?? defaultNext
  return refusalOf({
    status,
    title,
    detail,
    kind,
    ...(next && { next }),
    ...(faults && { faults }),
  })
}

/** Converts the error of a platform result to an API error. */
export function fromPlatform<T>(result: Result<T, PlatformRefusal>): Result<T, ApiRefusal> {
  return result.ok ? result : err(platformRefusal(result.error))
}
