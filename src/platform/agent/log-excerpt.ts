import type { LogLine } from '../runner/index.ts'

/** A stack frame of Java or Node.js, or Java's line for frames that it has left out. */
const FRAME = /^\s+(at \S|\.\.\. \d+ (more|common frames omitted))/

/** The first line of an exception or of one of its causes. */
const EXCEPTION =
  /^(Exception in thread |Caused by: |\s*\[cause\]: |([\w$]+\.)*[\w$]*(Exception|Error|Throwable)( \[\w+\])?(:|$))/

/** Maximum share of an excerpt's lines that is reserved for exceptions. */
const EXCEPTION_SHARE = 0.5

/**
 * Selects at most `count` lines that explain a failure: the exceptions of the latest process with
 * their causes, and the last lines. Keeps only the first frame of each stack trace. Earlier
 * processes are left out if the latest has an exception, since they usually repeat it.
 */
export function selectFailureLines(lines: readonly LogLine[], count: number): readonly LogLine[] {
  const shortened = withoutLaterFrames(lines)
  // The runner writes a line when it starts a process, and another when the process has exited.
  // Skip the last line, which may be that of the exit. The index is -1 without a start line.
  const startIndex = shortened.slice(0, -1).findLastIndex(({ stream }) => stream === 'aether')
  const exceptions = shortened.slice(startIndex + 1).filter(({ text }) => EXCEPTION.test(text))
  const isLastOccurrence = (line: LogLine) =>
    line === exceptions.findLast(({ text }) => text === line.text)
  const newestExceptions = exceptions.filter(isLastOccurrence).toReversed()
  const exceptionsMax = Math.floor(count * EXCEPTION_SHARE)
  const chosen = new Set(newestExceptions.slice(0, exceptionsMax))
  const candidates = exceptions.length > 0 ? shortened.slice(Math.max(startIndex, 0)) : shortened
  for (const line of candidates.toReversed()) {
    if (chosen.size >= count) break
    chosen.add(line)
  }
  return shortened.filter((line) => chosen.has(line))
}

/** Removes each stack frame that directly follows another frame. */
function withoutLaterFrames(lines: readonly LogLine[]): readonly LogLine[] {
  const isFrame = (line: LogLine | undefined) => FRAME.test(line?.text ?? '')
  const isLaterFrame = (index: number) => isFrame(lines[index]) && isFrame(lines[index - 1])
  return lines.filter((_, index) => !isLaterFrame(index))
}
