import { expect, test } from 'vitest'
import { describeDeletion } from '../../src/console/developer/deletion-outcome.ts'

test.each([
  [0, 'g:a is in the trash.'],
  [1, 'g:a is deleted: 2 files moved to the trash, 1 file deleted permanently.'],
  [3, 'g:a is deleted permanently.'],
])('describes a deletion that purged %i of 3 files', (purgedFiles, text) => {
  expect(describeDeletion('g:a', { files: 3, purgedFiles })).toBe(text)
})
