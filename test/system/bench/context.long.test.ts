/**
 * This benchmark puts parts of a node together by itself, and no type checker reads it.
 * @module-tag full-size
 */
import { spawnSync } from 'node:child_process'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { LOAD_NAMES } from './context-load.ts'

test('the benchmark context measures each of its loads', () => {
  const script = join(import.meta.dirname, 'context.ts')
  const { stdout, stderr } = spawnSync(process.execPath, [script, '--quick'], { encoding: 'utf8' })
  for (const name of LOAD_NAMES) expect(stdout, stderr).toContain(`${name}: `)
})
