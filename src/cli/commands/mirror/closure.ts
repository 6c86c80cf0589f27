import { abbreviateList } from '../../../api-types/advisories-text.ts'
import { describeSite } from '../../../api-types/mirror.ts'
import { ARTIFACT_REPO } from '../../../api-types/repositories.ts'
import { showBytes } from '../../../base/quantity.ts'
import { err, ok } from '../../../base/result.ts'
import { shellWord } from '../../../base/shell-word.ts'
import { showCount } from '../../../base/text.ts'
import { refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { Server } from '../../../client/server.ts'
import {
  fetchClosure,
  formatEntry,
  formatGav,
  type TransferList,
  type Wanted,
} from '../../../maven/index.ts'
import { pluginsOfDistributions } from '../../../mirror/distribution-plugins.ts'
import { RecordedFiles } from '../../../mirror/recorded-files.ts'
import { TaskProgress } from '../../output/task-progress.ts'
import { warn } from '../../output/warn.ts'
import { callAdmin } from '../../session/call-admin.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { describeAdditions, settleAdditions } from './additions.ts'
import { exportHint, withRecording } from './recording.ts'

type Skipped = Awaited<ReturnType<typeof fetchClosure>>['skipped'][number]

/** Implements `aether mirror fetch --closure`. A skipped file fails it only if it is listed. */
export async function recordClosure(
  site: string,
  list: TransferList,
  session: Session,
): CommandOutcome {
  const { entries } = list
  if (entries.length === 0) {
    const data = { site, artifacts: 0, files: 0, sizeBytes: 0, skipped: [] }
    return ok({ data, text: 'The list is empty, so nothing was recorded.' })
  }
  const recorded = await withRecording(site, session, async (token): CommandOutcome => {
    const contents = await callAdmin(session, ARTIFACT_REPO, describeSite, {
      site,
      isForProjects: list.kind === 'projects',
    })
    if (!contents.ok) return contents
    if (contents.value.isEmpty ?? contents.value.libraries.length === 0) {
      warn(session, `${site} has no recorded libraries. Check its name: aether mirror list`)
    }
    using progress = new TaskProgress(session)
    const server = new Server(session.server.url, token, (line) => warn(session, line))
    const requests = new RecordedFiles(server, (done) =>
      progress.show({ message: 'Fetching files', done }),
    )
    const repository = requests.in(session.repository ?? 'public', session.server)
    const fetched = await requests.run(async () => {
      const plugins = await pluginsOfDistributions(entries, repository, (text) =>
        warn(session, text),
      )
      return fetchClosure(
        { ...list, entries: [...entries, ...plugins] },
        contents.value,
        repository,
      )
    })
    if (!fetched.ok) {
      // The response to a HEAD request has no body, which would name the cause.
      const next = 'To see why an upstream fails: aether repo status'
      return fetched.error.statusCode === 503 ? err({ ...fetched.error, next }) : fetched
    }
    const { skipped, lines: origins } = fetched.value
    const { files, sizeBytes, sizes } = requests
    const additions = await settleAdditions(site, list, { sizes, origins }, session)
    if (!additions.ok) return additions
    const lines = skipped.map(({ name, reason }) => `  ${name}: ${reason}`)
    if (skipped.length > 0) lines.unshift('Skipped, so a build that needs them may still fail:')
    lines.push(
      `Recorded ${showCount(files, 'file')} (${showBytes(sizeBytes)}) for ${showCount(entries.length, 'artifact')}, including files that ${site} already has.`,
      ...describeAdditions(site, additions.value),
      exportHint(site),
    )
    const data = {
      site,
      artifacts: entries.length,
      files,
      sizeBytes,
      skipped,
      additions: additions.value,
    }
    const lacking = entries.filter((entry) => isLacking(entry, skipped, sizes))
    const [first] = lacking
    if (first === undefined) return ok({ data, text: lines.map(plain).join('\n') })
    const message = `this server does not supply these listed artifacts: ${abbreviateList(lacking.map(formatEntry))}`
    const next = `The rest is ready for export. The cause may be a typo, a missing proxy or a claim. To see which: aether why ${shellWord(formatGav(first))}`
    return err({ ...refused(plain(message), plain(next)), lines: lines.map(plain), data })
  })
  return recorded.ok ? ok(recorded.value.result) : recorded
}

/** Reports whether nothing was found for an entry. A blocked version is left out on purpose. */
function isLacking(entry: Wanted, skipped: readonly Skipped[], sizes: ReadonlyMap<string, number>) {
  const listed = formatGav(entry)
  const isSkipped = skipped.some(({ name, kind }) => name === listed && kind === 'missing')
  if (!isSkipped || entry.isOptional) return false
  const directory = `${entry.groupId.replaceAll('.', '/')}/${entry.artifactId}/${entry.version}/`
  return ![...sizes.keys()].some((path) => path.startsWith(directory))
}
