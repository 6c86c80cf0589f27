/**
 * How many files of 1 MB a disk takes in a second when each is synced: the ceiling of every server that answers only then.
 * Nothing is received or hashed, and the files are written as chunks are. Arguments: an empty directory, and for how many seconds.
 * Prints the rate.
 */
import { localDisk } from '../../../src/storage/disk.ts'
import { pageMemory } from '../../../src/storage/file-system.ts'

/** As many as the bench has clients. */
const WRITERS = 16
const FILE_BYTES = 1_024 * 1_024

const [directory = '.', seconds = '3'] = process.argv.slice(2)
const endMs = performance.now() + Number(seconds) * 1_000
let count = 0

async function write(writer: number): Promise<void> {
  const bytes = pageMemory(FILE_BYTES).fill(writer)
  for (let each = 0; performance.now() < endMs; each++) {
    const file = await localDisk.open(`${directory}/${writer}-${each}`, 'create-uncached')
    await file.write(bytes, 0)
    await file.datasync()
    await file.close()
    count++
  }
}

await Promise.all(Array.from({ length: WRITERS }, (_, writer) => write(writer)))
console.log(count / Number(seconds))
