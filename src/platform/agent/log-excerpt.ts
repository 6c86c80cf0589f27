import type { LogLine } from '../runner/index.ts'

/** A stack frame of Java or Node.js, or Java's line for frames that it has left out. */
const FRAME = /^\s+(at \S|\.\.\. \d+ (more|common frames omitted))/

/** The first line of an exception or of one of its causes. */
const EXCEPTION =
  /^(Exception in thread |Caused by: |\s*\[cause\]: |([\w$]+\.)*[\w$]*(Exception|Error|Throwable)( \[\w+\])?(:|$))/

/** Share of an excerpt that exceptions may take from the last lines. */
const EXCEPTION_SHARE = 0.5

/**
 * Selects at most `count` lines that explain a failure: the exceptions of the latest process with
 * their causes, and the last lines. Keeps only the first frame of each stack trace. Earlier
 * processes are left out if the latest has an exception, since they usually repeat it.
 */
export function explainingLines(lines: readonly LogLine[], count: number): readonly LogLine[] {
  const isFrame = (line: LogLine | undefined) => FRAME.test(line?.text ?? '')
  const shortened = lines.filter((line, index) => !isFrame(line) || !isFrame(lines[index - 1]))
  // The runner writes a line when it starts a process, and another when the process has exited.
  const start = shortened.slice(0, -1).findLastIndex(({ stream }) => stream === 'aether')
  const exceptions = shortened.slice(start + 1).filter(({ text }) => EXCEPTION.test(text))
  const distinct = exceptions.filter(
    (line) => line === exceptions.findLast(({ text }) => text === line.text),
  )
  const chosen = new Set(distinct.toReversed().slice(0, Math.floor(count * EXCEPTION_SHARE)))
  const candidates = exceptions.length > 0 ? shortened.slice(Math.max(start, 0)) : shortened
  for (const line of candidates.toReversed()) {
    if (chosen.size >= count) break
    chosen.add(line)
  }
  return shortened.filter((line) => chosen.has(line))
}
