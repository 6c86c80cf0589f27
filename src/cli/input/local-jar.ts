import { open } from 'node:fs/promises'
import { basename } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import type { Inventory } from '../../api-types/contents.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { type Failure, fileFailure, refused } from '../../client/failure.ts'
import { UNPACKERS } from '../../maven/advisories/archive/unpackers.driver.ts'
import { takeInventory } from '../../maven/index.ts'

/** Lists the libraries in a local archive. The file is never uploaded. */
export async function readLocalJar(path: string): Promise<Result<Inventory, Failure>> {
  try {
    await using file = await open(path)
    const parts = { ...UNPACKERS, pause: () => setImmediate() }
    const inventory = await takeInventory(parts, basename(path), {
      sizeBytes: (await file.stat()).size,
      pieces: file.createReadStream({ highWaterMark: PIECE_BYTES, autoClose: false }),
    })
    if (inventory.archives.length > 0 || inventory.isAborted) return ok(inventory)
    return err(refused(`${path} is not a jar, war, ear, zip, tar or tar.gz`))
  } catch (cause) {
    return err(fileFailure(path, cause))
  }
}

const PIECE_BYTES = 256 * 1_024
