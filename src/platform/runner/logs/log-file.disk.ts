import { open } from 'node:fs/promises'
import { type LogLine, parseLogLine } from './log-line.ts'
import { logNumbers, logPath } from './log-writer.disk.ts'

/**
 * Returns the last `count` lines of the log in `directory`, oldest first. A log that is missing or
 * cannot be opened counts as empty, so that it does not block the rollback that quotes it.
 */
export async function readLog(directory: string, count: number): Promise<readonly LogLine[]> {
  let lines: readonly LogLine[] = []
  const numbers = await logNumbers(directory).catch(() => [])
  for (const number of numbers.toReversed()) {
    if (lines.length >= count) break
    const older = await readTail(logPath(directory, number), count - lines.length)
    lines = [...older, ...lines]
  }
  return lines
}

async function readTail(path: string, count: number): Promise<readonly LogLine[]> {
  // Log rotation may have deleted the file.
  const file = await open(path).catch(() => undefined)
  if (file === undefined) return []
  try {
    const { size } = await file.stat()
    for (let tailBytes = READ_BYTES; ; tailBytes *= 2) {
      const position = Math.max(size - tailBytes, 0)
      const { buffer, bytesRead } = await file.read(Buffer.alloc(size - position), { position })
      // Skip the first line unless it starts the file, since it may be truncated. Also skip the
      // text after the last newline, which is still being written.
      const firstComplete = position === 0 ? 0 : 1
      const texts = buffer.toString('utf8', 0, bytesRead).split('\n').slice(firstComplete, -1)
      if (texts.length < count && position > 0) continue
      return texts.slice(-count).flatMap((text) => parseLogLine(text) ?? [])
    }
  } finally {
    await file.close()
  }
}

/** Initial read size. It holds a few hundred lines, which is enough for most requests. */
const READ_BYTES = 64 * 1_024
