/** Fills the node of `npm run bench -- scale` with `aether import`, a part at a time. */
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statfsSync,
  writeFileSync,
} from 'node:fs'
import { dirname, join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Command, runCommand } from './command.ts'
import { FILES_PER_VERSION } from './console-data.ts'
import { type ScaleVersion, scaleFiles, scaleVersions } from './scale-data.ts'
import { withPeak } from './scale-memory.ts'
import { fetchBytes, type Server, timed } from './server.ts'

/** Only one part lies in the directory at a time, where it takes 0.5 GB and 130,000 inodes. */
const PART_FILES = 100_000

/** The totals of all parts so far. They are kept beside the data, so that a fill can go on. */
export type Fill = {
  readonly files: number
  /** Files that `copyTeams` has added. No other figure includes them. */
  readonly copiedFiles?: number
  readonly importSeconds: number
  readonly commandCpuSeconds: number
  readonly nodeCpuSeconds: number
  /** After each import, until both indexes are complete. */
  readonly indexSeconds: number
  readonly indexCpuSeconds: number
  readonly commandPeakMB: number
  readonly nodePeakMB: number
}

export type FillOptions = {
  /** That of the node. */
  readonly directory: string
  /** Where each part is written. */
  readonly source: string
  readonly files: number
  /** Those of the largest artifact. */
  readonly versions: number
  readonly nodeFlags: Command['nodeFlags']
}

/** Writing and deleting the parts on a disk takes longer than importing them. */
const MEMORY_DIRECTORY = '/dev/shm'
const MEMORY_BYTES_MIN = 2e9

/** A new directory for the parts: in memory if there is room, or else in `scratch`. */
export function makePartsDirectory(scratch: string): string {
  const { bavail = 0, bsize = 0 } = existsSync(MEMORY_DIRECTORY) ? statfsSync(MEMORY_DIRECTORY) : {}
  const parent = bavail * bsize >= MEMORY_BYTES_MIN ? MEMORY_DIRECTORY : scratch
  return mkdtempSync(join(parent, 'aether-bench-'))
}

export function readFill(directory: string): Fill {
  const path = join(directory, 'fill.json')
  return existsSync(path) ? JSON.parse(readFileSync(path, 'utf8')) : NOTHING
}

export function writeFill(directory: string, fill: Fill): void {
  writeFileSync(join(directory, 'fill.json'), JSON.stringify(fill))
}

export function storedFiles({ files, copiedFiles = 0 }: Fill): number {
  return files + copiedFiles
}

const NOTHING: Fill = {
  files: 0,
  importSeconds: 0,
  commandCpuSeconds: 0,
  nodeCpuSeconds: 0,
  indexSeconds: 0,
  indexCpuSeconds: 0,
  commandPeakMB: 0,
  nodePeakMB: 0,
}

export async function fill(node: Server, options: FillOptions): Promise<void> {
  const { directory, source, files, nodeFlags } = options
  let done = readFill(directory)
  const versions = scaleVersions(files, options.versions).drop(
    storedFiles(done) / FILES_PER_VERSION,
  )
  for (;;) {
    rmSync(source, { recursive: true, force: true })
    const count = writeVersions(source, versions)
    if (count === 0) return
    const { result, peak } = await withPeak(node.process.pid, async () => {
      const copy = await runCommand({ node, nodeFlags }, 'import', source)
      const expected = ` ${count.toLocaleString('en-US')} files`
      if (!copy.output.includes(expected)) throw new Error(`import: ${copy.output}`)
      return { copy, index: await timed(node, () => untilIndexed(node)) }
    })
    const { copy, index } = result
    done = {
      ...done,
      files: done.files + count,
      importSeconds: done.importSeconds + copy.seconds,
      commandCpuSeconds: done.commandCpuSeconds + copy.commandCpuSeconds,
      nodeCpuSeconds: done.nodeCpuSeconds + copy.cpuSeconds,
      indexSeconds: done.indexSeconds + index.seconds,
      indexCpuSeconds: done.indexCpuSeconds + index.cpuSeconds,
      commandPeakMB: Math.max(done.commandPeakMB, copy.commandMB),
      nodePeakMB: Math.max(done.nodePeakMB, peak.ownMB),
    }
    writeFill(directory, done)
    const cpu = [copy.commandCpuSeconds, copy.cpuSeconds, index.cpuSeconds]
    const [command, copying, indexing] = cpu.map((seconds) => Math.round((1e6 * seconds) / count))
    console.log(
      `${done.files} of ${files} files: ${Math.round(count / copy.seconds)} files/s; ` +
        `CPU µs/file: command ${command}, node ${copying}, indexes ${indexing}`,
    )
  }
}

/** Writes the next part, and returns the number of its files. */
function writeVersions(root: string, versions: Iterator<ScaleVersion>): number {
  let count = 0
  for (; count < PART_FILES; count += FILES_PER_VERSION) {
    const next = versions.next()
    if (next.done) break
    const files = scaleFiles(next.value)
    mkdirSync(dirname(join(root, files[0][0])), { recursive: true })
    for (const [path, bytes] of files) writeFileSync(join(root, path), bytes)
  }
  return count
}

/** Polls until the indexes of search and contents are complete. */
export async function untilIndexed(node: Server): Promise<void> {
  for (let pauseMs = POLL_MS; ;) {
    await sleep(pauseMs)
    const startMs = performance.now()
    const answer = await fetchBytes(node, '/api/v1/affected?target=no:library')
    const { coverage, isIndexing } = JSON.parse(answer.toString())
    if (!isIndexing && coverage.notIndexed === 0) return
    pauseMs = Math.max(POLL_MS, PAUSE_FACTOR * (performance.now() - startMs))
  }
}

/** Indexing begins a second after the last deploy. */
const POLL_MS = 2_000
/** The question reads every artifact's summary, and is to take little of the node's time. */
const PAUSE_FACTOR = 8
