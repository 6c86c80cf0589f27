import { shellWord } from '../../base/shell-word.ts'
import type { LayoutPath } from '../model/layout.ts'
import { parentOf, versionName } from '../model/selector.ts'
import { TAKE_BACK_HOURS } from '../policy/usage/recent-files.ts'

/** A command that is safe in a status line, and short enough for clients to print it. */
const PLAIN_COMMAND = /^[\w.:+ -]{1,300}$/

/** Says what to do about a release file that `repository` has with different content. */
export function newVersionAdvice(repository: string, layout: LayoutPath): string {
  const publisher =
    layout.kind === 'artifact'
      ? `, and so can its publisher within ${TAKE_BACK_HOURS} hours, unless it was downloaded`
      : ''
  return `Deploy a new version. If nobody uses this version, an administrator can delete it${publisher}: ${deleteCommand(repository, layout)}`
}

/** Gives the advice for the status line, which is all that Gradle and Maven 3.8 print. */
export function newVersionSummary(repository: string, layout: LayoutPath): string {
  const command = deleteCommand(repository, layout)
  return PLAIN_COMMAND.test(command)
    ? `deploy a new version or, if nobody has downloaded this one, run: ${command}`
    : 'deploy a new version, or ask an administrator to delete this one'
}

function deleteCommand(repository: string, layout: LayoutPath): string {
  const quotedTarget =
    layout.kind === 'artifact'
      ? `${shellWord(versionName(layout.artifactDirectory, layout.baseVersion))} --modules`
      : shellWord(parentOf(layout.path))
  return `aether delete ${quotedTarget} --repository ${shellWord(repository)}`
}
