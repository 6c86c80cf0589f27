/**
 * Builds the program and packs it for npm as `aether-<version>.tgz`. Accepts the flags of `npm
 * pack`. Plain `npm pack` would pack the source instead, as npm does when installing from Git.
 */
import { spawnSync } from 'node:child_process'
import { rmSync } from 'node:fs'
import { fileURLToPath } from 'node:url'
import { stageProgram } from '../src/cli/own-package.ts'

const ROOT = fileURLToPath(new URL('..', import.meta.url))

const stage = await stageProgram()
try {
  const args = ['pack', stage, '--pack-destination', ROOT, ...process.argv.slice(2)]
  process.exitCode = spawnSync('npm', args, { stdio: 'inherit' }).status ?? 1
} finally {
  rmSync(stage, { recursive: true })
}
