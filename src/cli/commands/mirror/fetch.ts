import { createReadStream } from 'node:fs'
import { dirname, resolve } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { showBytes } from '../../../base/quantity.ts'
import { err, ok } from '../../../base/result.ts'
import { showCount } from '../../../base/text.ts'
import { decodeUserText } from '../../../base/user-text.ts'
import { fileFailure, refused } from '../../../client/failure.ts'
import { plain } from '../../../client/plain.ts'
import { Server } from '../../../client/server.ts'
import {
  formatEntry,
  formatGa,
  formatGav,
  parseTransferList,
  type TransferList,
} from '../../../maven/index.ts'
import { ListedFiles } from '../../../mirror/listed-files.ts'
import { readLocalProjects } from '../../../mirror/local-projects.ts'
import { TaskProgress } from '../../output/task-progress.ts'
import { warn } from '../../output/warn.ts'
import type { CommandOutcome, Session } from '../../session/session.ts'
import { describeAdditions, settleAdditions } from './additions.ts'
import { recordClosure } from './closure.ts'
import { exportHint, withRecording } from './recording.ts'

/** Size limit of a list, which is parsed in memory. The SBOM of a large product has 10 MB. */
const LIST_BYTES_MAX = 128 * 1_024 * 1_024

/**
 * Implements `aether mirror fetch`. Makes the server fetch the artifacts listed in a file, along
 * with their POMs, parent POMs and signatures, and records them for the site.
 */
export async function fetchList(
  site: string,
  path: string,
  flags: { readonly closure?: boolean },
  session: Session,
): CommandOutcome {
  const { environment } = session
  const file = resolve(environment.cwd, path)
  const bytes = await buffer(createReadStream(file, { end: LIST_BYTES_MAX })).catch(
    (cause: Error) => cause,
  )
  if (bytes instanceof Error) return err(fileFailure(path, bytes))
  if (bytes.length > LIST_BYTES_MAX) {
    const message = `${path} is larger than ${showBytes(LIST_BYTES_MAX)}, the limit for a list`
    return err(refused(message, 'Split the list, and fetch each part.'))
  }
  const notice = (line: string) => void environment.stderr.write(`aether: ${plain(line)}\n`)
  // Look for the project's own POM. Maven writes its dependency list next to the POM, or into
  // `target` below it.
  const projects = await readLocalProjects([environment.cwd, dirname(file), dirname(dirname(file))])
  const list = parseTransferList(decodeUserText(bytes), { projects, notice })
  if (!list.ok) return err(refused(`${path}, ${plain(list.error.detail)}`, FORMATS_HINT))
  if (flags.closure) return recordClosure(site, list.value, session)
  const { entries } = list.value
  const managed = entries.find(({ version }) => version === '')
  if (managed !== undefined) {
    const message = `${path}: ${formatGa(managed)} has no version`
    return err(
      refused(message, "Add one, or pass --closure to take it from the list's parents and BOMs."),
    )
  }
  if (entries.length === 0) return err(refused(`${path} lists no artifacts`, FORMATS_HINT))
  const recorded = await withRecording(site, session, (token) =>
    recordEntries(site, list.value, token, session),
  )
  return recorded.ok ? ok(recorded.value.result) : recorded
}

async function recordEntries(
  site: string,
  list: TransferList,
  token: string,
  session: Session,
): CommandOutcome {
  const { entries } = list
  using progress = new TaskProgress(session)
  const server = new Server(session.server.url, token, (line) => warn(session, line))
  const listed = new ListedFiles(server, session.repository ?? 'public', (done) =>
    progress.show({ message: 'Fetching files', done }),
  )
  const fetched = await listed.fetch(entries)
  if (!fetched.ok) return fetched
  const { sizes, missing, leftOut } = fetched.value
  const origins = new Map(entries.map((entry) => [formatGav(entry), [formatEntry(entry)]]))
  const additions = await settleAdditions(site, list, { sizes, origins }, session)
  if (!additions.ok) return additions
  const files = sizes.size
  if (missing.length > 0) {
    const message = `${missing.length} of ${entries.length} artifacts do not exist in any repository of ${server.url}`
    return err({
      ...refused(message, `The other ${files} files were added to the export list for ${site}.`),
      lines: missing.map((name) => `  ${plain(name)}`),
    })
  }
  const artifacts = entries.length - leftOut.length
  const lines = [
    ...(leftOut.length === 0 ? [] : [`Skipped (part of the project): ${leftOut.join(', ')}`]),
    `Recorded ${showCount(artifacts, 'artifact')} (${showCount(files, 'file')}, including related files).`,
    ...describeAdditions(site, additions.value),
    exportHint(site),
  ]
  const data = { site, artifacts, files, leftOut, additions: additions.value }
  return ok({ data, text: lines.map(plain).join('\n') })
}

const FORMATS_HINT =
  'Provide an SBOM (CycloneDX or SPDX), a gradle.lockfile, the output of mvn dependency:list or gradle dependencies, or lines like org.acme:lib:1.0.'
