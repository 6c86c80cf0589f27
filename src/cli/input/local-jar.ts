import { open } from 'node:fs/promises'
import { basename } from 'node:path'
import type { Inventory } from '../../api-types/contents.ts'
import { err, ok, type Result } from '../../base/result.ts'
import { inflate } from '../../maven/advisories/contents/inflate.driver.ts'
import { takeInventory } from '../../maven/index.ts'
import { type Failure, fileFailure, refused } from '../output/failure.ts'

/** Reads what a jar, war or ear says of its libraries. The file itself never leaves this machine. */
export async function readLocalJar(path: string): Promise<Result<Inventory, Failure>> {
  try {
    await using file = await open(path)
    const inventory = await takeInventory({ inflate, pause: async () => {} }, basename(path), {
      sizeBytes: (await file.stat()).size,
      async *read({ start, end }) {
        for (let at = start; at < end; ) {
          const length = Math.min(PIECE_BYTES, end - at)
          const { buffer, bytesRead } = await file.read(new Uint8Array(length), 0, length, at)
          if (bytesRead === 0) return
          yield buffer.subarray(0, bytesRead)
          at += bytesRead
        }
      },
    })
    const isNoJar = inventory.gaps[0] === `${inventory.name} is no zip file`
    return isNoJar ? err(refused(`${path} is no jar, war, ear or zip`)) : ok(inventory)
  } catch (cause) {
    return err(fileFailure(path, cause))
  }
}

const PIECE_BYTES = 256 * 1_024
