import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, it } from 'vitest'
import { CachingNode } from '../../../support/fixture/caching.ts'
import { isInstalled } from '../maven.ts'
import { Suite } from './suite.ts'

const isPossible = isInstalled('tclsh', '/dev/null') && isInstalled('apt-get', '--version')
const isRequired = process.env['AETHER_REQUIRE_CLIENTS'] === '1'

const UNITS = [
  ...['type/string', 'type/incr', 'type/hash', 'type/list', 'type/list-2', 'type/list-3'],
  ...['type/set', 'type/zset', 'type/stream', 'type/stream-cgroups', 'sort'],
  ...['bitops', 'bitfield', 'expire', 'keyspace', 'scan', 'geo'],
  ...['multi', 'pubsub', 'protocol', 'quit'],
]

/** On a busy machine a test that measures time may fail now and then. */
const TRIES = 3

const LIST = readFileSync(join(import.meta.dirname, 'impossible.txt'), 'utf8')

/** The tests of a file that cannot pass. In the list a line without an indent is the reason for those below it. */
function impossible(unit: string): readonly string[] {
  return named(`  ${unit}: `)
}

/** Those that would wait for ever. */
function endless(unit: string): readonly string[] {
  return named(`! ${unit}: `)
}

function named(start: string): readonly string[] {
  const lines = LIST.split('\n').filter((line) => line.startsWith(start))
  return lines.map((line) => line.slice(start.length)).toSorted()
}

describe.skipIf(!isPossible && !isRequired)('the tests of Valkey', () => {
  let node: CachingNode
  let suite: Suite
  beforeAll(async () => {
    suite = await Suite.fetch()
    node = await CachingNode.start()
  })
  afterAll(() => node?.end())

  it.each(UNITS)('%s', async (unit) => {
    const expected = impossible(unit)
    const passed = new Set<string>()
    let failed: readonly string[] = []
    let output = ''
    for (let tries = 0; tries < TRIES; tries++) {
      const outcome = await suite.run(`unit/${unit}`, node.port, endless(unit))
      output = outcome.output
      for (const name of outcome.passed) passed.add(name)
      failed = outcome.failed.filter((name) => !passed.has(name)).toSorted()
      if (failed.every((name) => expected.includes(name))) break
    }
    expect(passed.size, output).toBeGreaterThan(0)
    expect(failed, output).toEqual(expected)
  })
})
