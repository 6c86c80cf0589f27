import { expect, test } from 'vitest'
import { compare } from './differences.ts'
import { WRONG_CHECKSUMS } from './steps.ts'

const LIBRARY = { artifact: 'org.lib:core', version: '1.0' }
const DOWNLOAD = { kind: 'download', ...LIBRARY, file: 'jar' }
const SERVED = { status: 200, source: 'central' }
const UNAVAILABLE = { status: 503 }

/** Returns the row that explains a 503 in an outage, after an earlier download of the file. */
function rowOfOutage(earlierState, earlierResponse) {
  const steps = [
    { kind: 'publish', upstream: 'central', ...LIBRARY, files: ['pom', 'jar'] },
    { kind: 'fail', upstream: 'central', state: earlierState },
    DOWNLOAD,
    { kind: 'fail', upstream: 'central', state: '503' },
    DOWNLOAD,
  ]
  const nexus = [null, null, SERVED, null, SERVED]
  return compare(steps, nexus, [null, null, earlierResponse, null, UNAVAILABLE]).at(-1).row
}

test('an outage explains a 503 for a file that only Nexus has cached', () => {
  expect(rowOfOutage(WRONG_CHECKSUMS, UNAVAILABLE)).toMatch(/^An upstream is down/)
})

test('an outage does not explain a 503 for a file that Aether has cached', () => {
  expect(rowOfOutage('up', SERVED)).toBeUndefined()
})
