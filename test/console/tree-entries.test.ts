import { expect, test } from 'vitest'
import { treeEntriesOf } from '../../src/console/code/sources/tree-entries.ts'

test('lists directories first, and joins those that have only a directory', () => {
  expect(treeEntriesOf(['A', 'a/b/c/D', 'a/b/cd/E', 'f/G', 'f/h/I', 'j/k/L'])).toEqual([
    { name: 'a/b/', below: ['c/D', 'cd/E'] },
    { name: 'f/', below: ['G', 'h/I'] },
    { name: 'j/k/', below: ['L'] },
    { name: 'A' },
  ])
})
