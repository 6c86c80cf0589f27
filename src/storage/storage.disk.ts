import type { MonotonicClock } from '../base/clock.ts'
import { closeInOrder } from '../base/closing.ts'
import { AetherError } from '../base/fault.ts'
import { errorMessage } from '../base/text.ts'
import { openChunkFiles } from './chunk-files.disk.ts'
import type { ChunkStore } from './chunk-store.ts'
import type { Engine } from './engine.ts'
import { FailStop } from './fail-stop.ts'
import { type Disk, isNoSpace, parentDirectory } from './file-system.ts'
import { SpaceGuard } from './free-space.ts'
import { openHighWater } from './high-water.disk.ts'
import type { HighWater } from './high-water.ts'
import { openLevelEngine } from './level-engine.ts'
import type { LevelStore } from './level-store.ts'

/**
 * All durable storage of one node. `failed` resolves when the disk has failed, and the node must
 * then stop.
 */
export type Storage = {
  readonly engine: Engine
  readonly highWater: HighWater
  readonly chunks: ChunkStore
  readonly failed: Promise<AetherError>
  /** The free space guard and the failure state, which all writers to the directory share. */
  readonly space: SpaceGuard
  readonly failStop: FailStop
  /** Waits for operations in progress, then unlocks the directory. */
  close(): Promise<void>
}

/**
 * Options of `openStorage`. `directory` is created if it is missing, but its parent must exist. A
 * node passes `localDisk` and `openLevelStore`.
 */
export type StorageOptions = {
  readonly disk: Disk
  readonly directory: string
  readonly openStore: (directory: string) => Promise<LevelStore>
  /** Clock that lets an idle engine reclaim the space of deleted values. */
  readonly clock?: MonotonicClock
}

/**
 * Opens a data directory. If another process uses it, rejects with `data-directory-in-use` before
 * changing any stored data.
 */
export async function openStorage(options: StorageOptions): Promise<Storage> {
  const { disk, directory, openStore } = options
  const failStop = new FailStop()
  const space = new SpaceGuard(disk, directory)
  const engineDirectory = `${directory}/engine`
  const valueDirectory = `${directory}/values`
  const chunkDirectory = `${directory}/chunks`
  await makeDirectories(disk, directory, [engineDirectory, valueDirectory, chunkDirectory])
  const engine = await openLevelEngine({
    disk,
    directory: engineDirectory,
    valueDirectory,
    space,
    failStop,
    openStore,
    clock: options.clock,
  })
  try {
    const highWater = await openHighWater({ disk, path: `${directory}/high-water`, failStop })
    const chunks = await openChunkFiles({ disk, directory: chunkDirectory, space, failStop })
    const close = () => closeInOrder([() => chunks.close(), () => engine.close()])
    const { failed } = failStop
    return { engine, highWater, chunks, failed, space, failStop, close }
  } catch (error) {
    await engine.close()
    throw toOpenError(directory, error)
  }
}

async function makeDirectories(
  disk: Disk,
  directory: string,
  children: readonly string[],
): Promise<void> {
  try {
    await disk.makeDirectory(directory)
    await disk.syncDirectory(parentDirectory(directory))
    for (const child of children) await disk.makeDirectory(child)
    await disk.syncDirectory(directory)
  } catch (error) {
    throw toOpenError(directory, error)
  }
}

function toOpenError(directory: string, error: unknown): AetherError {
  if (error instanceof AetherError) return error
  const message = `cannot open ${directory}: ${errorMessage(error)}`
  if (isNoSpace(error)) {
    return new AetherError(
      'no-space',
      message,
      'free up space on the disk of the data directory',
      error,
    )
  }
  const advice =
    'choose a data directory that this user can write to and whose parent directory exists'
  return new AetherError('disk-failed', message, advice, error)
}
