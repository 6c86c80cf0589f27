/** The files of `npm run bench -- data`, and the commands that it times. */
import { execFileSync } from 'node:child_process'
import { createCipheriv, randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { mkdirSync, rmSync, writeFileSync } from 'node:fs'
import { dirname, join } from 'node:path'
import { text } from 'node:stream/consumers'
import { concurrently } from '../../../src/base/concurrently.ts'
import { PinnedProcess } from './process.ts'
import { type Server, store } from './server.ts'

/** The jars of ten versions in turn. Each has a POM beside it, which lies in the map. */
const JAR_BYTES = [12e3, 30e3, 60e3, 120e3, 250e3, 500e3, 1e6, 2e6, 6e6, 20e6]
const POM_BYTES = 4_000

/** Deploys random files, writes the same below `directory`, and returns their paths. */
export async function fill(node: Server, directory: string, sizeBytes: number): Promise<string[]> {
  const sizes = new Map<string, number>()
  for (let at = 0, totalBytes = 0; totalBytes < sizeBytes; at++) {
    const [artifact, version] = [`lib${Math.floor(at / 10)}`, at % 10]
    const stem = `/repository/releases/com/acme/${artifact}/${version}/${artifact}-${version}`
    sizes.set(`${stem}.jar`, JAR_BYTES[version]!).set(`${stem}.pom`, POM_BYTES)
    totalBytes += JAR_BYTES[version]! + POM_BYTES
  }
  await concurrently(sizes, 4, async ([path, size]) => {
    const random = createCipheriv('aes-128-ctr', randomBytes(16), randomBytes(16))
    const bytes = random.update(Buffer.alloc(size))
    await store(node, path, bytes)
    mkdirSync(dirname(join(directory, path)), { recursive: true })
    writeFileSync(join(directory, path), bytes)
  })
  return [...sizes.keys()]
}

/** Runs a command to its end, after everything before it has reached the disk. */
export async function run(command: readonly string[]) {
  execFileSync('sync')
  const startMs = performance.now()
  const program = new PinnedProcess(command, { stderr: 'pipe' })
  const errors = text(program.child.stderr!)
  let peakBytes = 0
  const sampler = setInterval(() => {
    try {
      peakBytes = Math.max(peakBytes, program.residentPeakBytes() || 0)
    } catch {
      // It has just ended.
    }
  }, 20)
  const [code] = await once(program.child, 'exit')
  clearInterval(sampler)
  if (code !== 0) throw new Error(`${command.join(' ')} has failed: ${await errors}`)
  return { seconds: (performance.now() - startMs) / 1_000, peakBytes }
}

/** Times a copy with `rsync`, synced as our data is, and removes it again. */
export async function timeRsync(from: string, to: string) {
  const measured = await run(['sh', '-c', 'rsync -a "$0/" "$1" && sync -f "$1"', from, to])
  rmSync(to, { recursive: true })
  return measured
}
