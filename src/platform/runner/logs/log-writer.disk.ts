import { type FileHandle, open, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { makeDirectory } from '../../../base/directory.disk.ts'
import { LineSplitter } from './line-splitter.ts'
import { formatLogHead, type LogStream } from './log-line.ts'

/**
 * Writes an instance's output to numbered, rotating files, with a timestamp and stream name on each
 * line. It never blocks or throws, and its memory is bounded: output that arrives too fast or
 * cannot be written is dropped, and the log records the amount.
 */
export class LogWriter {
  readonly #directory: string
  readonly #splitters = { stdout: new LineSplitter(), stderr: new LineSplitter() }
  #queue: Uint8Array[] = []
  #queuedBytes = 0
  #writing: Promise<void> | undefined
  #file: LogFile | undefined
  #isClosing = false
  #hasDropped = false
  /** Output dropped since the last notice about it, which was written at `reportedMs`. */
  #dropped = { bytes: 0, reason: '', reportedMs: Number.NEGATIVE_INFINITY }
  /** Token bucket for the rate limit: the available bytes, and the time of the last refill. */
  #budgetBytes = BURST_BYTES
  #refilledMs = performance.now()

  constructor(directory: string) {
    this.#directory = directory
  }

  /** Whether any output was dropped, or a line of stdout was split. Final after `close`. */
  get isIncomplete(): boolean {
    return this.#hasDropped || this.#splitters.stdout.hasSplitLine
  }

  write(stream: 'stdout' | 'stderr', chunk: Uint8Array): void {
    if (!this.#spendBudget(chunk.length)) {
      // Flush the partial line, or it would be joined with the end of a later line.
      this.#append(stream, this.#splitters[stream].flush())
      this.#drop(chunk.length, `more than ${BYTES_PER_SECOND / 1_000_000} MB a second`)
      return
    }
    this.#append(stream, this.#splitters[stream].push(chunk))
  }

  /** Logs a message from the runner about the instance. */
  note(text: string): void {
    this.#append('aether', [Buffer.from(text)])
  }

  /** Writes any unterminated lines. Call it when the program has exited. */
  flush(): void {
    for (const stream of ['stdout', 'stderr'] as const) {
      this.#append(stream, this.#splitters[stream].flush())
    }
  }

  /** Writes the remaining output if possible, and closes the file. */
  async close(): Promise<void> {
    this.flush()
    this.#isClosing = true
    await this.#writing
    await this.#closeFile()
  }

  /**
   * Closes the file. The next write reopens it, since it may have been replaced after a failure.
   */
  async #closeFile(): Promise<void> {
    await this.#file?.handle.close().catch(ignore)
    this.#file = undefined
  }

  #spendBudget(bytes: number): boolean {
    const nowMs = performance.now()
    const refill = ((nowMs - this.#refilledMs) / 1_000) * BYTES_PER_SECOND
    this.#budgetBytes = Math.min(this.#budgetBytes + refill, BURST_BYTES)
    this.#refilledMs = nowMs
    if (bytes > this.#budgetBytes) return false
    this.#budgetBytes -= bytes
    return true
  }

  #drop(bytes: number, reason: string): void {
    this.#hasDropped = true
    this.#dropped = { ...this.#dropped, bytes: this.#dropped.bytes + bytes, reason }
    this.#startDraining()
  }

  #append(stream: LogStream, lines: readonly Uint8Array[]): void {
    if (lines.length === 0) return
    const head = Buffer.from(formatLogHead(Date.now(), stream))
    const bytes = Buffer.concat(lines.flatMap((line) => [head, line, NEWLINE]))
    if (this.#queuedBytes + bytes.length > QUEUE_BYTES_MAX) {
      this.#drop(bytes.length, 'the disk is too slow')
      return
    }
    this.#queue.push(bytes)
    this.#queuedBytes += bytes.length
    this.#startDraining()
  }

  #startDraining(): void {
    this.#writing ??= this.#drain().finally(() => {
      this.#writing = undefined
    })
  }

  async #drain(): Promise<void> {
    while (this.#queue.length > 0 || this.#dropped.bytes > 0) {
      // Wait, so that one notice covers many dropped chunks.
      if (this.#queue.length === 0) await sleep(DROP_NOTICE_INTERVAL_MS)
      const { droppedBytes, notice } = this.#takeDropNotice()
      const bytes = Buffer.concat([...this.#queue, ...notice])
      this.#queue = []
      this.#queuedBytes = 0
      try {
        this.#file = await openForWrite(this.#directory, this.#file)
        await append(this.#file, bytes)
      } catch (error) {
        await this.#closeFile()
        this.#hasDropped = true
        if (this.#isClosing) return
        this.#drop(droppedBytes + bytes.length, describe(error))
        await sleep(DROP_NOTICE_INTERVAL_MS)
      }
    }
  }

  /**
   * Returns a notice about dropped output, and resets the counter. Returns no notice if the
   * previous one was too recent.
   */
  #takeDropNotice(): { readonly droppedBytes: number; readonly notice: readonly Uint8Array[] } {
    const { bytes, reason, reportedMs } = this.#dropped
    const nowMs = performance.now()
    const isTooSoon = nowMs - reportedMs < DROP_NOTICE_INTERVAL_MS
    if (bytes === 0 || isTooSoon) return { droppedBytes: 0, notice: [] }
    this.#dropped = { bytes: 0, reason, reportedMs: nowMs }
    const text = `${Math.ceil(bytes / 1_000)} KB of output were dropped: ${reason}`
    return {
      droppedBytes: bytes,
      notice: [Buffer.from(`${formatLogHead(Date.now(), 'aether')}${text}\n`)],
    }
  }
}

/** Returns the numbers of the log files in `directory`, ascending. A missing directory has none. */
export async function logNumbers(directory: string): Promise<readonly number[]> {
  const names = await readdir(directory).catch((error: NodeJS.ErrnoException): string[] => {
    if (error.code === 'ENOENT' || error.code === 'ENOTDIR') return []
    throw error
  })
  const numbers = names.flatMap((name) => /^(\d+)\.log$/.exec(name)?.[1] ?? [])
  return numbers.map(Number).sort((a, b) => a - b)
}

export function logPath(directory: string, number: number): string {
  return join(directory, `${number}.log`)
}

type LogFile = { readonly number: number; readonly handle: FileHandle; sizeBytes: number }

/** Returns the file for the next write, and rotates the log if `last` is full. */
async function openForWrite(directory: string, last: LogFile | undefined): Promise<LogFile> {
  if (last === undefined) {
    makeDirectory(directory)
    return openFile(directory, (await logNumbers(directory)).at(-1) ?? 1)
  }
  return last.sizeBytes < LOG_FILE_BYTES ? last : rotate(directory, last)
}

async function openFile(directory: string, number: number): Promise<LogFile> {
  const handle = await open(logPath(directory, number), 'a', 0o600)
  return { number, handle, sizeBytes: (await handle.stat()).size }
}

async function rotate(directory: string, last: LogFile): Promise<LogFile> {
  const next = await openFile(directory, last.number + 1)
  await last.handle.close().catch(ignore)
  // If the files cannot be listed, the next rotation deletes them.
  const numbers = await logNumbers(directory).catch(() => [])
  for (const number of numbers) {
    if (number <= next.number - LOG_FILES) await rm(logPath(directory, number), { force: true })
  }
  return next
}

/** Appends `bytes`. A failed write is truncated, so that no partial line remains. */
async function append(file: LogFile, bytes: Uint8Array): Promise<void> {
  try {
    await file.handle.appendFile(bytes)
    file.sizeBytes += bytes.length
  } catch (error) {
    await file.handle.truncate(file.sizeBytes).catch(ignore)
    throw error
  }
}

function describe(error: unknown): string {
  const { code, message } = error as NodeJS.ErrnoException
  return code === 'ENOSPC' ? 'the disk is full' : message
}

function ignore(): void {}

const NEWLINE = Buffer.from('\n')

/**
 * Log retention of 20 MB per instance: a few days for a service that logs every request, yet
 * affordable for a hundred instances.
 */
const LOG_FILES = 5
const LOG_FILE_BYTES = 4 * 1_024 * 1_024

/**
 * Burst limit, which is the size of the whole log. The start of a larger burst would be deleted by
 * log rotation anyway.
 */
const BURST_BYTES = LOG_FILES * LOG_FILE_BYTES

/**
 * Sustained rate limit per second, enough for thousands of lines. A higher rate would take disk
 * bandwidth from the repository.
 */
const BYTES_PER_SECOND = 1_000_000

/** Limit on buffered output. It bridges short disk stalls, such as a sync. */
const QUEUE_BYTES_MAX = 4 * 1_024 * 1_024

/** Minimum interval between notices about dropped output, and the delay after a failed write. */
const DROP_NOTICE_INTERVAL_MS = 1_000
