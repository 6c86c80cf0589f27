import { basename, resolve } from 'node:path'
import { OSV_EXPORT_URL, updateWarnings } from '../../../api-types/advisories-text.ts'
import {
  AdvisoryUpdate,
  downloadAdvisories,
  getAdvisoryStatus,
  stopDailyAdvisories,
  uploadAdvisories,
} from '../../../api-types/advisory-methods.ts'
import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import { err, ok, type Result } from '../../../base/result.ts'
import { callRepository, repositoryUrl } from '../../../client/api.ts'
import { badUsage, type Failure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { Progress } from '../../output/progress.ts'
import { warn } from '../../output/warn.ts'
import { callAdmin } from '../../session/call-admin.ts'
import { partOfFile } from '../../session/part.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { describeSet } from './set-status.ts'

export type UpdateFlags = { readonly daily?: boolean; readonly force?: true }

/**
 * Idle timeout for an upload. A busy node takes minutes to read the largest export that it accepts.
 */
const UPLOAD_IDLE_TIMEOUT_MS = 15 * 60_000

const DAILY_DOWNLOAD_NOTE = 'The nodes download the advisories every day.'

const URL_SCHEME = /^[a-z][a-z0-9+.-]+:\/\//i

/** Runs `aether advisories update`, which loads an OSV export from a URL or a local file. */
export async function update(
  source: string | undefined,
  flags: UpdateFlags,
  session: Session,
): CommandOutcome {
  const isFile = source !== undefined && !URL_SCHEME.test(source)
  if (isFile && flags.daily) {
    return err(
      badUsage('--daily cannot be used with a local file', 'Specify a URL, or omit --daily.'),
    )
  }
  if (flags.daily === false) {
    const stopped = await callRepository(session.server, stopDailyAdvisories, {})
    if (!stopped.ok) return stopped
    const text = `The daily download is ${stopped.value.wasDaily ? 'now' : 'already'} disabled.`
    if (source === undefined) return ok({ data: stopped.value, text })
  }
  const updated = await (isFile ? upload(source, flags, session) : download(source, flags, session))
  if (!updated.ok) return updated
  const { advisories, isChanged, previousRecords } = updated.value
  for (const warning of updateWarnings(updated.value)) warn(session, warning)
  const previousCountNote =
    previousRecords === undefined ? '' : `; previous count: ${previousRecords}`
  const lines = [
    isChanged ? `Updated the advisories${previousCountNote}.` : 'The advisories have not changed.',
    describeSet(advisories, Date.now()),
  ]
  if (advisories.isDaily) {
    lines.push(DAILY_DOWNLOAD_NOTE)
  } else if (!isFile) {
    lines.push('To download the advisories every day: aether advisories update --daily')
  }
  lines.push('See affected artifacts: aether advisories list')
  return ok({ data: updated.value, text: lines.join('\n') })
}

/** Runs `aether advisories status`. */
export async function status(session: Session): CommandOutcome {
  const read = await callRepository(session.server, getAdvisoryStatus, {})
  if (!read.ok) return read
  const { advisories } = read.value
  const lines = [describeSet(advisories, Date.now())]
  if (advisories) {
    lines.push(
      advisories.isDaily ? DAILY_DOWNLOAD_NOTE : 'The advisories are not updated automatically.',
    )
    lines.push(...(advisories.attribution ?? []).map(plain))
  }
  return ok({ data: { advisories }, text: lines.join('\n') })
}

async function download(
  urlArgument: string | undefined,
  flags: UpdateFlags,
  session: Session,
): Promise<Result<AdvisoryUpdate, Failure>> {
  const origin = urlArgument
    ? ok({ url: urlArgument })
    : await callRepository(session.server, getAdvisoryStatus, {})
  if (!origin.ok) return origin
  const { url = OSV_EXPORT_URL } = origin.value
  return callAdmin(session, ARTIFACT_REPO, downloadAdvisories, { url, ...flags })
}

async function upload(
  file: string,
  { force }: UpdateFlags,
  session: Session,
): Promise<Result<AdvisoryUpdate, Failure>> {
  const { server, environment } = session
  const part = await partOfFile(file, resolve(environment.cwd, file))
  if (!part.ok) return part
  const { sizeBytes, open } = part.value
  const query = new URLSearchParams({ name: basename(file), ...(force && { force: 'true' }) })
  const progress = new Progress(session, file, sizeBytes)
  const response = await server.uploadAndRead(
    `${repositoryUrl(server, uploadAdvisories)}?${query}`,
    {
      file,
      sizeBytes,
      open,
      idleMs: UPLOAD_IDLE_TIMEOUT_MS,
      onProgress: (doneBytes) => progress.show(doneBytes),
    },
  )
  progress.end()
  if (!response.ok) return response
  try {
    return ok(AdvisoryUpdate.parse(JSON.parse(response.value)))
  } catch {
    return err(
      refused(`${server.url} is not an Aether server`, 'Specify the server with --server <url>.'),
    )
  }
}
