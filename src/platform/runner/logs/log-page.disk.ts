import { open } from 'node:fs/promises'
import { type LogLine, parseLogLine } from './log-line.ts'
import { logNumbers, logPath } from './log-writer.disk.ts'

/** A position in a log: a file number and a byte offset. A log begins at offset 0 of file 1. */
export type LogPosition = { readonly file: number; readonly offset: number }

export type LogPage = {
  readonly lines: readonly LogLine[]
  readonly next: LogPosition
  /** Whether more lines may already follow `next`. */
  readonly hasMore: boolean
}

/** Page size. It holds several of the longest lines, and fits into a message between nodes. */
const PAGE_BYTES = 256 * 1_024

const NEWLINE = 10

/** Reads a log forwards, so that a reader gets every line once. A missing log is empty. */
export async function readLogPage(directory: string, from: LogPosition): Promise<LogPage> {
  // List the files first: a file that has a successor is complete.
  const numbers = await logNumbers(directory)
  const [fileNumber, successor] = numbers.filter((number) => number >= from.file)
  if (fileNumber === undefined) return { lines: [], next: from, hasMore: false }
  if (fileNumber > from.file) {
    const text = 'some output is missing, because the log keeps only the newest 20 MB'
    const notice = { timeMs: Date.now(), stream: 'aether', text } as const
    return { lines: [notice], next: { file: fileNumber, offset: 0 }, hasMore: true }
  }
  // Log rotation may have just deleted the file, which the next call reports.
  await using file = await open(logPath(directory, fileNumber)).catch((error) => {
    if (error.code !== 'ENOENT') throw error
    return undefined
  })
  if (file === undefined) return { lines: [], next: from, hasMore: true }
  const read = await file.read(Buffer.allocUnsafe(PAGE_BYTES), { position: from.offset })
  const bytes = read.buffer.subarray(0, read.bytesRead)
  const isFull = bytes.length === PAGE_BYTES
  const length = consumedBytes(bytes)
  const texts = bytes.toString('utf8', 0, length).split('\n')
  const lines = texts.flatMap((text) => parseLogLine(text) ?? [])
  if (!isFull && successor !== undefined) {
    return { lines, next: { file: fileNumber + 1, offset: 0 }, hasMore: true }
  }
  return { lines, next: { file: fileNumber, offset: from.offset + length }, hasMore: isFull }
}

/**
 * Returns the length of a page's complete lines. The text after the last newline is still being
 * written, or continues on the next page. A full page without a newline is consumed whole, so that
 * the reader makes progress.
 */
function consumedBytes(page: Buffer): number {
  const lastNewline = page.lastIndexOf(NEWLINE)
  if (lastNewline !== -1) return lastNewline + 1
  return page.length === PAGE_BYTES ? PAGE_BYTES : 0
}
