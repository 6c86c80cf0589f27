import { closeSync, mkdtempSync, openSync, readSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

const BLOCK_BYTES = 64 * 1_024

/** A list that may be too large for memory, stored as JSON lines in a temporary file. */
export class Spool<Value> {
  #file: { readonly directory: string; readonly descriptor: number } | undefined

  /** Appends a value. Throws if the file cannot be written. */
  add(value: Value): void {
    this.#file ??= createTemporaryFile()
    writeFileSync(this.#file.descriptor, `${JSON.stringify(value)}\n`)
  }

  /** Yields the values in insertion order. */
  async *values(): AsyncGenerator<Value> {
    if (this.#file === undefined) return
    const { descriptor } = this.#file
    const block = Buffer.alloc(BLOCK_BYTES)
    const decoder = new TextDecoder()
    let rest = ''
    for (let offset = 0; ; offset += BLOCK_BYTES) {
      const length = readSync(descriptor, block, 0, BLOCK_BYTES, offset)
      if (length === 0) return
      const text = rest + decoder.decode(block.subarray(0, length), { stream: true })
      const lines = text.split('\n')
      rest = lines.pop() ?? ''
      for (const line of lines) yield JSON.parse(line) as Value
    }
  }

  close(): void {
    if (this.#file === undefined) return
    closeSync(this.#file.descriptor)
    rmSync(this.#file.directory, { recursive: true, force: true })
    this.#file = undefined
  }
}

function createTemporaryFile() {
  const directory = mkdtempSync(join(tmpdir(), 'aether-import-'))
  const descriptor = openSync(join(directory, 'list'), 'w+')
  // An unlinked file exists until it is closed, so an interrupted import leaves nothing behind.
  if (process.platform !== 'win32') rmSync(directory, { recursive: true })
  return { directory, descriptor }
}
