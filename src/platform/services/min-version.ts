/**
 * Stores the minimum version of a service. A service sets it while it has state that older versions
 * would ignore. The key is separate from the service's record, since a restore skips the record of
 * the in-process service.
 */

import type { RequestId } from '../../base/ids.ts'
import type { ControlStore, Unavailable } from '../../base/port.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { CONTENDED, retryOnConflict } from '../../base/retry-on-conflict.ts'
import { shellWord } from '../../base/shell-word.ts'
import type { VersionRefusal } from '../../slice/index.ts'
import { decodeRecord, PLATFORM, SERVICES, type ServiceRecord } from '../state/records.ts'

type MinVersionParts = {
  readonly control: ControlStore
  readonly newRequestId: () => RequestId
  /** Returns a negative number if `a` is older than `b`. */
  readonly compare: (a: string, b: string) => number
}

const MIN_VERSIONS = `${PLATFORM}min-version/`

/** Returns a service's minimum version, or undefined if any version may run. */
export async function readMinVersion(
  control: ControlStore,
  service: string,
): Promise<Result<string | undefined, Unavailable>> {
  const entry = await control.get(MIN_VERSIONS + service)
  if (!entry.ok) return entry
  if (entry.value === undefined) return ok(undefined)
  return ok(JSON.parse(entry.value.value) as string)
}

/**
 * Sets a service's minimum version, or clears it if `version` is undefined. Fails while an older
 * version is running or being rolled out.
 */
export async function setMinVersion(
  { control, newRequestId, compare }: MinVersionParts,
  service: string,
  version: string | undefined,
): Promise<Result<void, VersionRefusal>> {
  const key = MIN_VERSIONS + service
  const contended = err(unavailable(CONTENDED.error.reason))
  return retryOnConflict(contended, async () => {
    const stored = await readMinVersion(control, service)
    if (!stored.ok) return err(unavailable(stored.error.reason))
    const entry = await control.get(SERVICES + service)
    if (!entry.ok) return err(unavailable(entry.error.reason))
    const record = entry.value && decodeRecord<ServiceRecord>(entry.value.value)
    const running = [record?.current, record?.next].filter((it) => it !== undefined)
    const older = version ? running.find((it) => compare(it.version, version) < 0) : undefined
    if (older !== undefined) {
      const why = `${service} ${older.version} runs on some nodes, and would ignore this change`
      return err({
        kind: 'policy',
        detail: `${why}. Upgrade it: aether infra upgrade ${shellWord(service)}`,
      })
    }
    if (stored.value === version) return ok(undefined)
    const value = JSON.stringify(version)
    const written = await control.write(
      [version === undefined ? { kind: 'delete', key } : { kind: 'put', key, value }],
      {
        preconditions: [{ key: SERVICES + service, revision: entry.value?.revision ?? 'absent' }],
        requestId: newRequestId(),
      },
    )
    if (written.ok) return ok(undefined)
    return written.error.kind === 'conflict' ? 'conflict' : err(unavailable(written.error.reason))
  })
}

function unavailable(reason: string): VersionRefusal {
  return { kind: 'unavailable', detail: `${reason}. Try again.` }
}
