import { type FileHandle, open, readdir, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { makeDirectory } from '../../../base/directory.disk.ts'
import { LineSplitter } from './line-splitter.ts'
import { formatLogHead, type LogStream } from './log-line.ts'

/**
 * The output of one instance in files that are numbered upwards, each line with its time and
 * stream. It never blocks, throws or grows: output that comes too fast or cannot be written is
 * dropped, and the log says how much.
 */
export class LogWriter {
  readonly #directory: string
  readonly #splitters = { stdout: new LineSplitter(), stderr: new LineSplitter() }
  #queue: Uint8Array[] = []
  #queuedBytes = 0
  #writing: Promise<void> | undefined
  #file: LogFile | undefined
  #isClosing = false
  /** Since the last line that says so, which was written at `reportedMs`. */
  #dropped = { bytes: 0, reason: '', reportedMs: Number.NEGATIVE_INFINITY }
  /** What may still come at once, and since when. */
  #budgetBytes = BURST_BYTES
  #budgetMs = performance.now()

  constructor(directory: string) {
    this.#directory = directory
  }

  write(stream: 'stdout' | 'stderr', chunk: Uint8Array): void {
    if (!this.#afford(chunk.length)) {
      // Or two halves of different lines would become one.
      this.#append(stream, this.#splitters[stream].flush())
      this.#drop(chunk.length, `more than ${RATE_BYTES / 1_000_000} MB a second`)
      return
    }
    this.#append(stream, this.#splitters[stream].push(chunk))
  }

  /** Adds a line of the runner about the instance. */
  note(text: string): void {
    this.#append('aether', [Buffer.from(text)])
  }

  /** Call it when the program has ended: an unfinished line is written too. */
  flush(): void {
    for (const stream of ['stdout', 'stderr'] as const) {
      this.#append(stream, this.#splitters[stream].flush())
    }
  }

  /** Resolves when all that can be written is. */
  async close(): Promise<void> {
    this.flush()
    this.#isClosing = true
    await this.#writing
    await this.#release()
  }

  /** The next write opens it again: after a failure it may be another one. */
  async #release(): Promise<void> {
    await this.#file?.handle.close().catch(ignore)
    this.#file = undefined
  }

  #afford(bytes: number): boolean {
    const nowMs = performance.now()
    const earned = ((nowMs - this.#budgetMs) / 1_000) * RATE_BYTES
    this.#budgetBytes = Math.min(this.#budgetBytes + earned, BURST_BYTES)
    this.#budgetMs = nowMs
    if (bytes > this.#budgetBytes) return false
    this.#budgetBytes -= bytes
    return true
  }

  #drop(bytes: number, reason: string): void {
    this.#dropped = { ...this.#dropped, bytes: this.#dropped.bytes + bytes, reason }
    this.#wake()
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
    this.#wake()
  }

  #wake(): void {
    this.#writing ??= this.#drain().finally(() => {
      this.#writing = undefined
    })
  }

  async #drain(): Promise<void> {
    while (this.#queue.length > 0 || this.#dropped.bytes > 0) {
      // What is dropped is reported in sums, not chunk by chunk.
      if (this.#queue.length === 0) await sleep(DROPPED_MS)
      const { dropped, notice } = this.#confess()
      const bytes = Buffer.concat([...this.#queue, ...notice])
      this.#queue = []
      this.#queuedBytes = 0
      try {
        this.#file = await fileFor(this.#directory, this.#file)
        await append(this.#file, bytes)
      } catch (error) {
        await this.#release()
        if (this.#isClosing) return
        this.#drop(dropped + bytes.length, describe(error))
        await sleep(DROPPED_MS)
      }
    }
  }

  /**
   * Takes what was dropped off the account, with the line that says so; nothing so soon after the
   * last one.
   */
  #confess(): { readonly dropped: number; readonly notice: readonly Uint8Array[] } {
    const { bytes, reason, reportedMs } = this.#dropped
    const nowMs = performance.now()
    if (bytes === 0 || nowMs - reportedMs < DROPPED_MS) return { dropped: 0, notice: [] }
    this.#dropped = { bytes: 0, reason, reportedMs: nowMs }
    const text = `${Math.ceil(bytes / 1_000)} KB of output were dropped: ${reason}`
    return {
      dropped: bytes,
      notice: [Buffer.from(`${formatLogHead(Date.now(), 'aether')}${text}\n`)],
    }
  }
}

/** The numbers of the files in `directory`, ascending; none if it is not there. */
export async function logNumbers(directory: string): Promise<readonly number[]> {
  const names = await readdir(directory).catch((): string[] => [])
  const numbers = names.flatMap((name) => /^(\d+)\.log$/.exec(name)?.[1] ?? [])
  return numbers.map(Number).sort((a, b) => a - b)
}

export function logPath(directory: string, number: number): string {
  return join(directory, `${number}.log`)
}

type LogFile = { readonly number: number; readonly handle: FileHandle; sizeBytes: number }

/** The file that takes the next lines, when the last ones went to `last`. */
async function fileFor(directory: string, last: LogFile | undefined): Promise<LogFile> {
  if (last === undefined) {
    makeDirectory(directory)
    return openFile(directory, (await logNumbers(directory)).at(-1) ?? 1)
  }
  return last.sizeBytes < LOG_FILE_BYTES ? last : successor(directory, last)
}

async function openFile(directory: string, number: number): Promise<LogFile> {
  const handle = await open(logPath(directory, number), 'a', 0o600)
  return { number, handle, sizeBytes: (await handle.stat()).size }
}

async function successor(directory: string, last: LogFile): Promise<LogFile> {
  const next = await openFile(directory, last.number + 1)
  await last.handle.close().catch(ignore)
  for (const number of await logNumbers(directory)) {
    if (number <= next.number - LOG_FILES) await rm(logPath(directory, number), { force: true })
  }
  return next
}

/** All of `bytes` or nothing. */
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
 * 20 MB an instance: some days of a service that logs each request, and bounded for a hundred of
 * them.
 */
const LOG_FILES = 5
const LOG_FILE_BYTES = 4 * 1_024 * 1_024

/** More at once would push itself out of the files. */
const BURST_BYTES = LOG_FILES * LOG_FILE_BYTES

/** Thousands of lines; a program that writes more for long takes the disk from the repository. */
const RATE_BYTES = 1_000_000

/** Some chunks of 64 KB, for a disk that syncs for a moment. */
const QUEUE_BYTES_MAX = 4 * 1_024 * 1_024

/** Between two lines about what was dropped, and from a write that failed to the next. */
const DROPPED_MS = 1_000
