/** The admin methods behind `aether diff`, and the console's comparison and source viewer. */
import {
  type Comparison,
  compareJar,
  compareJars,
  compareReleases,
} from '../../api-types/compare.ts'
import { findClass, findOwnClasses, getArchiveEntry, listSources } from '../../api-types/sources.ts'
import { err } from '../../base/result.ts'
import { Semaphore } from '../../base/semaphore.ts'
import { type AdminCall, type AdminMethod, defineAdminMethod } from '../../slice/index.ts'
import { refusal } from '../model/refusal.ts'
import { concurrentComparisons } from '../store/heap-budget.ts'
import { orRefusal, ReadFailure } from '../store/read-failure.ts'
import { chooseLocalSides, chooseStoredSides, isFirstRelease } from './choose-sides.ts'
import type { Pause } from './classes/steps.ts'
import { compareSides } from './comparison.ts'
import { receiveLocalJars } from './local-side.ts'
import { findClassHolders } from './sources/class-holders.ts'
import { selectOwnClasses } from './sources/own-classes.ts'
import { listSourceFiles, readArchiveEntry } from './sources/source-files.ts'
import { type CompareParts, fail, VisibleFiles } from './visible-files.ts'

/** A read holds one jar's directory and one entry, and may wait for an upstream. */
const CONCURRENT_READS_MAX = 8

/** A page requests up to 20 files at once, so a few users fit in the queue. */
const WAITING_MAX = 64

/** Time limit of a request's wait, and of its work. Whatever remains is reported as not checked. */
const DURATION_MINUTES_MAX = 5

/** Estimated garbage between two pauses. Unreported, it grows the young generation by 40 MB. */
const STEP_GARBAGE_BYTES = 128 * 1_024

const BUSY = refusal('unavailable', 'Too many jars are being read or compared. Try again.')

/** Defines the methods. `parts` is called for each request, because the service may restart. */
export function compareMethods(parts: () => CompareParts): AdminMethod[] {
  const comparisons = new Semaphore(1, WAITING_MAX)
  const reads = new Semaphore(CONCURRENT_READS_MAX, WAITING_MAX)

  /** Runs `work` when it is its turn. Its pauses yield to builds, and end a cancelled request. */
  async function run<T>(
    queue: Semaphore,
    { signal, progress }: AdminCall,
    work: (pause: Pause, parts: CompareParts) => Promise<T>,
  ) {
    const current = parts()
    const durationMs = DURATION_MINUTES_MAX * 60_000
    let deadlineMs = current.store.nowMs() + durationMs
    const pause = async () => {
      if (signal.aborted) fail('unavailable', 'The node is stopping. Try again.')
      if (current.store.nowMs() > deadlineMs) {
        const hint = queue === comparisons ? ' Check fewer dependents, with --only.' : ''
        fail('unavailable', `The time limit of ${DURATION_MINUTES_MAX} minutes was reached.${hint}`)
      }
      current.noteGarbage(STEP_GARBAGE_BYTES)
      await current.pace.pause()
    }
    const begin = async () => {
      if (current.store.nowMs() > deadlineMs) throw new ReadFailure(BUSY)
      deadlineMs = current.store.nowMs() + durationMs
      await pause()
      return work(pause, current)
    }
    comparisons.resize(concurrentComparisons())
    if (queue.isFull) progress({ message: 'waiting for other requests to finish' })
    const result = await queue.run(() => orRefusal(begin()))
    return result ?? err(BUSY)
  }

  return [
    defineAdminMethod(compareReleases, (request, call) =>
      run(comparisons, call, async (pause, current) => {
        const files = new VisibleFiles(current, call.principal, request.repository)
        const sides = await chooseStoredSides(files, request, pause)
        return compareSides(sides, { files, pause, request, progress: call.progress })
      }),
    ),
    defineAdminMethod(compareJar, (_, call) =>
      run(comparisons, call, async (pause, current) => {
        const release = await receiveLocalJars(call.body?.(), pause)
        const [jar] = release
        const { request } = jar
        const files = new VisibleFiles(current, call.principal, request.repository)
        const sides = await chooseLocalSides(files, jar, release, pause)
        return compareSides(sides, { files, pause, request, progress: call.progress })
      }),
    ),
    defineAdminMethod(compareJars, (_, call) =>
      run(comparisons, call, (pause, current) => compareRelease(current, call, pause)),
    ),
    defineAdminMethod(listSources, ({ artifact, version, repository, className }, call) =>
      run(reads, call, async (_, current) => {
        const files = new VisibleFiles(current, call.principal, repository)
        return listSourceFiles(files, await files.choose(artifact, version), className)
      }),
    ),
    defineAdminMethod(getArchiveEntry, ({ entry, ...location }, call) =>
      run(reads, call, (_, current) =>
        readArchiveEntry(new VisibleFiles(current, call.principal), location, entry),
      ),
    ),
    defineAdminMethod(findClass, (wanted, call) =>
      run(reads, call, async (pause, current) => {
        const files = new VisibleFiles(current, call.principal)
        return { libraries: await findClassHolders(files, wanted, pause) }
      }),
    ),
    defineAdminMethod(findOwnClasses, ({ classNames }, call) =>
      run(reads, call, async (pause, current) => {
        const files = new VisibleFiles(current, call.principal)
        return { classNames: await selectOwnClasses(files, classNames, pause) }
      }),
    ),
  ]
}

async function compareRelease(parts: CompareParts, call: AdminCall, pause: Pause) {
  const release = await receiveLocalJars(call.body?.(), pause)
  const comparisons: Comparison[] = []
  const first: string[] = []
  for (const jar of release) {
    const { request } = jar
    const files = new VisibleFiles(parts, call.principal, request.repository)
    if (jar.allowFirst && (await isFirstRelease(files.everywhere(), jar))) {
      first.push(request.artifact)
      continue
    }
    const progress: AdminCall['progress'] = (event) =>
      call.progress({ ...event, message: `${request.artifact}: ${event.message}` })
    const sides = await chooseLocalSides(files, jar, release, pause)
    comparisons.push(await compareSides(sides, { files, pause, request, progress }))
  }
  return { comparisons, first }
}
