import { execFile } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { readFileSync } from 'node:fs'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { onTestFinished } from 'vitest'
import { ROOT } from '../deploy/tools.ts'

/** A build prints everything that apt installs. */
const OUTPUT_BYTES_MAX = 2 ** 24

/** Resolves with the program's output. If the program fails, rejects with both of its streams. */
export async function run(program: string, args: readonly string[], options = {}): Promise<string> {
  try {
    const ran = await promisify(execFile)(program, args, {
      maxBuffer: OUTPUT_BYTES_MAX,
      ...options,
    })
    return ran.stdout.trim()
  } catch (cause) {
    throw new Error(`${cause.message}\n${cause.stdout.slice(-4_000)}`)
  }
}

/** Runs `docker` with arguments that are separated by spaces. */
export function docker(args: string, options = {}): Promise<string> {
  return run('docker', args.split(' '), options)
}

/** Returns `docker compose` for a new project, which is removed when the test finishes. */
export function composeIn(cwd: string) {
  const project = `aether-${randomUUID()}`
  // Compose rejects conda-forge's Buildx, which reports its version as 0.0.0.
  const env = { ...process.env, DOCKER_BUILDKIT: '0' }
  const compose = (args: string) =>
    run('compose-current', ['--project-name', project, ...args.split(' ')], { cwd, env })
  onTestFinished(() => compose('down --volumes --rmi local --timeout 0'))
  return { compose, project }
}

/** Returns the settings of the Compose files, with anonymous reads and backups turned on. */
export function settingsWithExamples(): string {
  const settings = readFileSync(join(ROOT, 'deploy/settings/aether.toml'), 'utf8')
  return settings.replaceAll(/^# (?=anonymous_read|\[backup]|directory|key_file)/gm, '')
}
