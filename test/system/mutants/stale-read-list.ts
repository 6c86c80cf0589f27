import { type Mutant, mutant } from './mutant.ts'

const CHECKSUM = 'src/maven/write/deploy/checksum-upload.ts'
const STORE = 'src/maven/store/store.ts'

/** Shortcuts of a deploy that trust the local replica, which may be stale. */
export const STALE_READ_MUTANTS: readonly Mutant[] = [
  mutant(
    'stale: answer a checksum from the local record',
    CHECKSUM,
    'this.#isFirstMatch(local.record, claimed)) {\n      return this.#writeMatch(',
    'Object.values(local.record.sums).includes(claimed)) {\n      return this.#recordMatch(',
  ),
  mutant(
    'stale: write the local record back without a condition',
    CHECKSUM,
    'value: encodeRecord(record), condition }',
    'value: encodeRecord(record) }',
  ),
  mutant(
    'stale: overwrite an entry that the local replica lacks',
    STORE,
    "{ kind: 'put', sortKey, value, condition: 'absent' }",
    "{ kind: 'put', sortKey, value }",
  ),
  mutant(
    'stale: take the local bytes for those of a newer record',
    STORE,
    ' && hex(sha256(local.value)) === record.sums.sha256',
    '',
  ),
]
