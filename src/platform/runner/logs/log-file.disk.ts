import { open } from 'node:fs/promises'
import { type LogLine, parseLogLine } from './log-line.ts'
import { logNumbers, logPath } from './log-writer.disk.ts'

/** The last `count` lines of the log in `directory`, the oldest first. None if there is no log. */
export async function readLog(directory: string, count: number): Promise<readonly LogLine[]> {
  let lines: readonly LogLine[] = []
  for (const number of (await logNumbers(directory)).toReversed()) {
    if (lines.length >= count) break
    lines = [...(await readEnd(logPath(directory, number), count - lines.length)), ...lines]
  }
  return lines
}

async function readEnd(path: string, count: number): Promise<readonly LogLine[]> {
  // The file may have been rotated.
  const file = await open(path).catch(() => undefined)
  if (file === undefined) return []
  try {
    const { size } = await file.stat()
    for (let wanted = READ_BYTES; ; wanted *= 2) {
      const position = Math.max(size - wanted, 0)
      const { buffer, bytesRead } = await file.read(Buffer.alloc(size - position), { position })
      // The first line may be cut, unless it begins the file; behind the last end of line one is
      // being written.
      const texts = buffer
        .toString('utf8', 0, bytesRead)
        .split('\n')
        .slice(position && 1, -1)
      if (texts.length < count && position > 0) continue
      return texts.slice(-count).flatMap((text) => parseLogLine(text) ?? [])
    }
  } finally {
    await file.close()
  }
}

/** Some hundred lines, which is what most ask for. */
const READ_BYTES = 64 * 1_024
