/** The admin methods behind `aether advisories` and `aether repo set --refuse … --dry-run`. */
import type { AdvisoryDetails, AdvisoryUpdate } from '../../../api-types/advisory-methods.ts'
import * as api from '../../../api-types/advisory-methods.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import {
  type AdminCall,
  type AdminMethod,
  type AdminRefusal,
  defineAdminMethod,
} from '../../../slice/index.ts'
import { type Refusal, refusal } from '../../model/refusal.ts'
import type { DownloadStore } from '../../policy/usage/download-store.ts'
import { readAdvisoryDetails } from './advisory-details.ts'
import { thresholdOf } from './advisory-policy.ts'
import { type AdvisoryUpdates, AUDIT_SUBJECT, auditDetailOf } from './advisory-updates.ts'
import { type DismissalOptions, dismissalMethods } from './dismissal-admin.ts'
import { exemptionMethods } from './exemption-admin.ts'
import { OsvExport } from './osv-export.ts'
import { previewRefusals } from './refusal-preview.ts'
import { urlWithoutQuery } from './set-download.ts'

type Options = DismissalOptions & {
  readonly downloads: DownloadStore
  readonly flushDownloads: () => Promise<boolean>
}

/** Maximum number of records returned for one vulnerability. Nobody would read more. */
const RECORDS_SHOWN = 20

/**
 * Defines the methods. The getters are called for each request, because the service may restart.
 */
export function advisoryMethods(
  options: () => Options,
  updates: () => AdvisoryUpdates,
): AdminMethod[] {
  return [
    ...updateMethods(options, updates),
    ...dismissalMethods(options),
    ...exemptionMethods(options),

    defineAdminMethod(api.getAdvisory, async ({ name }) => {
      const { advisories, store } = options()
      const matcher = await advisories.current()
      if (!matcher.ok) return matcher
      const found = matcher.value.find(name)
      if (!found.ok) return found
      const archive = advisories.records.set?.value.archive
      const records: AdvisoryDetails[] = []
      for (const advisory of found.value.slice(0, RECORDS_SHOWN)) {
        if (archive === undefined) break
        const readsAhead = false
        const details = await readAdvisoryDetails(
          advisory,
          new OsvExport(store.blobs, archive, readsAhead),
        )
        if (!details.ok) return details
        records.push(details.value)
      }
      return ok({ records, advisories: matcher.value.status })
    }),

    defineAdminMethod(api.previewRefusal, async ({ repository, refuse }) => {
      const { advisories, repositories, store, downloads, flushDownloads } = options()
      const found = repositories.find(repository)
      if (!found.ok) return found
      if (found.value.type !== 'proxy') {
        const detail =
          `'${repository}' is not a proxy repository. ` +
          'Only proxies can deny downloads based on security advisories.'
        return err(refusal('invalid', detail))
      }
      const matcher = await advisories.current()
      if (!matcher.ok) return matcher
      await flushDownloads()
      const query = { repository, threshold: thresholdOf(refuse), nowMs: store.nowMs() }
      return previewRefusals(matcher.value, downloads, query)
    }),
  ]
}

function updateMethods(options: () => Options, updates: () => AdvisoryUpdates): AdminMethod[] {
  /**
   * Audits a successful update. After a failure, adds to the error which advisories remain in use.
   */
  const finish = async (
    updated: Result<AdvisoryUpdate, Refusal>,
    source: string,
    call: AdminCall,
  ) => {
    if (!updated.ok) {
      const hasSet = options().advisories.records.set !== undefined
      return err(failedUpdate(updated.error, source, hasSet))
    }
    await call.audit(AUDIT_SUBJECT, { detail: auditDetailOf(updated.value) })
    return updated
  }
  return [
    defineAdminMethod(api.downloadAdvisories, async (request, call) =>
      finish(await updates().download.download(request, call), urlWithoutQuery(request.url), call),
    ),

    defineAdminMethod(api.uploadAdvisories, async ({ name, force }, call) => {
      if (call.body === undefined) {
        return err(refusal('invalid', 'The request body must be a zip file.'))
      }
      const upload = { bytes: call.body(), source: name, force }
      return finish(await updates().update.replace(upload, call), name, call)
    }),

    defineAdminMethod(api.stopDailyAdvisories, async () => {
      const stopped = await updates().download.stopDaily()
      return stopped.ok ? ok({ wasDaily: stopped.value }) : stopped
    }),

    defineAdminMethod(api.getAdvisoryStatus, async (_, { principal }) => {
      const { advisories } = options()
      const matcher = await advisories.current()
      if (!matcher.ok) return matcher
      const url = principal.may('administer') ? advisories.records.download?.value.url : undefined
      return ok({ advisories: matcher.value.status, url })
    }),
  ]
}

function failedUpdate({ kind, detail }: Refusal, source: string, hasSet: boolean): AdminRefusal {
  if (kind === 'outcome-unknown') return { kind, detail }
  const next = hasSet ? 'The previous advisories remain in use.' : 'No advisories are loaded.'
  return { kind, detail: `${source} was not loaded. ${detail}`, next }
}
