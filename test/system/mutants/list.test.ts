import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { BUILD_CACHE_MUTANTS, STAGE_MUTANTS } from './client-list.ts'
import { BLOB_MUTANTS, REMOVAL_MUTANTS, ROUTING_MUTANTS } from './cluster-list.ts'
import { MUTANTS } from './list.ts'
import { MOVE_MUTANTS } from './move-list.ts'
import { PLACEMENT_MUTANTS } from './placement-list.ts'
import { REPLICATION_MUTANTS } from './replication-list.ts'
import { REPOSITORY_MUTANTS } from './repository-list.ts'
import { REVISION_MUTANTS } from './revision-list.ts'
import { STALE_READ_MUTANTS } from './stale-read-list.ts'
import { TASK_MUTANTS } from './task-list.ts'

const ALL = [
  ...MUTANTS,
  ...REPLICATION_MUTANTS,
  ...MOVE_MUTANTS,
  ...STAGE_MUTANTS,
  ...BUILD_CACHE_MUTANTS,
  ...ROUTING_MUTANTS,
  ...BLOB_MUTANTS,
  ...REMOVAL_MUTANTS,
  ...PLACEMENT_MUTANTS,
  ...REPOSITORY_MUTANTS,
  ...REVISION_MUTANTS,
  ...STALE_READ_MUTANTS,
  ...TASK_MUTANTS,
]

test.each(ALL)('"$name" fits the sources', ({ edits }) => {
  for (const { file, find, put } of edits) {
    const source = readFileSync(join(import.meta.dirname, '../../..', file), 'utf8')
    expect(source.split(find)).toHaveLength(2)
    expect(put).not.toBe(find)
  }
})

test('no two mutants have one name', () => {
  expect(new Set(ALL.map(({ name }) => name)).size).toBe(ALL.length)
})
