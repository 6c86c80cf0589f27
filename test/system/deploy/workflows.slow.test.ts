import { spawnSync } from 'node:child_process'
import { globSync } from 'node:fs'
import { expect, test } from 'vitest'
import { lacks, ROOT } from './tools.ts'

const WORKFLOWS = globSync('.github/workflows/*.yml', { cwd: ROOT })

/** Without shellcheck, actionlint skips the scripts in a workflow. */
test.skipIf(lacks('actionlint', 'shellcheck')).each(WORKFLOWS)('actionlint accepts %s', (path) => {
  const { status, stdout, stderr } = spawnSync('actionlint', [path], {
    cwd: ROOT,
    encoding: 'utf8',
  })
  expect({ status, output: stdout + stderr }).toEqual({ status: 0, output: '' })
})
