import { SBT_CENTRAL } from '../../../../base/build-settings/sbt.ts'
import { DEFAULT_REPOSITORIES } from '../sbt-files.ts'
import { type FileVersions, PUBLIC_PATH, type UndoResult } from './undone.ts'

const AETHER_LINE = new RegExp(`^\\s*(\\w+): \\S+${PUBLIC_PATH}(?:, allowInsecureProtocol)?\\s*$`)

/** Pattern for a repository line that is commented out. It captures the repository name. */
const COMMENTED_OUT_LINE = /^# \s*([\w-]+)\s*(?::|$)/

/** Removes the server from `~/.sbt/repositories`, and restores the lines that it replaced. */
export function undoSbtRepositories({ text, original }: FileVersions, id: string): UndoResult {
  const isServerLine = (line: string) => AETHER_LINE.exec(line)?.[1] === id
  const lines = splitLines(text)
  if (!lines.some(isServerLine)) return { text, steps: [] }
  const kept = lines.filter((line) => !isServerLine(line))
  const hasOtherServer = kept.some((line) => AETHER_LINE.test(line))
  const backupLines = splitLines(original)
  // A backup that lists the server was made after `--write` created the file.
  const originalLines = backupLines.some(isServerLine) ? [] : backupLines
  const wasReplaced = (line: string) => {
    const name = COMMENTED_OUT_LINE.exec(line)?.[1]
    const isOriginalComment = originalLines.some((each) => each.trim() === line.trim())
    if (isOriginalComment) return false
    return name === id || (name === SBT_CENTRAL && !hasOtherServer)
  }
  const restored = kept.map((line) => (wasReplaced(line) ? line.slice('# '.length) : line))
  const steps = [`removed the repository ${id}`]
  if (kept.some(wasReplaced)) steps.push('restored the repositories that it replaced')
  const isDefault = restored.map((line) => line.trim()).join() === DEFAULT_REPOSITORIES.join()
  const shouldDelete = isDefault && originalLines.length === 0
  return { text: shouldDelete ? '' : restored.join(''), steps }
}

/** Splits text into lines, and keeps the line endings. */
function splitLines(text: string): readonly string[] {
  return text.match(/[^\n]*\n|[^\n]+/g) ?? []
}
