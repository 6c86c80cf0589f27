/**
 * `aether setup --undo`. It finds the entries that `--write` added by their ID, which preserves the
 * user's later edits. It does not contact the server, which may have been shut down.
 */
import { dirname, join } from 'node:path'
import { gradleLogin } from '../../../../base/build-settings/gradle.ts'
import { INIT_SCRIPT_TITLE } from '../../../../base/build-settings/gradle-init-script.ts'
import { type BuildTool, idFor } from '../../../../base/build-settings/snippet.ts'
import { err, ok, type Result } from '../../../../base/result.ts'
import { homeOf, type Variables } from '../../../../build-tools/installations.ts'
import { type Failure, refused } from '../../../../client/failure.ts'
import { plain } from '../../../../client/plain.ts'
import type { CommandOutcome } from '../../../session/session.ts'
import { gradlePropertiesPath } from '../gradle-files.ts'
import { mavenSettingsPath } from '../maven-files.ts'
import { firstBackupOf, readUserFile, type UserFile, writeOrDelete } from '../user-files.ts'
import { undoLogin } from './login.ts'
import { undoMavenSettings } from './maven.ts'
import { undoSbtRepositories } from './sbt.ts'
import type { FileVersions, UndoResult } from './undone.ts'

/** A file and the function that reverts it. The error is a clause for use in a message. */
type Reversal = {
  readonly path: string
  readonly undo: (versions: FileVersions) => Result<UndoResult, string>
}

type Change = UndoResult & UserFile

const TOKEN_STILL_VALID_NOTE =
  'The token is still valid, and the saved copies contain it. To revoke it, see aether token list.'

/** Reverts the settings of one build tool. Changes nothing unless all files can be read. */
export async function undoSetup(tool: BuildTool, id: string, env: Variables): CommandOutcome {
  const changes: Change[] = []
  for (const reversal of reversalsFor(tool, idFor(tool, id), env)) {
    const change = await planChange(reversal)
    if (!change.ok) return change
    if (change.value.steps.length > 0) changes.push(change.value)
  }
  const lines: string[] = []
  for (const change of changes) {
    const backup = await writeOrDelete(change)
    if (!backup.ok) return backup
    lines.push(`${change.path}:`, ...change.steps.map((step) => `  ${plain(step)}`))
    if (backup.value !== undefined) lines.push(`  saved the previous version to ${backup.value}`)
  }
  if (changes.some(({ hadToken }) => hadToken)) lines.push(TOKEN_STILL_VALID_NOTE)
  lines.push(
    changes.length === 0
      ? `Nothing to undo: your ${tool} settings have no entries from --write with the ID ${id}.`
      : 'Settings that you added to a project or to your shell profile are unchanged.',
  )
  return ok({ data: { tool, files: changes.map(({ path }) => path) }, text: lines.join('\n') })
}

async function planChange({ path, undo }: Reversal): Promise<Result<Change, Failure>> {
  const file = await readUserFile(path)
  if (!file.ok) return file
  const backup = await readUserFile(firstBackupOf(path))
  if (!backup.ok) return backup
  const undone = undo({ text: file.value.text, original: backup.value.text })
  if (undone.ok) return ok({ ...file.value, ...undone.value })
  const next = 'Nothing was changed. Fix the file, then run this command again.'
  return err(refused(`${path} cannot be read: ${undone.error}`, next))
}

function reversalsFor(tool: BuildTool, id: string, env: Variables): readonly Reversal[] {
  if (tool === 'maven') {
    return [{ path: mavenSettingsPath(env), undo: (versions) => undoMavenSettings(versions, id) }]
  }
  return tool === 'sbt' ? sbtReversals(id, env) : gradleReversals(id, env)
}

function gradleReversals(id: string, env: Variables): readonly Reversal[] {
  const path = gradlePropertiesPath(env)
  const keys = [...Object.keys(gradleLogin(id, '')), `${id}ServerUrl`]
  const undoScript = ({ text }: FileVersions): UndoResult =>
    text.startsWith(INIT_SCRIPT_TITLE)
      ? { text: '', steps: ['removed the init script'] }
      : { text, steps: [] }
  return [
    {
      path: join(dirname(path), 'init.d', `${id}.gradle`),
      undo: (versions) => ok(undoScript(versions)),
    },
    { path, undo: (versions) => ok(undoLogin(versions, `${id}Username`, keys)) },
  ]
}

function sbtReversals(id: string, env: Variables): readonly Reversal[] {
  const directory = join(homeOf(env), '.sbt')
  const keys = ['realm', 'host', 'user', 'password']
  return [
    {
      path: join(directory, 'repositories'),
      undo: (versions) => ok(undoSbtRepositories(versions, id)),
    },
    {
      path: join(directory, `${id}.credentials`),
      undo: (versions) => ok(undoLogin(versions, 'user', keys)),
    },
  ]
}
