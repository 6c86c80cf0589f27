import { expect, test } from 'vitest'
import { decodeContents, encodeContents } from '../../src/backup/contents.ts'

const CONTENTS = {
  format: 1,
  aetherVersion: '0.4.0',
  origin: 'o',
  keyId: 'k',
  sizeBytes: 0,
  sections: { records: [], directories: [], blobs: [] },
  unreadableBlobs: [],
  control: '',
}

test('ids sort in the order of the backups, whatever the clocks have said', () => {
  const ids: string[] = []
  for (const day of ['2026-12-01', '2001-01-01', '2026-12-02', '2036-01-01', '2026-12-03']) {
    const createdMs = Date.parse(day)
    const { id, text } = encodeContents({ ...CONTENTS, createdMs }, ids.at(-1))
    expect(decodeContents(id, text).value.createdMs).toBe(createdMs)
    ids.push(id)
  }
  expect(ids.toSorted()).toEqual(ids)
  expect(ids[2]).toMatch(/^20261202T000000000Z-/)
})
