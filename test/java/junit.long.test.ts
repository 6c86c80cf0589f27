import { cpSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { SEED } from '../support/fixture/seed.ts'
import { temporaryDirectory } from '../support/fixture/server.ts'
import { missingMaven, run } from '../system/clients/maven.ts'
import { localRepository } from './fixture.ts'

const isMissing = missingMaven() !== undefined && process.env['AETHER_REQUIRE_CLIENTS'] !== '1'

test.skipIf(isMissing)('the Java library passes its own tests', async () => {
  const cwd = temporaryDirectory()
  cpSync(join(import.meta.dirname, '../../lib/java'), cwd, { recursive: true })
  const args = ['-B', 'test', `-Dmaven.repo.local=${localRepository('library')}`, `-Dseed=${SEED}`]
  const { output, code } = await run('mvn', args, { cwd })
  expect(output).toMatch(/Tests run: \d\d+, Failures: 0, Errors: 0, Skipped: 0\n/)
  expect(code).toBe(0)
})
