/** Archives in all the shapes that writers give them, the same bytes in every run. */
import { crc32, deflateRawSync } from 'node:zlib'
import { Header, Pax } from 'tar/core/raw'
import { takeInventory } from '../../../../src/maven/advisories/archive/inventory.ts'
import { UNPACKERS } from '../../../../src/maven/advisories/archive/unpackers.driver.ts'

type Files = Record<string, Buffer | string>

export function inventoryOf(bytes: Buffer, name = 'app.jar', pieceBytes = 65_536) {
  async function* pieces() {
    for (let at = 0; at < bytes.length; at += pieceBytes) yield bytes.subarray(at, at + pieceBytes)
  }
  const parts = { ...UNPACKERS, pause: async () => {} }
  return takeInventory(parts, name, { sizeBytes: bytes.length, pieces: pieces() })
}

const u16 = (...values) => Buffer.from(Uint16Array.from(values).buffer)
const u32 = (...values) => Buffer.from(Uint32Array.from(values).buffer)

/** `descriptor` puts the sizes behind the data, as Java does: `signed`, or `unsigned`. */
export function packZip(files: Files, { isStored = false, descriptor = 'none' } = {}): Buffer {
  const [entries, records] = [[], []]
  let offset = 0
  for (const [path, content] of Object.entries(files)) {
    const [name, bytes] = [Buffer.from(path), Buffer.from(content)]
    const data = isStored ? bytes : deflateRawSync(bytes, { level: 1 })
    const sizes = u32(crc32(bytes), data.length, bytes.length)
    const fields = u16(20, descriptor === 'none' ? 0 : 8, isStored ? 0 : 8, 0, 33)
    const before = descriptor === 'none' ? sizes : u32(0, 0, 0)
    const behind = { none: [], signed: [u32(0x08074b50), sizes], unsigned: [sizes] }[descriptor]
    const header = [u32(0x04034b50), fields, before, u16(name.length, 0), name]
    entries.push(Buffer.concat([...header, data, ...behind]))
    const place = [u16(name.length, 0, 0, 0, 0), u32(0, offset), name]
    records.push(Buffer.concat([u32(0x02014b50), u16(20), fields, sizes, ...place]))
    offset += entries.at(-1).length
  }
  const directory = Buffer.concat(records)
  const counts = u16(0, 0, records.length, records.length)
  const end = [u32(0x06054b50), counts, u32(directory.length, offset), u16(0)]
  return Buffer.concat([...entries, directory, ...end])
}

export function packTar(files: Files): Buffer {
  const blocks = Object.entries(files).flatMap(([path, content]) => {
    const bytes = Buffer.from(content)
    const fields = { path, size: bytes.length, mode: 0o644, uid: 0, gid: 0, mtime: new Date(1_000) }
    const header = new Header({ ...fields, type: 'File' })
    const extended = header.encode() ? [new Pax(fields).encode()] : []
    return [...extended, header.block, bytes, Buffer.alloc(-bytes.length & 511)]
  })
  return Buffer.concat([...blocks, Buffer.alloc(1_024)])
}

/** The start of a class file: a long, the name, the class, and the reference to it. */
export function classOf(name: string): Buffer {
  const start = Buffer.from(`cafebabe00000034000505${'00'.repeat(8)}0100`, 'hex')
  return Buffer.concat([
    start,
    Buffer.of(name.length),
    Buffer.from(name),
    Buffer.from('07000300210004', 'hex'),
  ])
}
